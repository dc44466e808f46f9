"""Decide which of the importer's guesses keep a diagnosis open, and name the input that would settle them."""

from collections.abc import Collection, Iterable, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.text import join_names
from _mcast_site.ingest.bundles import Inputs
from _mcast_site.model.names import match_device_name

_NEIGHBOURS = "the switches' neighbour tables (`show lldp neighbors`)"
_SWITCHES = "the configuration of every switch"
_ARCHIVES = "the archives of `mcast collect`"
_SETTLED_BY = {
    AssumptionCode.HOST_IDENTITY: "each node's /etc/hostname",
    AssumptionCode.TRANSPORT: "the output of `corosync -v`",
    AssumptionCode.NAME_RESOLUTION: "each node's /etc/hosts",
    AssumptionCode.FIREWALL_INPUT: "each node's output of `iptables-save` and `nft list ruleset`",
    AssumptionCode.CLUSTER_DEFAULT: "the output of `corosync-cmapctl`",
    AssumptionCode.VLAN_ACTIVE: "the switches' output of `show vlan`",
    AssumptionCode.GENERIC_SWITCH: _SWITCHES,
    AssumptionCode.SWITCH_PLATFORM: _SWITCHES,
    AssumptionCode.SNOOPING_STATE: _SWITCHES,
    AssumptionCode.QUERIER: _SWITCHES,
    AssumptionCode.ROOT_TIMERS: _SWITCHES,
    AssumptionCode.CLUSTER_VLAN: _NEIGHBOURS,
    AssumptionCode.NODE_PLACEMENT: _NEIGHBOURS,
    AssumptionCode.NETWORK_PLACEMENT: _NEIGHBOURS,
    AssumptionCode.SWITCH_LINK: _NEIGHBOURS,
    AssumptionCode.LINK_PORTS: _NEIGHBOURS,
}
_FROM_NODE_FILES = frozenset(
    {AssumptionCode.NETWORK_PLACEMENT, AssumptionCode.CLUSTER_VLAN, AssumptionCode.SUBNET, AssumptionCode.MTU}
)
"""The guesses that a node's network configuration settles, if the input lacks it."""


def settling_input(guesses: Sequence[Assumption], unread_nodes: Sequence[str]) -> str:
    """Name the input that would replace some guesses. The ``unread_nodes`` have no network configuration."""
    names = []
    for guess in guesses:
        if unread_nodes and guess.code in _FROM_NODE_FILES:
            names.append(f"the network files of {join_names(unread_nodes)} (such as /etc/network/interfaces)")
        else:
            names.append(_SETTLED_BY.get(guess.code, _ARCHIVES))
    return join_names(list(dict.fromkeys(names)))


def without_identified_folders(
    assumptions: Iterable[Assumption], inputs: Inputs, nodes: Collection[str]
) -> tuple[Assumption, ...]:
    """Omit the guess about the owner of each folder that is named after one of the cluster's ``nodes``."""
    owners = {member.name.removesuffix(member.path): member.host for member in inputs.members if member.path}
    kept = []
    for entry in assumptions:
        is_folder_name = entry.parameter("subject") == "folder-name"
        if not (is_folder_name and match_device_name(owners.get(entry.file, ""), nodes)):
            kept.append(entry)
    return tuple(kept)

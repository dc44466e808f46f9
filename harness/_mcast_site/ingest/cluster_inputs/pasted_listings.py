"""Uses pasted listings of interfaces, such as the output of ``ip address``, as the running state of nodes.

A paste does not record its host, so the node is inferred from this evidence, in order of precedence:

1. The host name in the prompt, because the host itself has printed it.
2. A cluster address in the listing. It ranks below the prompt, because the address may be the fault.
3. The name of the file or its folder, which the user has chosen. It counts only if the prompt has no host
   name, or a default name such as ``localhost``. In the latter case, it takes the place of rule 1.

All listings of a node are merged. They may be excerpts, so they are used only if no configuration describes
the node, and if they show each cluster address with all layers down to the network cards. Otherwise, each of
their files gets an assumption with the reason.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from _mcast.assumptions import AssumptionCode
from _mcast.config.cluster import ClusterConfig
from _mcast_site.diagnosis.topics.hosts.host_state import HostFacts
from _mcast_site.facts.hosts import BridgeVlans, Interface
from _mcast_site.facts.observation import Fact
from _mcast_site.model.descriptions import INTERFACE
from _mcast_site.model.names import source_device
from ..bundles import Member
from ..configs.linux.running_state import Listings
from ..configs.read import Configuration
from ..draft.cluster_networks import parse_ipv4
from ..draft.hosts.uplinks import uplink
from ..host_inputs import Selection
from .node_identity import link_addresses

_NO_NODE = ""


@dataclass(slots=True)
class _Paste:
    """The pasted facts about one host. ``files`` has the file of each fact."""

    facts: list[Fact] = field(default_factory=list)
    files: list[Member] = field(default_factory=list)

    def add(self, fact: Fact, file: Member) -> None:
        self.facts.append(fact)
        self.files.append(file)

    def extend(self, other: _Paste) -> None:
        self.facts += other.facts
        self.files += other.files

    @property
    def listing_files(self) -> list[Member]:
        """The distinct files that list interfaces or their VLANs."""
        files = []
        for fact, file in zip(self.facts, self.files, strict=True):
            if isinstance(fact, Interface | BridgeVlans):
                files.append(file)
        return list(dict.fromkeys(files))


def add_pasted_hosts(
    selection: Selection,
    pasted: Mapping[Member, Sequence[Fact]],
    hosts: Sequence[Configuration],
    cluster: ClusterConfig | None,
) -> None:
    """Add pasted listings to a selection as the running state of their nodes, or report why they are unused.

    ``hosts`` are the configurations that the input has without these listings.
    """
    addresses = _ipv4_addresses_by_node(cluster)
    for node, paste in _group_by_node(pasted, addresses).items():
        files = paste.listing_files
        if node == _NO_NODE:
            problem = "it matches no node of a cluster configuration"
            _report_unused(selection, files, AssumptionCode.HOST_UNMATCHED, problem)
            continue
        state = HostFacts(node, paste.facts)
        if problem := _find_problem(state, addresses[node], hosts):
            _report_unused(selection, files, AssumptionCode.HOST_SETTING, problem)
        else:
            selection.add_running_state(replace(files[0], host=node), files[0].name, Listings(state=state))


def _report_unused(selection: Selection, files: Sequence[Member], code: AssumptionCode, problem: str) -> None:
    reason = f"the model does not use this listing of interfaces, because {problem}"
    for file in files:
        selection.assumptions.append(code.assumption(file=file.name, reason=reason))


def _ipv4_addresses_by_node(cluster: ClusterConfig | None) -> dict[str, set[str]]:
    """Return the cluster addresses of each node. An unnamed node is listed under its first address."""
    if cluster is None:
        return {}
    return {
        node.name or node.address: set(filter(parse_ipv4, link_addresses(node))) for node in cluster.nodes
    }


def _group_by_node(
    pasted: Mapping[Member, Sequence[Fact]], addresses: Mapping[str, set[str]]
) -> dict[str, _Paste]:
    # One file can have the prompts of several hosts. The facts without a prompt are grouped by their file.
    by_origin: dict[str, _Paste] = {}
    for file, facts in pasted.items():
        for fact in facts:
            by_origin.setdefault(fact.where or file.name, _Paste()).add(fact, file)
    by_node: dict[str, _Paste] = {}
    for paste in by_origin.values():
        by_node.setdefault(_identify_node(paste, addresses), _Paste()).extend(paste)
    return by_node


def _identify_node(paste: _Paste, addresses: Mapping[str, set[str]]) -> str:
    prompt_host = paste.facts[0].where
    by_name = source_device(prompt_host, paste.files[0].name, addresses)
    if prompt_host and by_name:
        return by_name
    listed = {str(address) for address in HostFacts("", paste.facts).addresses}
    for node, cluster_addresses in addresses.items():
        if cluster_addresses & listed:
            return node
    return by_name or _NO_NODE


def _find_problem(state: HostFacts, cluster_addresses: set[str], hosts: Sequence[Configuration]) -> str:
    """Return the reason why the listings of a node cannot be used, or an empty string."""
    configured = uplink(hosts, state.name, min(cluster_addresses, default=""))
    if configured is not None:
        return f"{configured.host.coverage.source} describes {state.name}"
    interfaces = {str(address): interface for address, (interface, _) in state.addresses.items()}
    shown = [address for address in interfaces if address in cluster_addresses]
    if not shown or len(shown) < len(cluster_addresses):
        return f"it does not show every cluster address of {state.name}"
    if _is_contradictory(state):
        return "it comes from several hosts or times"
    for address in shown:
        for layer in state.stack(interfaces[address]):
            if not _shows_lower_layers(state, layer):
                return f"the links below {layer.name} are unknown; add the complete output of ip -d address"
    return ""


def _is_contradictory(state: HostFacts) -> bool:
    """Return whether two listings disagree on an interface's settings, or on whether it works."""
    link_states = {(interface.name, interface.is_working) for interface in state.all(Interface)}
    return state.is_ambiguous or len(link_states) > len(state.interfaces)


def _shows_lower_layers(state: HostFacts, layer: Interface) -> bool:
    """Return whether the listings show how an interface reaches the next layer towards the switch."""
    lower = state.lower(layer)
    has_details = bool(layer.options)
    if layer.kind == "bond":
        # Only the details include the bond's mode.
        return bool(lower) and has_details
    if not lower:
        # Only a network card ends the path. An Open vSwitch port has no lower layer either.
        return INTERFACE.fullmatch(layer.name) is not None
    # Without details, a team looks like a bridge with several ports.
    return len(lower) == 1 or has_details

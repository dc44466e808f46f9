"""Compare the settings on which the two peers of a vPC domain must agree.

NX-OS calls them type 1 consistency parameters. While one of them differs, the secondary peer suspends its leg
of the vPC, or all its legs if the setting is global.
"""

from collections.abc import Iterator, Mapping
from dataclasses import asdict, replace
from functools import lru_cache

from _mcast.assumptions import AssumptionCode
from _mcast_site.changes.needs.state import ByIdentity
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.port_index import untagged_vlan
from _mcast_site.model.port_trees import port_tree, switch_protocol
from _mcast_site.model.switch_settings.features import WHOLE_SWITCH
from _mcast_site.model.switchports import switchports
from _mcast_site.model.tree_settings import Edge
from ..line_diff import EndangeredNeed, Unverified
from .change import SwitchChange
from .fabric import is_enabled
from .link_aggregation import VPC_PLATFORM

Parameters = Mapping[str, object]
"""The value of each consistency parameter, by a title that messages use."""
_MTU = "the MTU"


def consistency_parameters(configuration: Configuration) -> Mapping[str, Parameters]:
    """Return the parameters of each leg and peer link by its name, and the global ones as ``WHOLE_SWITCH``.

    The result is empty for a switch that is not a vPC peer.
    """
    return _parameters(ByIdentity(configuration))


@lru_cache(maxsize=32)
def _parameters(key: ByIdentity[Configuration]) -> dict[str, Parameters]:
    device = key.value.device
    if device.platform != VPC_PLATFORM:
        return {}
    ports = switchports(device)
    shared_lags = [
        lag for lag in ports.values() if lag.members and (lag.mlag is not None or lag.is_peer_link)
    ]
    if not shared_lags:
        return {}
    parameters: dict[str, Parameters] = {}
    parameters[WHOLE_SWITCH] = {
        "the spanning tree mode": switch_protocol(device),
        "the default port type": device.tree.edge is Edge.ACCESS,
        "the default BPDU guard": WHOLE_SWITCH in device.scopes.bpdu_guards,
    }
    for lag in shared_lags:
        parameters[lag.name] = {
            "the port mode": lag.mode,
            "the native VLAN": untagged_vlan(lag) if lag.mode == "trunk" else None,
            "the LAG mode": lag.lacp,
            "the port type": port_tree(device, lag, ()).is_edge,
            "the root guard": lag.name in device.scopes.root_guards,
            _MTU: lag.mtu or STANDARD_MTU,
        }
    return parameters


def differing(own: Parameters, other: Parameters) -> set[str]:
    """Return the titles of the parameters that both sides have, and whose values differ."""
    return {title for title in own.keys() & other.keys() if own[title] != other[title]}


def consistency_findings(switch: SwitchChange, switches: Mapping[str, SwitchChange]) -> Iterator[Unverified]:
    """Yield the parameters that a change sets on one peer, but not on the other."""
    old, new = consistency_parameters(switch.pair.old), consistency_parameters(switch.pair.new)
    for name, parameters in new.items():
        # ``LagChanges`` compares the MTUs.
        changed = differing(old.get(name, {}), parameters) - {_MTU}
        if not changed or (name != WHOLE_SWITCH and not is_enabled(switch.new_ports, name)):
            continue
        on_peer = _peer_parameters(switch, name, switches)
        if on_peer is not None:
            changed &= differing(parameters, on_peer)
        for title in sorted(changed):
            yield _describe_mismatch(switch, name, title, has_peer=on_peer is not None)


def _peer_parameters(
    switch: SwitchChange, name: str, switches: Mapping[str, SwitchChange]
) -> Parameters | None:
    """Return the new parameters of the peer's counterpart of a LAG, or None if the input lacks it."""
    lag_names = [name] if name != WHOLE_SWITCH else list(switch.old.lags)
    for lag_name in lag_names:
        counterpart = switch.inventory.counterpart((switch.name, lag_name))
        if counterpart is not None and counterpart[0] in switches:
            peer, peer_lag = counterpart
            on_peer = consistency_parameters(switches[peer].pair.new)
            return on_peer.get(WHOLE_SWITCH if name == WHOLE_SWITCH else peer_lag)
    return None


def _describe_mismatch(switch: SwitchChange, name: str, title: str, *, has_peer: bool) -> Unverified:
    is_leg = name != WHOLE_SWITCH and not switch.new_ports[name].is_peer_link
    setting = title if name == WHOLE_SWITCH else f"{title} of {name}"
    is_graceful = not switch.new.scopes.suspends_both_vpc_legs
    suspended = "the vPC" if is_leg else "all vPCs"
    effect = f"the secondary suspends {suspended}" if is_graceful else f"both peers suspend {suspended}"
    reason = f"{setting} changes on only one vPC peer, so {effect}"
    remedy = "make the same change on the vPC peer"
    if not has_peer:
        remedy = "add the vPC peer's configuration, with the same change"
    changes = [] if name == WHOLE_SWITCH else switch.lines_about(name)
    finding = switch.unverified(changes, reason, is_lost_redundancy=is_leg and has_peer and is_graceful)[0]
    # A replica does not suspend a leg, so no lab resolves the doubt.
    finding = replace(finding, code=AssumptionCode.MLAG_SUSPENSION, remedy=remedy, needs_input=True)
    return EndangeredNeed(**asdict(finding)) if has_peer else finding

"""Candidate changes that shorten a failover or a fail-back: the fast LACP rate, portfast and updelay."""

from collections.abc import Collection, Iterator

from _mcast.plan.resolve.device_names import chassis_of, owner_of
from _mcast.plan.topology.numbering import device_names
from _mcast.plan.types.model import Plan
from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.bonds import Bond, BondMode, LacpRate, PrimaryReselect
from _mcast.scenario.sections.network import Network
from .model import CandidateChange, Change, Place, Risk

_UPDELAY_MARGIN_S = 5.0
"""The time by which updelay exceeds the delay of a port, because a switch may detect the link later."""


def failover_changes(network: Network, plan: Plan) -> Iterator[CandidateChange]:
    """Yield the candidate changes for bonds, and for the ports that block during a plan."""
    yield from _fast_lacp_rates(network, plan)
    blocking: set[str] = set()
    for action in plan.actions:
        if action.block is not None:
            blocking.update(chassis_of(end.device) for end in action.block.ends)
    yield from _edge_ports(network, plan, blocking)
    if (updelay := updelay_change(network, plan, blocking)) is not None:
        yield updelay


def written_bonds(network: Network, plan: Plan) -> Iterator[tuple[Place, Bond]]:
    """Yield the location and the settings of each bond.

    A host is skipped if the import has ignored one of its failover settings, because a simulation cannot
    show how a change interacts with that setting.
    """
    skipped = {assumption.parameter("failover") for assumption in plan.assumptions} & network.nodes.keys()
    for section in ("nodes", "switches", "bridges"):
        for name, entry in getattr(network, section).items():
            # The importer names the bridge of a host HOST-BRIDGE.
            if name in skipped or (
                section != "nodes" and any(name.startswith(f"{host}-") for host in skipped)
            ):
                continue
            if entry.bond is not None:
                yield ("network", section, name, "bond"), entry.bond
            for nic_name, nic in (getattr(entry, "nics", None) or {}).items():
                if nic.bond is not None:
                    yield ("network", section, name, "nics", nic_name, "bond"), nic.bond


def slow_channels(network: Network) -> Iterator[tuple[Place, set[str]]]:
    """Yield the location of each LACP port-channel without the fast rate, and the names of its link ends."""
    for name, switch in network.switches.items():
        for label, port in switch.ports.items():
            if port.lacp != "off" and port.lacp_rate is not LacpRate.FAST:
                ends = {f"{name}:{member}" for member in (label, *port.members)}
                yield ("network", "switches", name, "ports", label), ends


def _fast_lacp_rates(network: Network, plan: Plan) -> Iterator[CandidateChange]:
    """Propose the fast rate for the slow ends of each bond. Each end times out according to its own rate."""
    channels = list(slow_channels(network))
    for place, bond in written_bonds(network, plan):
        places = [channel for channel, ends in channels if not ends.isdisjoint(bond.on)]
        sides = f"the switch port of {place[2]}"
        if bond.lacp_rate is LacpRate.SLOW:
            has_named_ports = any(":" in end for end in bond.on)
            sides = f"{place[2]} and its switch" if places or not has_named_ports else str(place[2])
            places.append(place)
        if bond.mode is BondMode.LACP and places:
            changes = tuple(((*each, "lacp_rate"), LacpRate.FAST.value) for each in places)
            yield CandidateChange(text=f"set lacp_rate to fast on {sides}", risk=Risk.NONE, changes=changes)


def switch_entry(network: Network, switch: str) -> Place:
    """Return the location of the scenario entry that defines a switch or a bridge."""
    for section, name, entry in network.switch_entries():
        if switch == name or switch in device_names(name, entry.count):
            return "network", section, name
    raise KeyError(switch)


def portfast_change(network: Network, switch: str, label: str) -> Change:
    """Return the change that enables portfast on a port. Unnamed ports share the setting of their switch."""
    place = ("ports", label) if label else ("stp",)
    return (*switch_entry(network, switch), *place, "portfast"), "on"


def _edge_ports(network: Network, plan: Plan, blocking: Collection[str]) -> Iterator[CandidateChange]:
    """Propose portfast for the ports that lead to hosts, on each of the ``blocking`` switches."""
    emulated = (switch for switch in plan.switches if switch.platform is DataPlane.EMULATED)
    switches = {switch.chassis for switch in emulated if owner_of(switch.name) == switch.name}  # not a bond
    switches.update(name for name, entry in network.switches.items() if entry.stp is not None)
    labels: dict[str, dict[str, None]] = {}
    for switch in plan.switches:
        for port in switch.ports:
            if (
                switch.chassis in blocking
                and port.delay is not None
                and chassis_of(port.peer) not in switches
            ):
                labels.setdefault(switch.chassis, {})[port.label] = None
    for name, ports in labels.items():
        listed = ", ".join(label or "the ports that lead to hosts" for label in ports)
        changes = tuple(portfast_change(network, name, label) for label in ports)
        yield CandidateChange(text=f"enable portfast on {listed} of {name}", risk=Risk.NONE, changes=changes)


def fail_back_switch(bond: Bond) -> str:
    """Return the switch to which a bond returns as soon as its link recovers, or "" if there is none."""
    if bond.primary is None or bond.primary_reselect is not PrimaryReselect.ALWAYS:
        return ""
    return chassis_of(bond.on[bond.interfaces.index(bond.first)].partition(":")[0])


def updelay_change(network: Network, plan: Plan, blocking: Collection[str]) -> CandidateChange | None:
    """Propose to delay the fail-back to the ``blocking`` switches. Return None if no bond needs a delay."""
    delay_s = 0.0
    for switch in plan.switches:
        for port in switch.ports:
            if switch.chassis in blocking and port.delay is not None:
                delay_s = max(delay_s, port.delay.delay_s)
    places = []
    for place, bond in written_bonds(network, plan):
        if fail_back_switch(bond) in blocking and bond.mii_interval_s and bond.updelay <= delay_s:
            places.append(place)
    if not places or not delay_s:
        return None
    updelay_s = delay_s + _UPDELAY_MARGIN_S
    owners = ", ".join(dict.fromkeys(str(place[2]) for place in places))
    return CandidateChange(
        text=f"set updelay to {updelay_s:g} s on {owners}",
        risk=Risk.SOME,
        changes=tuple(((*place, "updelay"), f"{updelay_s:g}s") for place in places),
        about="the switch ports still block after link-up, which delays a host that starts",
    )

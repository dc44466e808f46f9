"""Report the spanning tree settings that had to be assumed, if a plan depends on them."""

from collections.abc import Collection, Iterator

from ..assumptions import Assumption, AssumptionCode
from ..config.tree_timers import ASSUMED, MIGRATE_TIME_S
from ..scenario.loader import LoadedVariant
from ..scenario.sections.switch_tree import TreeMode
from .resolve.device_names import chassis_of
from .resolve.reachability import adjacency_lists, breadth_first_search
from .topology.numbering import device_names
from .types.actions import ActionKind
from .types.model import End, Plan


def assumed_delays(variant: LoadedVariant, plan: Plan) -> Iterator[Assumption]:
    """Yield the assumed settings of the switches on which a link comes up during a plan."""
    started: set[str] = set()
    blocking: set[str] = set()
    for action in plan.actions:
        if action.block is not None and not action.block.is_only_negotiation:
            blocking.update(chassis_of(end.device) for end in action.block.ends)
        elif action.kind is ActionKind.LINK_UP:
            started.update(chassis_of(end.device) for end in action.ends)
        elif action.kind is ActionKind.RESTART_NODE:
            started.update(variant.scenario.network.switches)
    yield from assumed_without_tree(variant, started)
    yield from _assumed_roots(plan)
    yield from _assumed_edge_ports(variant, plan)
    for name, switch in variant.scenario.network.switches.items():
        if name not in blocking or switch.stp is None:
            continue
        reason = f"the time for which the ports of {name} block after link-up depends on an assumed value"
        for key in (key for key, line in switch.stp.lines.items() if line.endswith(ASSUMED)):
            found = _assume(variant, (name, "stp"), reason, f"stp.{key}")
            # The real delay can only be shorter if the spanning tree is off, or if it detects edge ports.
            is_longest = key == "mode" or (key == "auto_edge" and not switch.stp.auto_edge)
            yield found.with_parameters(bound="upper") if is_longest else found


def _assumed_edge_ports(variant: LoadedVariant, plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption if a host's link comes up on a software bridge that is planned with edge ports."""
    network = variant.scenario.network
    if plan.native_trees:
        return
    remedies = {}
    for name, switch in network.switches.items():
        custom = variant.profiles.get(switch.profile)
        if switch.stp is None:
            is_software = switch.is_software_bridge if custom is None else custom.is_software_bridge
            if network.spanning_tree and is_software:
                remedies[name] = 'specify "stp: {mode: stp, portfast: off}" or "stp: {mode: rstp}"'
        elif (
            custom and custom.is_software_bridge and switch.stp.mode is TreeMode.STP and switch.is_edge_port()
        ):
            remedies[name] = 'specify "portfast: off"'
    started = _switches_with_started_hosts(plan) if remedies else set()
    for name, remedy in remedies.items():
        switch = network.switches[name]
        if started.intersection(device_names(name, switch.count)):
            reason = (
                f"the host ports of {name} are assumed to be edge ports, but {switch.profile} has those only "
                f"with RSTP; {remedy}"
            )
            yield _assume(variant, (name,), reason).with_parameters(subject="edge-ports", switch=name)


def _switches_with_started_hosts(plan: Plan) -> set[str]:
    """Return the switches on which the link of a host comes up during a plan."""
    started: set[str] = set()
    for action in plan.actions:
        if action.kind is ActionKind.RESTART_NODE:
            started.update(chassis_of(host.switch) for host in plan.interfaces_of(action.target))
        elif action.kind is ActionKind.LINK_UP:
            for host in plan.hosts:
                if End(device=host.switch, port=host.port) in action.ends:
                    started.add(chassis_of(host.switch))
    return started


def _assumed_roots(plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each switch whose port waits for the forward delay of an uncertain root."""
    for name, until_s in _last_waits_s(plan).items():
        switch = plan.switch(name)
        if len(switch.possible_roots) > 1:
            reason = (
                f"the ports of {switch.chassis} are assumed to use the longest forward delay that their root "
                'bridge may have; specify "root" under "spanning_tree"'
            )
        elif switch.possible_roots[0] not in _always_reachable(plan, name, until_s):
            reason = (
                f"the ports of {switch.chassis} use the forward delay of the initial root, "
                "although a failure can make a switch with other timers their root bridge"
            )
        else:
            continue
        yield AssumptionCode.SWITCH_PORT.assumption(file=str(plan.file), reason=reason)


def _last_waits_s(plan: Plan) -> dict[str, float]:
    """Return when a port last waits for a forward delay, for each switch whose root decides that delay."""
    delayed: set[End] = set()
    for switch in plan.switches:
        for port in switch.ports if switch.possible_roots else ():
            if port.delay is not None and port.delay.delay_s != MIGRATE_TIME_S:
                delayed.add(End(device=switch.name, port=port.name))
    waits_s: dict[str, float] = {}
    for action in plan.actions:
        if action.block is not None and action.block.until_s is not None:
            waits_s.update((end.device, action.block.until_s) for end in action.block.ends if end in delayed)
    for live in plan.live_ports if plan.actions else ():
        for vlan in live.vlans:
            if live.forward_delay_s > MIGRATE_TIME_S and plan.switch(vlan.switch).possible_roots:
                waits_s[vlan.switch] = plan.duration_s
    return waits_s


def _always_reachable(plan: Plan, switch: str, until_s: float) -> Collection[str]:
    """Return the switches that a switch reaches over links that nothing interrupts before ``until_s``."""
    interrupted = {entry.end for entry in plan.impaired}
    for action in plan.actions:
        if action.at_s < until_s and action.block is None:
            interrupted.update(action.ends if action.kind is ActionKind.LINK_DOWN else ())
            interrupted.update(entry.end for entry in action.impaired)
    places = {(end.device, end.port) for end in interrupted}
    intact = (
        link for link in plan.links if (link.up or link.blocked) and places.isdisjoint((link.a, link.b))
    )
    return breadth_first_search(
        switch, adjacency_lists((link.a[0], link.b[0]) for link in intact).__getitem__
    )


def assumed_without_tree(variant: LoadedVariant, switches: Collection[str]) -> Iterator[Assumption]:
    """Yield an assumption for each of the given switches whose spanning tree is only assumed to be off."""
    for name, switch in variant.scenario.network.switches.items():
        for label, port in switch.ports.items() if name in switches else ():
            if port.portfast is not False and port.lines.get("portfast", "").endswith(ASSUMED):
                reason = f"{name} is assumed to run no spanning tree, so that its ports forward at once"
                yield _assume(variant, (name, "ports", label), reason)
                break


def _assume(variant: LoadedVariant, loc: tuple[str, ...], reason: str, text: str = "") -> Assumption:
    return variant.assumption_at(("network", "switches", *loc), AssumptionCode.SWITCH_PORT, reason, text)

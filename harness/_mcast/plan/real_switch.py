"""Replace one switch of a plan with a real switch, which the harness can neither configure nor inspect."""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace

from ..assumptions import Assumption, AssumptionCode
from ..errors import ArgumentError, Problem, ScenarioError
from ..scenario.loader import LoadedVariant
from ..scenario.profiles import DataPlane
from ..scenario.sections.switches import Switch
from .topology.numbering import device_names
from .types.model import ActionKind, End, ExpectTables, PeerKind, Plan, PlanSwitch, Port

_NOT_SETTINGS = frozenset({"real", "profile", "emulated", "count", "lines"})
_LINK_CHANGES = frozenset({ActionKind.LINK_DOWN, ActionKind.LINK_UP})
_Location = tuple[str, ...]


def with_required_switches(plan: Plan, variant: LoadedVariant) -> Plan:
    """Record the switches that a scenario marks as ``real``. Raises ScenarioError."""
    entries = {name: found for name, found in _entries(variant).items() if found[1].real}
    check_device_access(plan, entries)
    predicted = (
        variant.assumption_at(
            (*location, "real"),
            AssumptionCode.REAL_SWITCH_PREDICTED,
            f"no traffic passed through the real switch {name}; it is simulated as {entry.profile}",
        )
        for name, (location, entry) in entries.items()
    )
    return replace(plan, requires_real=tuple(entries), assumptions=(*plan.assumptions, *predicted))


def check_device_access(plan: Plan, real: Collection[str]) -> None:
    """Raise ScenarioError for the steps and expectations that need access to one of these switches."""
    chassis_of = {switch.name: switch.chassis for switch in plan.switches if switch.chassis in real}
    problems = []
    for action in plan.actions:
        if name := chassis_of.get(action.target):
            message = f"this step changes {name}, which is a real switch; change the device between runs"
            problems.append(Problem(file=plan.file, line=action.line, column=1, message=message))
    for expectation in plan.expectations:
        if isinstance(expectation, ExpectTables) and (name := chassis_of.get(expectation.switch)):
            message = f"the tables of the real switch {name} cannot be read; check the delivery instead"
            where = expectation.where
            problems.append(Problem(file=where.file, line=where.line, column=1, message=message))
    if problems:
        raise ScenarioError(tuple(problems))


def stated_settings(variant: LoadedVariant, name: str) -> dict[str, object]:
    """Return the settings that a scenario states for a switch, which are empty if it has no such switch."""
    if (found := _entries(variant).get(name)) is None:
        return {}
    return {key: getattr(found[1], key) for key in sorted(found[1].model_fields_set - _NOT_SETTINGS)}


def with_real_switch(plan: Plan, variant: LoadedVariant, name: str, interfaces: Mapping[str, str]) -> Plan:
    """Return a plan in real time in which the ports of a switch lead to interfaces of the test host.

    A key of ``interfaces`` is the name of a port or of its peer. Raises ArgumentError if the mapping does not
    fit the plan, and ScenarioError if the scenario needs more than the cables to the switch.
    """
    entries = _entries(variant)
    domains = [switch for switch in plan.switches if switch.chassis == name]
    if name not in entries or not domains:
        message = f'{plan.name} has no switch "{name}"; available switches: {", ".join(entries)}'
        raise ArgumentError("real_switch", message)
    if plan.states:
        raise ArgumentError(
            "real_switch", f"{plan.name} has configure steps, which cannot run with a real switch"
        )
    location = entries[name][0]
    check_device_access(plan, (name,))
    if problems := [variant.where(location, key=True).problem(text) for text in _unsupported(plan, domains)]:
        raise ScenarioError(tuple(problems))
    real = {switch.name: _without_emulation(plan, switch) for switch in domains}
    real_ports = _mapped_ports(plan, domains, interfaces)
    assumptions = [item for item in plan.assumptions if item.code is not AssumptionCode.REAL_SWITCH_PREDICTED]
    reason = f"this setting was not applied to the real switch {name}, which is assumed to match it"
    for key in stated_settings(variant, name):
        assumption = variant.assumption_at((*location, key), AssumptionCode.REAL_SWITCH_SETTING, reason)
        assumptions.append(replace(assumption, text=key))
    assumptions += _unseen_link_changes(plan, domains, variant.where(location, key=True).line)
    return replace(
        plan,
        speed=1.0,
        real_ports=real_ports,
        switches=tuple(real.get(switch.name, switch) for switch in plan.switches),
        links=tuple(
            replace(
                link,
                mtu=link.b_mtu if link.a[0] in real else link.mtu,
                b_mtu=link.mtu if link.b[0] in real else link.b_mtu,
            )
            for link in plan.links
        ),
        assumptions=tuple(assumptions),
        conditional_assumptions=tuple(
            item for item in plan.conditional_assumptions if not real.keys() >= set(item.subjects)
        ),
    )


def _entries(variant: LoadedVariant) -> dict[str, tuple[_Location, Switch]]:
    """Return the location and definition of each switch and host bridge, keyed by its name."""
    found: dict[str, tuple[_Location, Switch]] = {}
    for section, name, entry in variant.scenario.network.switch_entries():
        for device in device_names(name, entry.count):
            found[device] = ("network", section, name), entry
    return found


def _unsupported(plan: Plan, domains: list[PlanSwitch]) -> Iterator[str]:
    """Describe the parts of a switch that the lab would have to emulate, which would falsify the result."""
    name = domains[0].chassis
    ports = [port for switch in domains for port in switch.ports]
    bonded = {host.name for host in plan.hosts if host.bond}
    for port in ports:
        is_trunk = port.tagged or sum(other.name == port.name for other in ports) > 1
        if is_trunk or port.members or port.peer in bonded:
            kind = "a trunk" if is_trunk else "a port-channel"
            yield f"{port.label or port.name} is {kind}, but the real switch {name} needs access ports"
    for fault in plan.disconnections:
        if fault.chassis == name and fault.peer:
            yield f"the real switch {name} must connect all of its ports, but {fault}"


def _without_emulation(plan: Plan, switch: PlanSwitch) -> PlanSwitch:
    """Remove the filters and MTU limits that a lab would apply at the ports of a switch."""
    ports = tuple(replace(port, mtu=_peer_mtu(plan, port)) for port in switch.ports)
    return replace(switch, data_plane=DataPlane.EMULATED, querier_group="", filters=(), ports=ports)


def _peer_mtu(plan: Plan, port: Port) -> int:
    if port.peer_kind is not PeerKind.SWITCH:
        return plan.host(port.peer).mtu
    return next(other.mtu for other in plan.switch(port.peer).ports if other.name == port.peer_port)


def _mapped_ports(
    plan: Plan, domains: list[PlanSwitch], interfaces: Mapping[str, str]
) -> tuple[tuple[End, str], ...]:
    """Return the interface of each port. Unused keys are allowed, because they may serve other variants."""
    mapped, missing = [], []
    label_of_key: dict[str, str] = {}
    for switch in domains:
        for port in switch.ports:
            label = port.label or port.name
            peer = plan.switch(port.peer).chassis if port.peer_kind is PeerKind.SWITCH else port.peer
            if keys := [key for key in (label, peer) if key in interfaces]:
                if (other := label_of_key.setdefault(keys[0], label)) != label:
                    problem = f"{peer} has several links to {switch.chassis}"
                    raise ArgumentError("real_switch", f"{problem}; map {other} and {label} by port name")
                mapped.append((End(device=switch.name, port=port.name), interfaces[keys[0]]))
            else:
                missing.append(f"{label} (to {peer})")
    if missing:
        message = (
            f"no interface is mapped to {', '.join(missing)} of {domains[0].chassis} in {plan.name}; map "
            "every port, or remove hosts from the scenario"
        )
        raise ArgumentError("real_switch", message)
    return tuple(mapped)


def _unseen_link_changes(plan: Plan, domains: list[PlanSwitch], switch_line: int) -> list[Assumption]:
    """Return an assumption for each line that takes a link of the switch down or up."""
    names = {switch.name for switch in domains}
    attached = {port.peer for switch in domains for port in switch.ports}
    lines = [switch_line for switch in domains if not all(port.up for port in switch.ports)]
    for action in plan.actions:
        restarts = action.kind is ActionKind.RESTART_NODE and action.target in attached
        if restarts or (action.kind in _LINK_CHANGES and not names.isdisjoint(action.devices)):
            lines.append(action.line)
    reason = f"the link is cut only in the lab, so the real switch {domains[0].chassis} keeps its carrier"
    code = AssumptionCode.REAL_SWITCH_CARRIER
    return [code.assumption(file=str(plan.file), line=line, reason=reason) for line in dict.fromkeys(lines)]

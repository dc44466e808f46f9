"""Add assumptions to a plan that record how the simulation simplifies the scenario.

The assumptions state where a substitute replaces a real protocol, and which cluster settings are ignored.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from ..assumptions import Assumption, AssumptionCode
from ..scenario.loader import LoadedVariant
from ..scenario.sections.bonds import BondMode
from ..scenario.sections.tools import CorosyncUse, DiscoveryUse
from .firewall_assumptions import unloadable_rules
from .image_tags import tag_assumptions
from .kernel_assumptions import kernel_assumptions
from .neighbour_assumptions import neighbour_assumptions
from .resolve.names import Names
from .router_assumptions import loose_reverse_paths, path_mtu_assumptions, router_assumptions
from .types.conditional import AssumptionCondition, ConditionalAssumption
from .types.implementations import Made
from .types.model import ActionKind, End, ExpectCluster, ExpectFound, ExpectReport, Plan
from .types.tools import PlanTool
from .vendor_defaults import unverified_defaults
from .vxlan_assumptions import default_vxlan_ports
from .workloads.images import image_assumptions
lazy from .cluster_assumptions import cluster_assumptions
lazy from .device_assumptions import device_doubts
lazy from .fencing_assumptions import fencing_assumptions

_DISCOVERY = (
    "this discovery protocol is simulated as a generic exchange of multicast requests and unicast replies"
)
_DISCOVERY_PORTS = (
    "requests are sent from this port too, whereas many clients send from an ephemeral port, to which a "
    "filter may drop the replies"
)
_PREDICTED = "the model cannot run an installed program, so the built-in implementation replaces it"
_BOND_HASH = (
    "the Linux hash decides which traffic uses this bond member, but real hosts have other MAC addresses, "
    "and a real switch may use a different hash"
)
_BOND_TURNS = (
    "the order of the host's frames decides which of them use this member of a balance-rr bond, so any other "
    "traffic changes the affected frames"
)
_TRANSMIT_BALANCING = frozenset({BondMode.BALANCE_TLB, BondMode.BALANCE_ALB})
_XOR_ARP = (
    "the ARP monitor of an aggregated bond is assumed to remove only silent members, but a real one also "
    "removes a member to which the switch hashes no frames, and needs two intervals to use a link again"
)
_UPDELAY_AT_BOOT = (
    "a booted node's LACP bond is assumed to wait for its updelay, but a newly created bond can skip it, "
    "as it does in a lab that runs programs"
)
_NEGLIGIBLE_UPDELAY_S = 1.0
"""The time by which the duration of an LACP negotiation varies anyway."""
_ONE_SENDER = (
    "the model uses only the active member of this bond, but balance-tlb and balance-alb also use the "
    "other members for unicast"
)


def with_assumptions(
    plan: Plan, variant: LoadedVariant, names: Names, made: Iterable[Assumption] = ()
) -> Plan:
    """Return a copy of the plan that lists the assumptions from the scenario file and the assumptions made
    during planning.

    ``made`` holds the assumptions that earlier planning stages have made.
    """
    written = (entry.as_assumption() for entry in variant.scenario.assumptions or ())
    found = (
        *written,
        *made,
        *_traffic(variant, plan),
        *image_assumptions(variant, plan),
        *loose_reverse_paths(variant, plan, names),
        *router_assumptions(plan),
        *path_mtu_assumptions(plan),
        *unloadable_rules(plan),
        *tag_assumptions(plan),
        *default_vxlan_ports(variant, plan),
        *_bonds(plan),
        *_booted_bonds(plan),
        *kernel_assumptions(variant, plan, names),
        *neighbour_assumptions(plan),
        *unverified_defaults(variant, names, plan),
    )
    return replace(
        plan,
        assumptions=tuple(dict.fromkeys(item for item in found if isinstance(item, Assumption))),
        conditional_assumptions=tuple(item for item in found if isinstance(item, ConditionalAssumption)),
    )


def _traffic(variant: LoadedVariant, plan: Plan) -> Iterator[Assumption | ConditionalAssumption]:
    """Yield the assumptions about a scenario's traffic.

    Only traffic that is evaluated by at least one expectation is considered.
    """
    evaluated = _evaluated_traffic(plan)
    tools = {tool.name: tool for tool in plan.tools}
    for name, written in variant.scenario.traffic.items():
        if name not in evaluated:
            continue
        # The stream patterns use their real IP protocol, group and port.
        pattern = getattr(written, "pattern", None)
        if pattern is not None and isinstance(written, DiscoveryUse):
            yield _at_key(variant, name, "pattern", AssumptionCode.GENERIC_DISCOVERY, _DISCOVERY)
        elif isinstance(written, DiscoveryUse) and _may_filter_ports(plan):
            yield _at_key(variant, name, "port", AssumptionCode.GENERIC_DISCOVERY, _DISCOVERY_PORTS)
        if name in tools and tools[name].made is Made.SYSTEM:
            assumption = _at_key(variant, name, "tool", AssumptionCode.BUILT_IN_PROGRAM, _PREDICTED)
            yield ConditionalAssumption(
                assumption=assumption, condition=AssumptionCondition.PREDICTED, subjects=(name,)
            )
        if isinstance(written, CorosyncUse):
            yield from cluster_assumptions(variant, plan, name)
            yield from _quorum_device(variant, plan, tools[name])
            yield from fencing_assumptions(variant, plan, name)


def _may_filter_ports(plan: Plan) -> bool:
    return bool(plan.linux_hosts or plan.has_filters or any(host.firewall for host in plan.hosts))


def _quorum_device(
    variant: LoadedVariant, plan: Plan, tool: PlanTool
) -> Iterator[Assumption | ConditionalAssumption]:
    for reason in device_doubts(plan, tool):
        doubt = variant.assumption_at(("traffic", tool.name), AssumptionCode.QUORUM_DEVICE, reason)
        if tool.made is Made.SYSTEM:
            yield ConditionalAssumption(
                assumption=doubt, condition=AssumptionCondition.PREDICTED, subjects=(tool.name,)
            )
        else:
            yield doubt


def _evaluated_traffic(plan: Plan) -> set[str]:
    numbers: set[int] = set()
    for expectation in plan.expectations:
        if isinstance(expectation, ExpectCluster | ExpectFound | ExpectReport):
            numbers.add(expectation.tool)
        elif (subject := getattr(expectation, "subject", None)) is not None:
            numbers.update(subject.streams)
    streams = {stream.name for stream in plan.streams if stream.number in numbers}
    return streams | {tool.name for tool in plan.tools if tool.number in numbers}


def _at_key(variant: LoadedVariant, traffic: str, key: str, code: AssumptionCode, reason: str) -> Assumption:
    text = f"{key}: {getattr(variant.scenario.traffic[traffic], key)}"
    return variant.assumption_at(("traffic", traffic, key), code, reason, text)


def _booted_bonds(plan: Plan) -> Iterator[Assumption]:
    delayed = set()
    for bond in plan.bonds:
        if bond.options.runs_lacp and bond.options.updelay_s > _NEGLIGIBLE_UPDELAY_S:
            delayed.add(bond.end.device)
    for action in plan.actions:
        if action.kind is ActionKind.BOOT and action.target in delayed:
            yield AssumptionCode.HOST_BOND.assumption(
                file=str(plan.file), line=action.line, reason=_UPDELAY_AT_BOOT
            )


def _bonds(plan: Plan) -> Iterator[Assumption]:
    balancing = {bond.far_end.device for bond in plan.bonds if bond.options.mode in _TRANSMIT_BALANCING}
    # With balance-alb, peers also send to standby members, and keep doing so after one has lost its carrier.
    receiving = {bond.far_end.device for bond in plan.bonds if bond.options.mode == BondMode.BALANCE_ALB}
    inbound = {End(device=link.b[0], port=link.b[1]) for link in plan.links if link.a[0] in receiving}
    probing: set[End] = set()
    for bond in plan.bonds:
        if bond.partner and bond.options.arp_interval_s:
            probing.update((bond.end, bond.far_end))
    for action in plan.actions:
        if probing and probing.intersection((*action.ends, *(entry.end for entry in action.impaired))):
            yield AssumptionCode.ARP_MONITOR.assumption(
                file=str(plan.file), line=action.line, reason=_XOR_ARP
            )
        is_impaired = any(entry.impairments and entry.end.device in balancing for entry in action.impaired)
        is_impaired |= any(entry.impairments and entry.end in inbound for entry in action.impaired)
        if is_impaired or any(end.device in receiving for end in action.ends):
            yield AssumptionCode.HOST_BOND.assumption(
                file=str(plan.file), line=action.line, reason=_ONE_SENDER
            )
        for member in (impairment.cable for end in action.impaired for impairment in end.impairments):
            if member is not None and member.count > 1:
                reason = _BOND_TURNS if member.takes_turns else _BOND_HASH
                yield AssumptionCode.BOND_HASH.assumption(
                    file=str(plan.file), line=action.line, reason=reason
                )

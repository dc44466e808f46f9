"""Find the assumptions that an audit adds, and the ignored settings that may decide a failure."""

from collections.abc import Callable, Iterable, Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.tree_timers import FORWARD_DELAY_S, MIN_FORWARD_DELAY_S
from _mcast.plan.assumed_delays import assumed_without_tree
from _mcast.plan.resolve.device_names import chassis_of
from _mcast.scenario.loader import LoadedVariant
from _mcast.search.failures.components import SiteComponents
from _mcast.search.failures.model import Failure, FailureKind
from _mcast.search.failures.network import AuditedNetwork
from _mcast_site.model.port_trees import USUAL_ROOT_TIMERS, depends_on_root
from .returns import blocking_ports

_TIMELINE = "the timeline is ignored, so the network is audited in its initial state"
_TRAFFIC = "other traffic is ignored"
_CONGESTION = "other traffic is ignored, although it could use up a rate limit after a failure"
_UNKNOWN_ROOT = (
    "a root bridge outside the input may make ports block for up to 60 s; add the configurations of the "
    "other switches, use edge ports, or set a longer updelay"
)
_WITHOUT_FAILOVER = frozenset(
    {FailureKind.NODE, FailureKind.QUORUM_DEVICE, FailureKind.QUERIER, FailureKind.ROUTER}
)


def deciding_settings(
    failure: Failure, assumptions: Iterable[Assumption], inventory: SiteComponents
) -> tuple[Assumption, ...]:
    """Return the ignored failover settings that may prevent the harm which a failure does in the model."""
    devices: set[str] = set()
    if set(failure.kinds) <= _WITHOUT_FAILOVER:
        return ()
    if set(failure.devices) <= set(inventory.switches) or len(failure.kinds) > 1:
        # Any other switch may react to a failure in the fabric, and so may a dual-homed host.
        devices.update(inventory.switches, inventory.dual_homed)
    elif failure.kinds[0] in {FailureKind.LINK_DOWN, FailureKind.LINK_SILENT}:
        return ()  # The link of a host without a bond has no substitute.
    devices.update(failure.devices)
    if failure.kinds == (FailureKind.SWITCH,):
        devices.difference_update(failure.devices)
    return tuple(assumption for assumption in assumptions if assumption.parameter("failover") in devices)


def audit_assumptions(
    original: LoadedVariant, site: AuditedNetwork, inventory: SiteComponents
) -> Iterator[Assumption]:
    """Yield the assumptions that matter only when components fail, or that the audit itself makes."""
    if original.scenario.timeline:
        yield original.assumption_at(("timeline",), AssumptionCode.TIMELINE_IGNORED, _TIMELINE)
    if len(original.scenario.traffic) > 1:
        if _has_rate_limit(site):
            yield original.assumption_at(("traffic",), AssumptionCode.CONGESTION_IGNORED, _CONGESTION)
        else:
            yield original.assumption_at(("traffic",), AssumptionCode.TRAFFIC_IGNORED, _TRAFFIC)
    yield from _possibly_shared_cables(site, inventory)
    yield from assumed_without_tree(site.variant, inventory.switches)


def root_assumptions(
    original: LoadedVariant,
    site: AuditedNetwork,
    inventory: SiteComponents,
    max_pause_s: float,
    has_unknown_switch: Callable[[LoadedVariant], bool],
) -> Iterator[Assumption]:
    """Yield the assumption about the root bridge's timers. It is decisive if a longer delay may do harm."""
    # A shorter delay is that of edge detection, which does not depend on the root.
    ports = blocking_ports(site, inventory)
    delays_s = [port.delay_s for port in ports if port.delay_s >= 2 * MIN_FORWARD_DELAY_S]
    if not delays_s:
        return
    timers_s = (*site.updelays_s, site.node_loss_s, max_pause_s)
    is_decisive = any(depends_on_root(timer_s, timer_s, min(delays_s)) for timer_s in timers_s)
    if is_decisive and has_unknown_switch(original):
        assumption = original.assumption_at(("network",), AssumptionCode.ROOT_TIMERS, _UNKNOWN_ROOT)
        yield assumption.with_parameters(reversed_by="forward-delay")
    elif max(delays_s) >= 2 * FORWARD_DELAY_S:
        yield original.assumption_at(("network",), AssumptionCode.ROOT_TIMERS, USUAL_ROOT_TIMERS)


def _has_rate_limit(site: AuditedNetwork) -> bool:
    configs = (config for switch in site.plan.switches for _, config in switch.behaviour.items())
    impairments = (impairment for end in site.plan.impaired for impairment in end.impairments)
    return any(config.storm_control for config in configs) or any(item.rate_bit_s for item in impairments)


def _possibly_shared_cables(site: AuditedNetwork, inventory: SiteComponents) -> Iterator[Assumption]:
    """Yield an assumption for each node whose tagged interfaces may be VLANs of one physical interface."""
    ports: dict[tuple[str, str], set[str]] = {}
    for switch in site.network.switches:
        for port in switch.ports:
            if port.tagged and not port.label and switch.chassis in inventory.switches:
                ports.setdefault((inventory.device_of(port.peer), switch.chassis), set()).add(port.peer)
    for (node, switch_name), peers in ports.items():
        if node in inventory.nodes and len({chassis_of(peer) for peer in peers}) > 1:
            reason = (
                "tagged interfaces are assumed to have separate cables; if they share a cable or a bond, "
                "connect them to the same named port"
            )
            loc = ("network", "nodes", node)
            yield site.variant.assumption_at(
                loc, AssumptionCode.LINK_PORTS, reason, f"{node} on {switch_name}"
            )

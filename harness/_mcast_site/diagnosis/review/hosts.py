"""Reports unusual host state that no diagnosed cause accounts for, and the checks that lacked input."""

from __future__ import annotations

from collections.abc import Container, Iterator

from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.hosts import CorosyncSettings, CorosyncUnreachable, RouteTable
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Fact
from _mcast_site.facts.traffic import CorosyncVersion
from _mcast_site.model.hosts import TUNNELS
from ..corosync_settings import unloaded_settings
from ..fact_index import FactIndex
from ..topics.hosts.configured_state import Deviation, deviations
from ..topics.hosts.host_paths import ClusterPath, ConnectionHealth, cluster_paths, is_stopped
from ..topics.hosts.host_state import HostFacts, host_states
from .settled import is_recorded_as_working

_MAX_LISTED = 3
_OFF_PATH = "which the cluster does not appear to use"


def host_gaps(case: FactIndex, located: Container[str], cited: Container[Fact]) -> Iterator[Gap]:
    """Yield the gaps in the state of all hosts. ``located`` names the hosts at which a fault was diagnosed.

    ``cited`` holds the evidence for those faults. If the path of the cluster's traffic on a host is unknown,
    any of its interfaces may be on the path.
    """
    for host in case.derived(host_states).values():
        paths = [path for path in case.derived(cluster_paths) if path.host is host]
        used = {layer.name for path in paths for layer in path.stack}
        failing = {
            layer.name
            for path in paths
            if path.health is not ConnectionHealth.WORKING
            for layer in path.stack
        }
        unused: dict[str, None] = {}
        for name, fact, reason, affects_working_link in _all_anomalies(case, host, used):
            if name not in used and (paths or _is_spare(case, host, name)):
                unused[name] = None
            elif paths and name not in failing and not affects_working_link:
                yield Gap(kind=GapKind.NOT_CHECKED, reason="spare bridge ports on links that work")
            elif fact not in cited and not (paths and host.name in located):
                yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=fact.at)
        if unused:
            names = join_names(unused) + (f" on {host.name}" if host.name else "")
            yield Gap(kind=GapKind.NOT_CHECKED, reason=f"the abnormal state of {names}, {_OFF_PATH}")
        for error in host.all(CorosyncUnreachable):
            if error.is_denied:
                reason = "the status of corosync is unknown; run the command as root"
                yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=error.at)
            elif not is_stopped(host) and not any(e.is_denied for e in host.all(CorosyncUnreachable)):
                reason = "corosync is running but did not answer; run the command again"
                yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=error.at)
        yield from () if host.name in located else _unloaded_file(host)
        if guessed := join_names(_guessed_guests(case, host, paths)):
            reason = f"{guessed} on {host.label}, assumed from the name to serve only guests"
            yield Gap(kind=GapKind.NOT_CHECKED, reason=reason)
        for subject in _unchecked(host, paths):
            yield Gap(kind=GapKind.NOT_CHECKED, reason=subject)


def _is_settled(case: FactIndex, deviation: Deviation) -> bool:
    """Return whether only an MTU differs from the files of a working cluster. The rules compare the peers."""
    return deviation.is_mtu and case.derived(is_recorded_as_working)


def settled_deviations(case: FactIndex) -> Iterator[Gap]:
    """Yield an assumption for each difference from the files that cannot hide a present fault."""
    for deviation in case.derived(deviations):
        if _is_settled(case, deviation):
            reason = f"{deviation.finding.text}; the cluster works, but a reboot can change this MTU"
            yield Gap(kind=GapKind.GUESS, reason=reason, at=deviation.configured.at)


def _guessed_guests(case: FactIndex, host: HostFacts, paths: list[ClusterPath]) -> Iterator[str]:
    """Yield the interfaces that only their names exclude from a path that is not known to work."""
    if not paths and not case.is_healthy:
        yield from filter(host.is_for_guests, sorted(host.addressed))
    for path in paths:
        for layer in path.stack if case.has_symptoms or path.health is not ConnectionHealth.WORKING else ():
            ports = (port for port in host.members(layer) if port not in path.stack)
            yield from (port.name for port in ports if port.is_guest_port and port.kind != "tun")


def _is_spare(case: FactIndex, host: HostFacts, name: str) -> bool:
    """Return whether an interface is clearly unused. This check does not need the cluster's path."""
    link = host.interfaces.get(name)
    if link is not None and (link.master or link.is_working):
        return False
    return host.is_for_guests(name) or (link is not None and name not in host.addressed and case.is_healthy)


def _unloaded_file(host: HostFacts) -> Iterator[Gap]:
    configs = host.all(CorosyncSettings)
    major = min((version.major for version in host.all(CorosyncVersion)), default=None)
    daemons = [config for config in configs if config.is_running]
    for file in (config for config in configs if not config.is_running):
        # Outputs from several times can include one from before a reload.
        differences = (unloaded_settings(file, daemon, major) for daemon in daemons)
        if differing := min(differences, key=len, default=None):
            details = [f"{key} is {loaded} instead of {own}" for key, (own, loaded) in differing.items()]
            reason = f"the running corosync differs from this file: {', '.join(details[:_MAX_LISTED])}"
            yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=file.at)


def _all_anomalies(
    case: FactIndex, host: HostFacts, used: Container[str]
) -> Iterator[tuple[str, Fact, str, bool]]:
    """Yield each anomaly, and whether it matters even on a link whose unicast traffic works."""
    yield from ((*anomaly, False) for anomaly in _anomalies(host, used))
    if case.traffic.uses_multicast is not False:
        yield from ((*anomaly, True) for anomaly in _multicast_anomalies(host))
    for deviation in case.derived(deviations):
        if deviation.host is host and not _is_settled(case, deviation):
            yield deviation.configured.name, deviation.configured, deviation.finding.text, True


def _anomalies(host: HostFacts, used: Container[str]) -> Iterator[tuple[str, Fact, str]]:
    """Yield the interface, fact and description for each anomaly in a host's state."""
    for name, fact, state in host.dead_interfaces():
        known = host.interfaces.get(name)
        if known is not None and known.master:
            yield name, fact, f"a bridge or bond port {state}"
        elif name in host.addressed:
            yield name, fact, f"an interface with an address {state}"
        elif known is None or known.is_enabled:
            yield name, fact, f"the interface {state}"
    for name, link in host.interfaces.items():
        if name in used and "NOARP" in link.flags and "BROADCAST" in link.flags and not link.master:
            yield name, link, "ARP is disabled on the interface"
        if link.duplicates:
            yield name, link, "duplicate address detection failed"
    for name, port in host.ports.items():
        if port.state != "forwarding" and name in host.interfaces and host.interfaces[name].is_working:
            yield name, port, "the port is not in the spanning tree forwarding state"
        if port.isolated or port.locked:
            yield name, port, "the bridge port restricts forwarding"


def _multicast_anomalies(host: HostFacts) -> Iterator[tuple[str, Fact, str]]:
    """Like ``_anomalies``, but for the settings that affect only multicast."""
    for name, link in host.interfaces.items():
        if "BROADCAST" in link.flags and "MULTICAST" not in link.flags:
            yield name, link, "multicast is disabled on the interface"
    for name, port in host.ports.items():
        if not port.floods_multicast:
            yield name, port, "the bridge port does not flood multicast"


def _unchecked(host: HostFacts, paths: list[ClusterPath]) -> Iterator[str]:
    if host.is_ambiguous:
        yield "interface listings from several hosts or times that no host name separates"
    elif not paths and (host.interfaces or host.all(RouteTable)):
        yield "the path of the cluster's traffic on hosts whose ring addresses are unknown"
    for path in paths:
        if any(link.kind == "vrf" for link in host.interfaces.values()):
            yield "routes in VRFs"
        if any(layer.kind == "openvswitch" for layer in path.stack):
            yield "the interfaces below an Open vSwitch bridge"
        if any(layer.kind in TUNNELS for layer in path.stack):
            yield "the underlay of a tunnel that carries cluster traffic"
        if any(peer.address is None or host.route(peer.address, path.address) is None for peer in path.peers):
            yield "routes to peers whose address or routing table is not in the input"

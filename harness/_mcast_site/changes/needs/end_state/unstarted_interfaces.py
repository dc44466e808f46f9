"""Find the interfaces that a change begins to use, although their unchanged files may not start them.

The model counts such an interface as working, because something else may start it. Only its use in OLD is
evidence of that.
"""

from collections.abc import Iterator

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.ingest.site_network.inactive_interfaces import inactive_interfaces
from ..assessment import Assessment
from .subnets import configured_nodes


def unstarted_interface_limits(old: Assessment, new: Assessment) -> Iterator[tuple[AssumptionCode, str]]:
    """Yield the code and the reason of an assumption for each such interface."""
    for host in configured_nodes(new.state):
        old_host = old.state.hosts.get(host.name)
        obstacles = _obstacles(host, old_host)
        if not obstacles:
            continue
        added = _used_interfaces(host, new) - (_used_interfaces(old_host, old) if old_host else set())
        for name in sorted(added & obstacles.keys()):
            reason = f"the cluster begins to use {name} of {host.name}, but {obstacles[name]}"
            yield AssumptionCode.INTERFACE_START, reason


def _obstacles(host: Host, old_host: Host | None) -> dict[str, str]:
    """Return the reason why each interface may be down, unless the comparison of the files reports it."""
    assert host.configuration is not None
    unstarted = inactive_interfaces(host.configuration, None) - host.down
    obstacles = dict.fromkeys(unstarted, "the host's files do not start it at boot")
    for omission in host.device.tooling.omissions:
        if (
            old_host is None
            or old_host.configuration is None
            or omission in old_host.device.tooling.omissions
        ):
            obstacles[omission.interface] = omission.reason
    return obstacles


def _used_interfaces(host: Host, assessment: Assessment) -> set[str]:
    """Return the interfaces that have the addresses of the needs, and all interfaces below them."""
    names: set[str] = set()
    for address in host.addresses:
        if assessment.uses(address.value.ip):
            for path in host.exits[address.interface]:
                names.update(path.layers, path.uplink.cards)
    return names

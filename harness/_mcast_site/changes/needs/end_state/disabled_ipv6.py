"""Find the IPv6 addresses that a change needs on interfaces on which a sysctl disables IPv6.

The kernel rejects such an address. That is not a certain fault, because a network tool may reset the sysctl.
"""

from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.scripts.kernel_commands import KernelCommand
from ..assessment import Assessment
from .subnets import configured_nodes


def disabled_ipv6_limits(old: Assessment, new: Assessment) -> Iterator[tuple[AssumptionCode, str]]:
    """Yield the code and the reason of an assumption for each such address that is new or newly used."""
    for host in configured_nodes(new.state):
        old_host = old.state.hosts.get(host.name)
        for address in host.addresses:
            if address.value.version == 4:
                continue
            interface, ip = address.interface, address.value.ip
            if not _is_disabled_now(host, interface) and not _is_disabled_at_boot(host, interface):
                continue
            is_new = old_host is None or address not in old_host.addresses
            if is_new or (new.uses(ip) and not old.uses(ip)):
                reason = (
                    f"{interface} of {host.name} may not get the address {ip}, because a sysctl disables "
                    "IPv6; first set disable_ipv6 to 0, in the running kernel and in the sysctl files"
                )
                yield AssumptionCode.DISABLED_IPV6, reason


def _is_disabled_now(host: Host, interface: str) -> bool:
    # A new interface inherits "default". The recorded value of "all" has no effect.
    recorded = dict(_assignments(host.recorded_sysctls))
    was_disabled = recorded.get(interface, recorded.get("default", False))
    return _is_disabled_after(host.live_commands, interface, was_disabled=was_disabled)


def _is_disabled_at_boot(host: Host, interface: str) -> bool:
    commands = [startup.command for startup in host.startup_commands]
    scopes = dict(_assignments(commands))
    # The interface may be created after "default" is set.
    if scopes.get("default") and interface not in scopes:
        return True
    return _is_disabled_after(commands, interface, was_disabled=False)


def _is_disabled_after(commands: Iterable[KernelCommand], interface: str, *, was_disabled: bool) -> bool:
    is_disabled = was_disabled
    for scope, disables in _assignments(commands):
        if scope == "all" or fnmatchcase(interface, scope):
            is_disabled = disables
    return is_disabled


def _assignments(commands: Iterable[KernelCommand]) -> Iterator[tuple[str, bool]]:
    """Yield the scope of each assignment to disable_ipv6, and whether it disables IPv6."""
    for command in commands:
        for path, value in command.settings.items():
            match path.split("/"):
                case ["net", "ipv6", "conf", scope, "disable_ipv6"]:
                    yield scope, value != "0"

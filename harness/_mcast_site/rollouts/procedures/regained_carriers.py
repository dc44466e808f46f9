"""Build a host from its files if a change enables its switch port, because its archive shows no carrier."""

from collections.abc import Callable, Collection
from contextlib import suppress
from typing import Protocol

from _mcast.errors import HarnessError
from _mcast_site.changes.needs.running_state import cards_without_carrier, hosts_that_regain_carrier
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.ingest.load import Site


class _Change(Protocol):
    @property
    def old(self) -> Site: ...

    @property
    def new(self) -> Site: ...


def parse_with_regained_carriers[Inputs: _Change](
    parse: Callable[[Collection[str]], Inputs],
) -> tuple[Inputs, set[str]]:
    """Return the inputs, and the hosts that are built from their files because they regain a carrier.

    ``parse`` takes the hosts that must be built without their running state.
    """
    as_collected = parse(())
    cards_by_host = cards_without_carrier(as_collected.old)
    if not cards_by_host or not _shuts_down_any_port(as_collected.old):
        return as_collected, set()

    # Only the files show which of these cards are in use, and to which ports they belong.
    as_configured = parse(cards_by_host.keys())
    regaining_hosts: set[str] = set()
    with suppress(HarnessError):  # Resolving the original inputs reports the same error.
        old, new = resolve_versions((as_configured.old, as_configured.new)).states
        regaining_hosts = hosts_that_regain_carrier(cards_by_host, old, new)
    if not regaining_hosts:
        return as_collected, regaining_hosts
    if regaining_hosts == cards_by_host.keys():
        return as_configured, regaining_hosts
    return parse(regaining_hosts), regaining_hosts


def _shuts_down_any_port(site: Site) -> bool:
    for switch in site.switches:
        ports = (*switch.device.ports.values(), *switch.device.lags.values())
        if any(port.is_down for port in ports):
            return True
    return False

"""Let a host create the adapters that a scenario cannot list, because of their names or their number."""

import re
from collections.abc import Collection
from dataclasses import replace

from _mcast.assumptions import AssumptionCode
from _mcast.config.linux_commands import command
from _mcast.net.wire.membership import Address
from _mcast.scenario.sections.nics import MAX_NICS, NIC_NAME
from .interface_stacks import adapters_below, adapters_of
from .kernel_state.model import HostState, RestoreStep


def with_spare_adapters(host: HostState, addresses: Collection[Address]) -> HostState:
    """Turn the adapters that a scenario cannot list into unconnected veth pairs.

    The adapters below ``addresses`` remain adapters.
    """
    spare = _spare_adapters(host, addresses)
    if not spare:
        return host
    steps = []
    for number, name in enumerate(spare):
        peer = f"spare{number}"
        create = command("ip", "link", "add", "name", name, "type", "veth", "peer", "name", peer)
        steps.append(RestoreStep(command=create))
        steps.append(RestoreStep(command=command("ip", "link", "set", "dev", peer, "up")))
    interfaces = []
    for interface in host.interfaces:
        if interface.name in spare:
            interfaces.append(replace(interface, kind="veth"))
        else:
            interfaces.append(interface)
    reason = f"on {host.name}, these adapters are not connected to a switch: {', '.join(spare)}"
    assumption = AssumptionCode.REPLICA_STAND_IN.assumption(file="replica", reason=reason)
    return replace(
        host,
        interfaces=tuple(interfaces),
        steps=(*steps, *host.steps),
        assumptions=(*host.assumptions, assumption),
    )


def _spare_adapters(host: HostState, addresses: Collection[Address]) -> list[str]:
    """Return the adapters that a scenario cannot list. If there are too many, the unused ones go first."""
    needed: set[str] = set()
    addressed: set[str] = set()
    for interface in host.interfaces:
        below = adapters_below(host, interface.name)
        if interface.addresses:
            addressed.update(below)
        is_used_by_application = any(address.ip in addresses for address in interface.addresses)
        if interface.cable or is_used_by_application:
            needed.update(below)

    def rank(name: str) -> int:
        if name in needed:
            return 0 if name in addressed else 1
        return 2 if name in addressed else 3

    most_important_first = sorted(adapters_of(host), key=rank)
    # Each address can need a further entry in the node's list of interfaces.
    capacity = MAX_NICS - len(addresses)
    listable = [name for name in most_important_first if name in needed or re.fullmatch(NIC_NAME, name)]
    listed = listable[:capacity]
    return [name for name in most_important_first if name not in listed]

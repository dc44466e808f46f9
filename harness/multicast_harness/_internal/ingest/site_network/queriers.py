"""Find the queriers that can affect a cluster, including those that the input may not show."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping

from multicast_harness._internal.site.port_index import PortIndex, member_vlans
from ..draft.port_usage import Interface, trunks_to_unknown_devices
from ..draft.switches.settings import vlan_settings
from ..draft.vlan_selection import configured_vlans
from .switches import Switch
from .wiring import Cable


def trunks_to_possible_queriers(
    index: PortIndex, vlans: Collection[int], known: Iterable[tuple[str, str]]
) -> Iterator[tuple[str, str]]:
    """Yield the trunks that carry some VLANs to an unknown device, unless a switch is their querier.

    ``known`` holds the switch and the name of each port or LAG whose far end is in the input.
    """
    for device in index.devices.values():
        if any(vlan_settings(device, vlan).get("querier") for vlan in vlans):
            return
    for switch, name in trunks_to_unknown_devices(index, known):
        interface = Interface(index.devices[switch], index.parsed(switch, name))
        if any(map(interface.forwards, vlans)):
            yield switch, name


def queried_vlans(
    switches: Mapping[str, Switch], cables: Iterable[Cable], excluded: Collection[int] = ()
) -> set[int]:
    """Return VLANs in which the queries of a switch reach the hosts, other than the ``excluded`` VLANs.

    A Linux bridge has one querier state for all VLANs, so a query in a guest VLAN makes it prune the
    cluster's VLAN too. One such VLAN per port is enough for this effect.
    """
    queried = set()
    for switch in switches.values():
        for vlan in configured_vlans(switch.device):
            if vlan not in excluded and vlan_settings(switch.device, vlan).get("querier"):
                queried.add(vlan)
    vlans = set()
    for cable in cables:
        if cable.port and cable.switch in switches:
            carried = queried & member_vlans(switches[cable.switch].group(cable.port))
            vlans.update(sorted(carried)[:1])
    return vlans

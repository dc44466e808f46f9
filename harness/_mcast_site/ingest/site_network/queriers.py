"""Find the queriers whose queries reach the hosts of a cluster."""

from collections.abc import Collection, Iterable, Mapping

from _mcast_site.model.port_index import member_vlans
from ..draft.switches.settings import vlan_settings
from ..draft.vlan_selection import configured_vlans
from .switches import SiteSwitch
from .wiring import Cable


def queried_vlans(
    switches: Mapping[str, SiteSwitch], cables: Iterable[Cable], excluded: Collection[int] = ()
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

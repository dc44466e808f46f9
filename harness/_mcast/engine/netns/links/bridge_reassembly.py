"""Let the kernel reassemble the fragments that cross a lab's bridge, as a hypervisor's firewall does."""

from _mcast.plan.types.model import PlanSwitch
from ..linux import nft
from ..linux.fragment_settings import scale_timeout
from ..linux.namespaces import inside, set_bridge_netfilter
from .cabling import MAX_MTU
from .fabric import Fabric


def prepare_bridge(fabric: Fabric, switch: PlanSwitch, speed: float) -> int:
    """Prepare a bridge for reassembly, and return the nftables family in which it tracks connections.

    Only root can load br_netfilter. Without it, the kernel loads nf_conntrack_bridge on demand.
    """
    # The MTU would also limit the VLAN's tagged frames, so the plan's filters apply it instead.
    fabric.set_bridge_mtu(switch.name, MAX_MTU)
    with inside(fabric.switch_fd(switch.name)):
        if speed != 1:
            for version in switch.reassembles:
                scale_timeout(version, speed)
        has_module = set_bridge_netfilter(("iptables", "ip6tables"), is_on=True)
    return nft.NFPROTO_INET if has_module else nft.NFPROTO_BRIDGE

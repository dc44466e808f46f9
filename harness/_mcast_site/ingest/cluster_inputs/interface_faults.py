"""Finds the faults of the nodes' cluster interfaces that a drafted scenario would not reproduce.

- An interface has another VLAN tag than most cluster interfaces in its subnet. Of equally common tags, the
  first one in the node list counts as correct. Untagged interfaces are not compared, because an access port
  can be in any VLAN.
- No interface of a node has one of the node's IPv4 link addresses. This is reported only if the host's
  configuration shows all of its addresses.
"""

from collections import Counter
from collections.abc import Iterator, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig
from _mcast_site.model.names import match_device_name
from ..configs.base.line_coverage import LineStatus
from ..configs.linux.decisions import UNKNOWN_COMMAND
from ..configs.linux.ifupdown import INCLUDES_FILES
from ..configs.read import Configuration
from ..draft.cluster_networks import parse_ipv4
from ..draft.hosts.uplinks import Uplink, ipv4_addresses, is_in_subnet, uplink_at
from .node_identity import link_addresses

_UNKNOWN_ADDRESSES = frozenset({"dhcp", "masked"})
"""The values that an interface has instead of an address that its configuration does not show."""
_MAY_ADD_ADDRESSES = frozenset({INCLUDES_FILES, UNKNOWN_COMMAND})
"""The notes on lines that can add any address: the inclusion of a missing file, and an unknown hook."""


def tag_differences(cluster: ClusterConfig, hosts: Sequence[Configuration]) -> Iterator[Assumption]:
    """Yield a fault for each cluster interface whose VLAN tag differs from the usual one in its subnet."""
    uplinks = _tagged_uplinks(cluster, hosts)
    for uplink in uplinks:
        subnet = _subnet(uplink)
        tags = Counter(other.vlan for other in uplinks if is_in_subnet(other.address, subnet))
        usual = tags.most_common(1)[0][0]
        if uplink.vlan != usual:
            reason = (
                f"{uplink.interface} uses VLAN {uplink.vlan}, but another node uses VLAN {usual} for the "
                "same subnet; add the switch configurations to simulate this"
            )
            yield AssumptionCode.NODE_FAULT.assumption(
                file=uplink.host.coverage.source, reason=reason, node=uplink.host.device.host
            )


def missing_addresses(cluster: ClusterConfig, hosts: Sequence[Configuration]) -> Iterator[Assumption]:
    """Yield a fault for each link address that the complete network configuration of its node lacks."""
    hosts_by_name = {host.device.host: host for host in hosts}
    for node in cluster.nodes:
        host = hosts_by_name.get(match_device_name(node.name, hosts_by_name))
        if host is None or _may_have_other_addresses(host):
            continue
        configured = _configured_addresses(host)
        for link, text in node.addresses:
            address = parse_ipv4(text)
            if address is not None and str(address) not in configured:
                reason = f"no interface of {node.name} has {address}, its address on corosync link {link}"
                yield AssumptionCode.NODE_FAULT.assumption(
                    file=host.coverage.source, reason=reason, node=node.name
                )


def _tagged_uplinks(cluster: ClusterConfig, hosts: Sequence[Configuration]) -> list[Uplink]:
    """Return the uplink of each distinct cluster address whose host adds a VLAN tag."""
    uplinks: dict[str, Uplink] = {}
    for node in cluster.nodes:
        for address in link_addresses(node):
            uplink = uplink_at(hosts, address)
            if uplink is not None and uplink.vlan:
                uplinks[address] = uplink
    return list(uplinks.values())


def _subnet(uplink: Uplink) -> str:
    """Return the address of an uplink with its prefix length."""
    addresses = ipv4_addresses(uplink.host.device)
    return next(str(address) for _, address in addresses if str(address.ip) == uplink.address)


def _configured_addresses(host: Configuration) -> set[str]:
    addresses = set()
    for interface in host.device.network.interfaces.values():
        for text in interface.addresses or ():
            addresses.add(text.partition("/")[0])
    return addresses


def _may_have_other_addresses(host: Configuration) -> bool:
    if _configured_addresses(host) & _UNKNOWN_ADDRESSES:
        return True
    notes = {note for _, status, note in host.coverage if status is LineStatus.NOT_UNDERSTOOD}
    return not notes.isdisjoint(_MAY_ADD_ADDRESSES)

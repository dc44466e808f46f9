"""The table of the commands that ``mcast collect`` runs, which the readers of its archives share.

The logs and the probes are not listed, because the readers select their parsers by folder.
"""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Listing:
    """A command line, in which ``{}`` stands for the arguments that depend on the node.

    ``ignored`` describes an output that no parser reads, and that a diagnosis lists as not checked.
    """

    line: str
    ignored: str = ""

    def command_line(self, *arguments: str) -> str:
        """Return the command line with the given arguments."""
        return self.line.format(shlex.join(arguments))


NETWORK_LISTINGS = {
    "ip-link.json": Listing("ip -j -d -s -s link show"),
    "ip-address.json": Listing("ip -j address show"),
    "ip-neighbour.json": Listing("ip -j neigh show"),
    "ip-route.json": Listing("ip -j route show table all"),
    "ip6-route.json": Listing("ip -j -6 route show table all"),
    "ip-rule.json": Listing("ip -j rule show"),
    "ip-maddress.txt": Listing("ip maddress show"),
    "bridge-link.json": Listing("bridge -j -d link show"),
    "bridge-vlan.json": Listing("bridge -j -d vlan show"),
    "bridge-mdb.json": Listing("bridge -j -d mdb show"),
    "tc-qdisc.json": Listing("tc -j -s qdisc show"),
}
"""The listings of iproute2. Without JSON support, the collector omits ``-j`` and writes a text file."""
CLUSTER_LISTINGS = {
    "corosync-quorumtool.txt": Listing("corosync-quorumtool -s"),
    "corosync-cfgtool-s.txt": Listing("corosync-cfgtool -s"),
    "corosync-cfgtool-n.txt": Listing("corosync-cfgtool -n"),
    "corosync-cmapctl-stats.txt": Listing("corosync-cmapctl -m stats"),
    "pvecm-status.txt": Listing("pvecm status"),
    "ha-manager-status.txt": Listing("ha-manager status"),
    "pcs-status.txt": Listing("pcs status"),
}
"""The status commands that run on every cluster node, and whose output needs only the default filter."""
REPLICA_LISTINGS = {
    "ip6-rule.txt": Listing("ip -6 rule show"),
    "ip-neighbour-noarp.txt": Listing("ip neigh show nud noarp"),
    "ip-neighbour-proxy.txt": Listing("ip neigh show proxy"),
    "ip-xfrm-policy.txt": Listing("ip xfrm policy"),  # "ip xfrm state" would print keys.
    "bridge-fdb.txt": Listing("bridge fdb show"),
    "tc-qdisc.txt": Listing("tc qdisc show"),
    "tc-class-{}.txt": Listing("tc class show dev {}"),
    "tc-filter-ingress-{}.txt": Listing("tc filter show dev {} ingress"),
    "tc-filter-egress-{}.txt": Listing("tc filter show dev {} egress"),
    "tc-filter-{}.txt": Listing("tc filter show dev {}"),
}
"""The listings in the archive's ``state`` folder, which only a replica reads."""
LISTINGS = {
    **NETWORK_LISTINGS,
    **CLUSTER_LISTINGS,
    **REPLICA_LISTINGS,
    # The collector writes these two outputs itself.
    "node.json": Listing("mcast collect"),
    "sysctl.txt": Listing("sysctl -a"),
    "ip-mroute.txt": Listing("ip mroute show"),
    "ip6-mroute.txt": Listing("ip -6 mroute show"),
    "ss-udp.txt": Listing("ss -uanpm"),
    "ethtool-statistics-{}.txt": Listing("ethtool -S {}"),
    "ethtool-driver-{}.txt": Listing("ethtool -i {}"),
    "ethtool-{}.txt": Listing("ethtool {}"),
    # The collector replaces the program with that of the back end, such as iptables-nft-save.
    "iptables-save.txt": Listing("iptables-save -c"),
    "ip6tables-save.txt": Listing("ip6tables-save -c"),
    "ebtables-save.txt": Listing("ebtables-save"),
    "iptables-legacy-save.txt": Listing("iptables-legacy-save -c"),
    "ip6tables-legacy-save.txt": Listing("ip6tables-legacy-save -c"),
    "ebtables-legacy-save.txt": Listing("ebtables-legacy-save"),
    "nft-ruleset.txt": Listing("nft list ruleset"),
    "ipset-save.txt": Listing("ipset save"),
    "firewalld.txt": Listing("firewall-cmd --list-all-zones"),
    "ufw.txt": Listing("ufw status verbose"),
    "corosync-version.txt": Listing("corosync -v"),
    "pveversion.txt": Listing("pveversion"),
    "corosync-cmapctl.txt": Listing("corosync-cmapctl"),
    "corosync-qdevice-tool.txt": Listing("corosync-qdevice-tool -s -v"),
    "getent-hosts.txt": Listing("getent hosts {}"),
    "ps-corosync.txt": Listing("ps -C corosync -o pid,stat,wchan:20,comm"),
    "lldp.txt": Listing("lldpcli show neighbors"),
    "ovs-vsctl.txt": Listing("ovs-vsctl show"),
    "ovs-bond.txt": Listing("ovs-appctl bond/show"),
    "chrony.txt": Listing("chronyc -n tracking", ignored="time synchronisation"),
    "boots.txt": Listing(
        "journalctl --no-pager --list-boots", ignored="the list of boots, which the logs also show"
    ),
}
"""All commands, keyed by the name of the file that stores their output. The first matching name applies."""


def find_command_line(file_name: str) -> str | None:
    """Return the command line whose output an archive stores in a file, whose name may lack the suffix.

    Return None if the collector writes no such file.
    """
    stem = re.sub(r"\.(?:txt|json)$", "", file_name)
    for name, listing in LISTINGS.items():
        prefix, has_argument, _ = name.rpartition(".")[0].partition("{}")
        if has_argument and stem.startswith(prefix):
            return listing.command_line(stem.removeprefix(prefix))
        if stem == prefix:
            return listing.command_line().rstrip()
    return None

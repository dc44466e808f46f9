"""The scenario sections and the records of a cluster on the network of ``recorded_runs``."""

from _mcast.analysis.observations.model import ClusterFormed, ClusterQuorum, ToolReplies
from tests.unit.analysis.verdicts.recorded_runs import NODES


def cluster(keys="fencing: proxmox", steps=""):
    return f"traffic: {{ring: {{corosync: n, tool: system, transport: knet, {keys}}}}}\ntimeline: [{steps}]"


def ring(at_s, members=NODES, tool=1):
    return [ClusterFormed(at_s=at_s, tool=tool, host=host, ring="1.4", members=members) for host in members]


def split(at_s):
    return ring(at_s, NODES[:2]) + ring(at_s, NODES[2:])


def votes(at_s, count, hosts=NODES):
    return [
        ClusterQuorum(at_s=at_s, tool=1, host=host, quorate=count > 1, votes=count, expected_votes=3)
        for host in hosts
    ]


def deliveries(from_s, until_s, hosts=NODES):
    fields = {"tool": 1, "cast": "multicast", "sequence": 1, "size": 200}
    return [
        ToolReplies(at_s=from_s, last_s=until_s, host=host, peer=NODES[host == "n1"], **fields)
        for host in hosts
    ]

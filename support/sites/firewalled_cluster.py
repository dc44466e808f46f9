"""The pasted output of a cluster whose nodes have firewalls."""

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.facts.cluster import ClusterLink
from _mcast_site.ingest.outputs.read import read

PORT, QDEVICE = "host-firewall-cluster-port", "host-firewall-qdevice"
NODES = ("n1", "n2", "n3")
LOST = ClusterLink(where="n1", link="0", lost=("2", "3"))


def cluster(transport="knet", more="", mtu=1500):
    """Return the facts of three nodes, which have two links if the transport is knet."""
    links = range(2 if transport == "knet" else 1)
    text = f"totem {{\n version: 2\n cluster_name: c\n transport: {transport}\n}}\nnodelist {{\n"
    facts = []
    for number, name in enumerate(NODES, 1):
        rings = "".join(f" ring{link}_addr: 10.0.{link}.{number}\n" for link in links)
        text += f" node {{\n name: {name}\n nodeid: {number}\n{rings} }}\n"
        addresses = "".join(
            f"{link + 2}: eth{link}: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu {mtu} qdisc mq state UP\n"
            f"    inet 10.0.{link}.{number}/24 scope global eth{link}\n"
            for link in links
        )
        facts += read(addresses, f"{name}-ip", host=name, command="ip address").facts
    return [*facts, *read(text + "}\n" + more, "corosync.conf").facts]


def on_n1(text):
    return read(text, "firewall", host="n1").facts


def probable(*facts):
    return [cause.key for cause in diagnose(facts) if cause.certainty == "probable"]


def zone(settings):
    return f"public (active)\n  target: default\n  interfaces: eth0\n  {settings}\n"


def ufw(row):
    return f"Status: active\n\nTo    Action    From\n--    ------    ----\n{row}\n"

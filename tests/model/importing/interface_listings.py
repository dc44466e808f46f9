"""Pasted listings of a node's interfaces, and the site that they belong to."""

from support.sites.pasted_sessions import KNET_CONF, switch

UP, NO_CARRIER = "UP,LOWER_UP", "NO-CARRIER,UP"
SITE = {"corosync.conf": KNET_CONF, "sw1.cfg": switch("20,30", "20,30", "20,30")}
PROMPT = "root@n1:~# ip address\n"


def link(name, address="", flags=UP, master="", details=""):
    text = f"2: {name}: <BROADCAST,MULTICAST,{flags}> mtu 1500 qdisc noqueue "
    text += f"master {master} " * bool(master) + "state UP group default qlen 1000\n"
    text += "    link/ether 02:00:00:00:00:01 brd ff:ff:ff:ff:ff:ff\n"
    text += f"    {details}\n" * bool(details)
    return text + f"    inet {address}/24 scope global {name.partition('@')[0]}\n" * bool(address)


def tagged(vlan, flags=UP):
    return link("eno1", flags=flags) + link(f"eno1.{vlan}@eno1", "10.0.0.1", flags)

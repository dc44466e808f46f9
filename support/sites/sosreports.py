"""An invented sosreport of n3, in the formats of the networking, firewall and corosync plugins."""

from ipaddress import ip_interface

STATUS = """\
Quorum information
------------------
Quorum provider:  corosync_votequorum
Nodes:            1
Node ID:          3
Ring ID:          3.d
Quorate:          No

Votequorum information
----------------------
Expected votes:   3
Highest expected: 3
Total votes:      1
Quorum:           2 Activity blocked

Membership information
----------------------
    Nodeid      Votes Name
         3          1 n3.example.org (local)
"""
RULES = """\
# Warning: table ip filter is managed by iptables-nft, do not touch!
table ip filter { # handle 1
\tchain INPUT { # handle 1
\t\ttype filter hook input priority filter; policy accept;
\t\tiifname "eno2" meta l4proto udp counter packets 51 bytes 5518 drop # handle 2
\t}
}
"""
_LINK = """\
{index}: {name}: <{flags},UP,LOWER_UP> mtu {mtu} qdisc noqueue state UP group default qlen 1000
    link/{hardware} promiscuity 0  allmulti 0 minmtu 68 maxmtu 9000 {details}numtxqueues 1 numrxqueues 1
"""
_ETHERNET = "ether 52:54:00:00:00:03 brd ff:ff:ff:ff:ff:ff"


def corosync_conf(peers):
    """Return a configuration in which n3 has the address 10.0.0.13."""
    nodes = "".join(
        f"node {{\nname: n{number}.example.org\nnodeid: {number}\nring0_addr: {address}\n}}\n"
        for number, address in enumerate((*peers, "10.0.0.13"), start=1)
    )
    totem = "version: 2\ncluster_name: prod\ntransport: udpu\ntoken: 600\ntoken_coefficient: 0\n"
    return f"totem {{\n{totem}}}\nnodelist {{\n{nodes}}}\nquorum {{\nprovider: corosync_votequorum\n}}\n"


def write_sosreport(
    folder, *, prefix=24, mtu=1500, vlan=0, gateway="", peers=("10.0.0.1", "10.0.0.2"), rules=""
):
    """Write the extracted report, and return its folder."""
    own, device = ip_interface(f"10.0.0.13/{prefix}"), f"eno2.{vlan}" if vlan else "eno2"
    ethernet = {"flags": "BROADCAST,MULTICAST", "mtu": mtu, "hardware": _ETHERNET}
    links = _LINK.format(index=1, name="lo", flags="LOOPBACK", mtu=65536, hardware="loopback 0", details="")
    links += _LINK.format(index=2, name="eno2", details="", **ethernet)
    if vlan:
        details = f"\n    vlan protocol 802.1Q id {vlan} <REORDER_HDR> "
        links += _LINK.format(index=3, name=f"{device}@eno2", details=details, **ethernet)
    routes = [
        *([f"default via {gateway} dev {device}"] if gateway else []),
        f"{own.network} dev {device} proto kernel scope link src {own.ip}",
        f"local {own.ip} dev {device} table local proto kernel scope host src {own.ip}",
    ]
    files = {
        "etc/hostname": "n3\n",
        "etc/corosync/corosync.conf": corosync_conf(peers),
        "sos_commands/corosync/corosync-quorumtool_-s": STATUS,
        "sos_commands/firewall_tables/nft_-a_list_ruleset": rules,
        "sos_commands/networking/ip_-s_-d_link": links,
        "sos_commands/networking/ip_-d_address": f"{links}    inet {own} scope global {device}\n",
        "sos_commands/networking/ip_route_show_table_all": "\n".join(routes) + "\n",
    }
    report = folder / "sosreport-n3-2026-03-04-abcdefg"
    for name, text in files.items():
        (report / name).parent.mkdir(parents=True, exist_ok=True)
        (report / name).write_text(text, encoding="utf-8")
    return report

"""Variants of a generated site whose cluster uses multicast."""

from dataclasses import replace

from support.sites.generated_sites import Site

QUERIER = "ip igmp snooping vlan {vlan} querier address 10.0.0.{host}\nip igmp snooping vlan {vlan} querier"
ON_ASH = dict.fromkeys(("n1", "n2", "n3"), "ash")
WITHOUT_QUERIER = Site(
    nodes=ON_ASH, transport="udp", switch_lines={"ash": "ip igmp snooping vlan 20 mrouter interface Gi1/0/1"}
)


def with_querier(*switches, vlan=20):
    lines = dict(WITHOUT_QUERIER.switch_lines)
    for host, name in enumerate(switches, 200):
        lines[name] = f"{lines.get(name, '')}\n{QUERIER.format(vlan=vlan, host=host)}"
    return replace(WITHOUT_QUERIER, switch_lines=lines)


def with_rule(site, rule):
    text = f"*filter\n:INPUT ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n{rule}\nCOMMIT\n"
    return replace(site, files={f"{node}/etc/iptables/rules.v4": text for node in site.nodes})

"""Networks with filters, and the pairs of nodes that each filter separates. The model and labs share them."""

import textwrap
from dataclasses import dataclass


@dataclass(frozen=True, slots=True, kw_only=True)
class FilterCase:
    """A network, the pairs (``a>b``) that lose each kind of traffic, and phrases that the result contains."""

    network: str
    multicast: str = ""
    unicast: str = ""
    cause: tuple[str, ...] = ()
    assumption: str = ""
    stream: str = "group: 239.192.0.7"


def scenario_text(case):
    """Return a scenario whose expectations are exactly the case's outcome."""
    lines = []
    for cast in ("multicast", "unicast"):
        lost = getattr(case, cast).split()
        for sender, receiver in ((x, y) for x in "abc" for y in "abc" if x != y):
            result = "none" if f"{sender}>{receiver}" in lost else "all"
            pair = f"senders: {sender}, to: {receiver}"
            lines.append(f"  - {{deliver: data, by: {cast}, {pair}, from: 15s, result: {result}}}\n")
    return (
        "scenario: Filters\nsource: a test\nspeed: 20\nduration: 20s\nnetwork:\n  subnet: 10.7.0.0/24\n"
        + textwrap.indent(textwrap.dedent(case.network).strip("\n"), "  ")
        + f"\ntraffic:\n  data: {{mesh: [a, b, c], port: 5405, {case.stream}}}\nexpect:\n"
        + "".join(lines)
    )


def _one_switch(settings, ports="e1: {}, e2: {}, e3: {}", profile="class-b, querier: on"):
    return f"""
        switches:
          sw: {{profile: {profile}, ports: {{{ports}}}, {settings}}}
        nodes:
          a: {{on: "sw:e1", address: 10.7.0.1}}
          b: {{on: "sw:e2", address: 10.7.0.2}}
          c: {{on: "sw:e3", address: 10.7.0.3}}
    """


def _private(kind, *, third=41, trunk="all"):
    vlans = f"41: {{private: {{type: {kind}, primary: 40}}, lines: {{private: 'sw.cfg:5'}}}}"
    vlans += ", 42: {private: {type: community, primary: 40}}"
    return f"""
        switches:
          sw:
            profile: class-b
            vlans: {{40: {{querier: on}}, {vlans}}}
            ports: {{e1: {{vlan: 41}}, e2: {{vlan: 40, promiscuous: on}}, up: {{mode: trunk}}}}
          far:
            profile: class-b
            vlans: {{40: {{}}, {vlans}}}
            ports: {{e3: {{vlan: {third}}}, up: {{mode: trunk, vlans: {trunk}}}}}
        links: [["sw:up", "far:up"]]
        nodes: {{a: {{on: "sw:e1"}}, b: {{on: "sw:e2"}}, c: {{on: "far:e3"}}}}
    """


def _bridge(rules, more=""):
    """Return a host ``a`` with the guest ``b``, and the server ``c`` behind the bridge's port eno1."""
    return f"""
        switches: {{sw: {{profile: class-b, querier: on}}}}
        bridges:
          a-vmbr0:
            ports: {{eno1: {{}}}}
            lines: {{forward_firewall: "a.rules:1"}}
            forward_firewall: {{{rules}}}
            {more}
        links: [["a-vmbr0:eno1", sw]]
        nodes: {{a: {{on: a-vmbr0}}, b: {{on: a-vmbr0}}, c: {{on: sw}}}}
    """


def _tagged_uplink(filter_tagged):
    return f"""
        switches: {{sw: {{profile: class-b, vlans: {{20: {{querier: on}}}}}}}}
        bridges:
          br:
            vlans: [20]
            vlan_snooping: off
            forward_firewall: {{iptables: -P FORWARD DROP, filter_tagged: {filter_tagged}}}
        links: [[br, sw]]
        nodes: {{a: {{on: br, vlan: 20}}, b: {{on: br, vlan: 20}}, c: {{on: sw, vlan: 20}}}}
    """


_IN, _OUT = (
    f"e1: {{}}, e2: {{}}, e3: {{{key}: X, lines: {{{key}: 'sw.cfg:9'}}}}" for key in ("acl_in", "acl_out")
)
_NO_IGMP = "acls: {X: [{action: deny, protocol: igmp, line: 'sw.cfg:50'}, {action: permit}]}"
_NO_TOTEM = "acls: {X: [{action: deny, protocol: udp, destination_ports: 5405}, {action: permit}]}"
_ONLY_TOTEM = "-P FORWARD DROP, -A FORWARD -p udp --dport 5405:5406 -j ACCEPT"
_PROTECTED = "e1: {protected: on, lines: {protected: 'sw.cfg:3'}}, e2: {protected: on}, e3: {}"
_SHORT_TIMERS = "class-b, membership_interval: 10s, querier: {query_interval: 4s, max_response: 2s}"
_EVERY_PAIR = "a>b a>c b>a b>c c>a c>b"

CASES = {
    "acl-denies-reports": FilterCase(
        network=_one_switch(_NO_IGMP, _IN),
        multicast="a>c b>c",
        cause=("inbound ACL X", "sw.cfg:9", '"deny igmp any any" (sw.cfg:50)', "reports from c"),
        assumption="denies IGMP",
    ),
    "outbound-acl-spares-own-queries": FilterCase(
        network=_one_switch(
            _NO_IGMP,
            _OUT,
            _SHORT_TIMERS,
        ),
        assumption="denies IGMP",
    ),
    "acl-by-address": FilterCase(
        network=_one_switch(
            "acls: {X: [{action: permit, protocol: igmp}, {action: permit, destination: 224.0.0.0/4},"
            " {action: permit, source: 10.7.0.0/30, destination: 10.7.0.1}]}",
            _IN,
        ),
        unicast="c>b",
        cause=("inbound ACL X", "implicit deny"),
    ),
    "outbound-acl-by-port": FilterCase(
        network=_one_switch(_NO_TOTEM, _OUT),
        multicast="a>c b>c",
        cause=("outbound ACL X", '"deny udp any any port 5405" (written.scenario.yaml:'),
    ),
    "fragments-follow-the-first": FilterCase(
        network=_one_switch(
            "acls: {X: [{action: deny, protocol: udp, destination_ports: 0-5405},"
            " {action: permit, protocol: igmp}, {action: permit, protocol: udp, destination_ports: 5406}]}",
            _IN,
        ),
        multicast="c>a c>b",
        stream="group: 239.192.0.7, size: 4000",
    ),
    "acl-ignores-ipv6": FilterCase(
        network=_one_switch("acls: {X: [{action: deny}]}", _IN, "class-b, snooping: off"),
        stream="group: 'ff15::7'",
    ),
    "acl-on-a-real-bridge": FilterCase(
        network=_one_switch(_NO_TOTEM, _IN, "linux-bridge"), multicast="c>a c>b"
    ),
    "svi-acl-of-the-querier": FilterCase(
        network=_one_switch(f"unregistered: router-ports, vlans: {{1: {{acl_in: X}}}}, {_NO_IGMP}"),
        multicast=_EVERY_PAIR,
        cause=("inbound ACL X on the VLAN interface", "sw.cfg:50"),
        assumption="as the switch is the querier",
    ),
    "svi-acl-drops-own-queries": FilterCase(
        network=_one_switch(
            f"unregistered: router-ports, vlans: {{1: {{acl_out: X}}}}, {_NO_IGMP}",
            profile=_SHORT_TIMERS,
        ),
        multicast=_EVERY_PAIR,
        cause=("outbound ACL X on the VLAN interface", "the queries from sw"),
        assumption="own queries",
    ),
    "svi-acl-spares-bridged-data": FilterCase(
        network=_one_switch(f"vlans: {{1: {{acl_in: X, acl_out: X}}}}, {_NO_TOTEM}")
    ),
    "protected": FilterCase(
        network=_one_switch("", _PROTECTED),
        multicast="a>b b>a",
        unicast="a>b b>a",
        cause=("are both protected ports", "sw.cfg:3"),
    ),
    "protected-on-a-real-bridge": FilterCase(
        network=_one_switch("", _PROTECTED, "linux-bridge"),
        multicast="a>b b>a",
        unicast="a>b b>a",
        stream="group: 'ff15::7'",
    ),
    "private-over-a-trunk": FilterCase(
        network=_private("isolated"),
        multicast="a>c c>a",
        unicast="a>c c>a",
        cause=("private VLAN 41 (isolated)", "sw.cfg:5"),
    ),
    "one-community": FilterCase(network=_private("community")),
    "two-communities": FilterCase(
        network=_private("community", third=42), multicast="a>c c>a", unicast="a>c c>a"
    ),
    "trunk-lacks-the-community": FilterCase(
        network=_private("community", trunk="40"), multicast="a>c b>c c>a c>b", unicast="a>c c>a c>b"
    ),
    "storm-control-zero": FilterCase(
        network=_one_switch("storm_control: {e3: 0/s}"),
        multicast="a>c b>c c>a c>b",
        cause=("has a limit of 0",),
    ),
    "igmp-filter": FilterCase(
        network=_one_switch(
            "refused_groups: {239.192.0.0/16: e3}",
            "e1: {}, e2: {}, e3: {lines: {refused_groups: 'sw.cfg:4'}}",
        ),
        multicast="a>c b>c",
        cause=("group filter", "sw.cfg:4"),
    ),
    "docker": FilterCase(
        network=_bridge("iptables: -P FORWARD DROP"),
        multicast="b>c c>b",
        unicast="b>c c>b",
        cause=("br_netfilter", "-P FORWARD DROP", "a.rules:1"),
    ),
    "docker-with-physdev": FilterCase(
        network=_bridge("iptables: [-P FORWARD DROP, -A FORWARD -m physdev --physdev-is-bridged -j ACCEPT]")
    ),
    "forward-by-port-name": FilterCase(
        network=_bridge("iptables: -A FORWARD -p udp -m physdev --physdev-in eno+ -j DROP"),
        multicast="c>b",
        unicast="c>b",
        assumption="unnamed ports are assumed not to match",
    ),
    "forward-ipv6-multicast": FilterCase(
        network=_bridge("ip6tables: -A FORWARD -i vmbr0 -p udp -m pkttype --pkt-type multicast -j DROP"),
        multicast="b>c c>b",
        stream="group: 'ff02::1'",
    ),
    "forward-rule-not-understood": FilterCase(
        network=_bridge("iptables: -A FORWARD -m u32 --u32 0=1 -j DROP"), assumption="cannot be evaluated"
    ),
    "forward-rule-for-tcp-flags": FilterCase(
        network=_bridge("iptables: -A FORWARD -p tcp --syn -j TCPMSS --clamp-mss-to-pmtu")
    ),
    "forward-rule-with-negation": FilterCase(
        network=_bridge("iptables: '-A FORWARD ! -i docker0 -p udp -j DROP'"),
        multicast="b>c c>b",
        unicast="b>c c>b",
        cause=("-A FORWARD ! -i docker0 -p udp -j DROP",),
    ),
    "forward-port-rule-misses-later-fragments": FilterCase(
        network=_bridge(f"iptables: [{_ONLY_TOTEM}, -A FORWARD -p igmp -j ACCEPT]"),
        multicast="b>c c>b",
        unicast="b>c c>b",
        cause=("later fragments", "-P FORWARD DROP"),
        stream="group: 239.192.0.7, size: 4000",
    ),
    "forward-port-rule-misses-later-ipv6-fragments": FilterCase(
        network=_bridge(f"ip6tables: [{_ONLY_TOTEM}, -A FORWARD -p ipv6-icmp -j ACCEPT]"),
        multicast="b>c c>b",
        unicast="b>c c>b",
        stream="group: 'ff02::1', size: 4000",
    ),
    "forward-accepts-later-fragments": FilterCase(
        network=_bridge(f"iptables: [{_ONLY_TOTEM}, -A FORWARD -p igmp -j ACCEPT, -A FORWARD -f -j ACCEPT]"),
        stream="group: 239.192.0.7, size: 4000",
    ),
    "forward-reassembles-with-conntrack": FilterCase(
        network=_bridge(
            f"ip6tables: [{_ONLY_TOTEM}, -A FORWARD -p ipv6-icmp -j ACCEPT, "
            "-A INPUT -m state --state NEW -j DROP]"
        ),
        stream="group: 'ff02::1', size: 4000",
    ),
    "tagged-frames-bypass-forward": FilterCase(
        network=_tagged_uplink("off"), multicast="a>b b>a", unicast="a>b b>a"
    ),
    "tagged-frames-filtered": FilterCase(
        network=_tagged_uplink("on"), multicast=_EVERY_PAIR, unicast=_EVERY_PAIR
    ),
}


VRRP_SCENARIO = """
scenario: Filters treat the keepalived pattern as IP protocol 112
source: a test
speed: 10
duration: 10s
network:
  switches:
    sw:
      profile: class-d
      acls: {UDP: [{action: permit, protocol: udp}], VRRP: [{action: permit, protocol: vrrp}]}
      ports: {e1: {}, e2: {}, e3: {}, e5: {acl_out: VRRP}, e6: {acl_out: UDP}, e7: {}}
  nodes:
    master: {on: "sw:e1"}
    rule-vrrp:
      on: "sw:e2"
      firewall:
        iptables: [-P INPUT DROP, -A INPUT -p 112 -j ACCEPT]
        ip6tables: [-P INPUT DROP, -A INPUT -p 112 -j ACCEPT]
    rule-udp:
      on: "sw:e3"
      firewall:
        iptables: [-P INPUT DROP, -A INPUT -p udp -j ACCEPT]
        ip6tables: [-P INPUT DROP, -A INPUT -p udp -j ACCEPT]
    acl-vrrp: {on: "sw:e5"}
    acl-udp: {on: "sw:e6"}
    outsider: {on: "sw:e7"}
traffic:
  four: {pattern: keepalived, senders: master, receivers: all but outsider}
  six: {pattern: keepalived, senders: master, group: "ff02::12", receivers: [rule-vrrp, rule-udp]}
  large: {pattern: keepalived, senders: master, size: 2000, receivers: [rule-vrrp, rule-udp]}
  udp: {group: 224.0.0.18, port: 112, ttl: 255, senders: master}
expect:
  - {deliver: four, senders: master, to: [rule-vrrp, acl-vrrp], result: all}
  - {deliver: four, senders: master, to: [rule-udp, acl-udp], result: none}
  - {deliver: four, senders: master, to: outsider, result: all}
  - {deliver: six, to: rule-vrrp, result: all}
  - {deliver: six, to: rule-udp, result: none}
  - {deliver: six, to: outsider, result: all}
  - {deliver: large, to: rule-vrrp, result: all}
  - {deliver: large, to: rule-udp, result: none}
  - {deliver: udp, to: [rule-udp, acl-udp], result: all}
  - {deliver: udp, to: [rule-vrrp, acl-vrrp], result: none}
"""

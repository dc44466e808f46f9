"""Scenarios in which a device or a VXLAN forwards unicast, but may drop ARP or neighbour discovery."""

_SCENARIO = """\
scenario: Neighbour discovery crosses a filter
source: a test
duration: {end_s}s
speed: 25
network: {network}
traffic: {{data: {{mesh: [n1, n2], group: "{group}", ttl: 4, interval: 1s, start: {start_s}s}}, {other}}}
timeline: [{steps}]
expect: [{{deliver: data, by: unicast, senders: n1, to: n2, from: {from_s}s, result: all}}]
"""
_UNMANAGED = "profile: unmanaged"
_UDP, _ICMP, _DROP = "-A {0} -p udp -j ACCEPT", "-A {0} -p ipv6-icmp -j ACCEPT", "-P {0} DROP"
_ON_LINK = "-A {0} -p ipv6-icmp -m hl --hl-eq 255 -j ACCEPT"
_SNOOPING = "profile: class-c, mld: {snooping: on, floods_link_groups: off, membership_interval: 30s"
_FLAP = "{at: 40s, link_down: n2}, {at: 50s, link_up: n2}"
_NO_QUERIER = _SNOOPING + "}"
_QUERIER = _SNOOPING + ", querier: {query_interval: 12s, max_response: 10s}}"
_IPV4 = "239.1.1.1"
_NO_IGMP_QUERIER = "profile: class-c, membership_interval: 30s"
_LIMITED = _UNMANAGED + ", storm_control: 1/s"
_LOOSELY_LIMITED = _UNMANAGED + ", storm_control: 30/s"
_STORM = "storm: {group: 239.2.2.2, senders: [n1, n2], receivers: [n1, n2], rate: 20/s}"
_IN_STORM = {"other": _STORM, "start_s": 5.37, "from_s": 6}
_PINGS = "storm: {omping: [n1, n2], interval: 50ms}"
_RING = "storm: {corosync: [n1, n2], messages: 50/s}"
_RINGS = "r1: {corosync: [n1, n3], transport: udp}, r2: {corosync: [n2, n4], transport: udp, port: 5415}"
_DEAF_PEERS = ", ".join(
    f"{{at: 8s, impair: {{from: a, to: {node}, loss: 100%, only: multicast}}}}" for node in ("n3", "n4")
)
_ONE_WAY = "{at: 5s, partition: {from: host2, to: host1}}"


def _scenario(network, *, steps="", start_s=0, from_s=1, group="ff15::1", other=""):
    timing = {"start_s": start_s, "from_s": from_s, "end_s": from_s + 20}
    return _SCENARIO.format(network=network, steps=steps, group=group, other=other, **timing)


def _overlay(switch, host="", underlay="239.0.0.5", **timing):
    nodes = f"host1: {{on: a}}, host2: {{on: a, {host}}}, n1: {{on: br1}}, n2: {{on: br2}}"
    return _scenario(
        f"{{switches: {{a: {{{switch}}}}}, bridges: {{br: {{count: 2, snooping: off}}}}, nodes: {{{nodes}}}, "
        f'vxlans: {{lan: {{group: "{underlay}", endpoints: {{host1: br1, host2: br2}}}}}}}}',
        **{"group": _IPV4} | timing,
    )


def _switched(switch, receiver="", **timing):
    nodes = f"n1: {{on: a}}, n2: {{on: a, {receiver}}}"
    return _scenario(f"{{switches: {{a: {{{switch}}}}}, nodes: {{{nodes}}}}}", **timing)


def beside_rings(limit, *, are_stalled, tool="native"):
    """Return a scenario in which n1 and n2 each belong to a ring, and send two messages per second."""
    return _scenario(
        f"{{switches: {{a: {{{_UNMANAGED}, storm_control: {limit}/s}}}}, nodes: {{n: {{count: 4, on: a}}}}}}",
        other=_RINGS.replace("udp", f"udp, tool: {tool}"),
        steps=_DEAF_PEERS if are_stalled else "",
        start_s=10.37,
        from_s=11,
    ).replace("speed: 25\n", "")


def _rules(chain, rules):
    return [rule.format(chain) for rule in rules]


def _host_firewall(chain, *rules):
    return _switched(_UNMANAGED, f"firewall: {{ip6tables: {_rules(chain, rules)}}}")


def _bridge_firewall(*rules):
    firewall = f"forward_firewall: {{ip6tables: {_rules('FORWARD', rules)}}}"
    return _switched(f"profile: linux-bridge, snooping: off, {firewall}")


def _router_firewall(*rules):
    commands = [f"ip6tables {rule}" for rule in _rules("INPUT", rules)]
    return _scenario(
        f"{{switches: {{a: {{{_UNMANAGED}}}, b: {{{_UNMANAGED}}}}}, nodes: {{n1: {{on: a}}, n2: {{on: b}}}}, "
        f"routers: {{r1: {{nics: {{eth0: {{on: a}}, eth1: {{on: b}}}}, linux: {{commands: {commands}}}}}}}}}"
    )


BLOCKED = {
    "host firewall": (_host_firewall("OUTPUT", _UDP, _DROP), "firewall on n2 drops the neighbour advert"),
    "bridge firewall": (_bridge_firewall(_UDP, _DROP), "which drops the neighbour solicitations"),
    "router firewall": (_router_firewall(_DROP), "firewall on r1 drops the neighbour solicitations"),
    "expired groups": (_switched(_NO_QUERIER, start_s=70, from_s=71), "snooping on a does not forward"),
    "expired underlay group": (_overlay(_NO_IGMP_QUERIER, start_s=70, from_s=71), "do not reach host2"),
    "one-way underlay": (_overlay(_UNMANAGED, steps=_ONE_WAY, from_s=60), "do not reach host1"),
    "unresolved hypervisor": (
        _overlay(_UNMANAGED, "firewall: {ip6tables: [-A INPUT -p ipv6-icmp -j DROP]}", "ff15::5", from_s=60),
        "fails on host1",
    ),
    "storm control": (_switched(_LIMITED, **_IN_STORM), "storm control on a limits port"),
    "omping at a rate limit": (_switched(_LIMITED, **_IN_STORM | {"other": _PINGS}), "storm control on a"),
    "cluster at a rate limit": (_switched(_LIMITED, **_IN_STORM | {"other": _RING}), "storm control on a"),
    "storm control in the underlay": (_overlay(_LIMITED, **_IN_STORM), "storm control on a limits port"),
}
"""The scenarios in which Linux loses the unicast, each with a part of the cause."""
WORKING = {
    "host firewall with ICMPv6": _host_firewall("INPUT", _UDP, _ON_LINK, _DROP),
    "dropped probes": _host_firewall("INPUT", "-A {0} -s fe80::/10 -j DROP"),
    "bridge firewall with ICMPv6": _bridge_firewall(_UDP, _ICMP, _DROP),
    "router firewall with ICMPv6": _router_firewall(_ICMP, _DROP),
    "resolved before the expiry": _switched(_NO_QUERIER, from_s=71),
    "refreshed groups": _switched(_QUERIER, start_s=70, from_s=71),
    "solicitation from the peer": _switched(_QUERIER, steps=_FLAP, from_s=53),
    "IPv6 underlay": _overlay(_UNMANAGED, underlay="ff15::5", group="ff15::1"),
    "resolved before the underlay group expires": _overlay(_NO_IGMP_QUERIER, from_s=71),
    "ARP request from the peer": _overlay(_UNMANAGED + ", storm_control: {p1: 0/s}", from_s=71),
    "resolved before the storm": _switched(_LIMITED, other=_STORM.replace("rate", "start: 5s, rate")),
    "storm below the limit": _switched(_LOOSELY_LIMITED, **_IN_STORM),
    "omping below the limit": _switched(_LOOSELY_LIMITED, **_IN_STORM | {"other": _PINGS}),
    "ARP in a storm": _switched(_LIMITED, group=_IPV4, **_IN_STORM),
}
"""The scenarios in which Linux delivers the unicast."""

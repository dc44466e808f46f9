"""Scenarios in which a bridge that tracks connections reassembles the datagrams from a to b.

The bridge connects the access switch of a to the switch of b, with a link that can be a trunk.
"""

import dataclasses

from _mcast.analysis.verdicts.model import Status
from _mcast.net.protocols.fragments import udp_payload

_SCENARIO = """\
scenario: A bridge that tracks connections reassembles fragments
source: a test
duration: 4s
network:
  mtu: {case.mtu}
  switches:
    s1: {{profile: unmanaged}}
    s2: {{profile: class-d, snooping: off, vlans: [10], ports: {{up: {{{port}}}}}}}
  nodes:
    a: {{on: s1, mtu: {case.sender_mtu}}}
    b: {{on: s2, vlan: 10, mtu: {case.receiver_mtu}}}
    c: {{on: s2, vlan: 10, mtu: {bystander_mtu}}}
  {bridge}
traffic:
  feed: {{group: "{prefix}2", port: 7000, senders: {senders[0]}, receivers: {senders[1]}, size: {size}}}
  {blocked}
timeline: [{timeline}]
expect: [{{deliver: feed, result: all}}, {unreachable}]
"""
_BLOCKED = 'blocked: {{group: "{}1", port: 6000, senders: a, receivers: b, size: 60000, rate: 40/s}}'
_TRACKING = "-A INPUT -m conntrack --ctstate NEW -j ACCEPT"
_FORWARD = "-A FORWARD -p udp --dport 6000 -j DROP"
_PREROUTING = "-t raw -A PREROUTING -p udp --dport 6000 -j DROP"


@dataclasses.dataclass(frozen=True, kw_only=True)
class Case:
    """``cause`` is a part of the reason why a real bridge loses the feed, and is empty if it loses nothing.

    ``limit`` is a part of the reason why only a real bridge gives a verdict.
    """

    cause: str = ""
    limit: str = ""
    versions: tuple[int, ...] = (4, 6)
    rules: tuple[str, ...] = (_TRACKING,)
    packet_size: int = 4000
    mtu: int = 1500
    bridge_mtu: int = 0
    sender_mtu: int = 1500
    receiver_mtu: int = 1500
    bystander_mtu: int = 0
    egress_mtu: int = 0
    is_tagged: bool = False
    filters_tagged: bool = False
    is_reversed: bool = False
    fault: str = ""
    """The impairment of the link from a, which then also sends a fast stream that the firewall blocks."""


_JUMBO = {"mtu": 9000, "sender_mtu": 9000, "receiver_mtu": 9000}
_UNFRAGMENTED = "bridge-nf-filter-vlan-tagged is off"
_UNTRACKED = ("-A FORWARD -p tcp -j DROP",)
_SMALL_EGRESS = {"mtu": 9000, "sender_mtu": 9000, "egress_mtu": 1500, "packet_size": 20000, "versions": (4,)}
_JUMBO_RECEIVER = {"is_tagged": True, "mtu": 9000, "receiver_mtu": 9000}
_REORDERING = "delay: 5ms, reorder: 50%"
CASES = {
    "untagged": Case(),
    "to a trunk": Case(is_tagged=True, cause=_UNFRAGMENTED),
    "to a trunk within the margin": Case(is_tagged=True, packet_size=1504),
    "to a trunk beyond the margin": Case(is_tagged=True, packet_size=1505, cause=_UNFRAGMENTED),
    "to a trunk without tracking": Case(is_tagged=True, rules=_UNTRACKED),
    "to a filtered trunk": Case(is_tagged=True, filters_tagged=True, versions=(4,)),
    "from a trunk": Case(is_tagged=True, is_reversed=True),
    "to a jumbo trunk": Case(is_tagged=True, mtu=9000, cause=_UNFRAGMENTED),
    "to a jumbo receiver": Case(**_JUMBO_RECEIVER),
    "to a jumbo receiver among other hosts": Case(bystander_mtu=1500, limit="one packet", **_JUMBO_RECEIVER),
    "jumbo fragments": Case(packet_size=20000, **_JUMBO),
    "jumbo fragments at a small bridge": Case(packet_size=20000, bridge_mtu=1500, cause="of 1500", **_JUMBO),
    "jumbo packets at a small bridge": Case(packet_size=8000, bridge_mtu=1500, **_JUMBO),
    "small port of a jumbo bridge": Case(rules=_UNTRACKED, cause="of 1500", **_SMALL_EGRESS),
    "small port of a small bridge": Case(rules=_UNTRACKED, bridge_mtu=1500, limit="divides", **_SMALL_EGRESS),
    "reordered blocked flow": Case(rules=(_TRACKING, _FORWARD), fault=_REORDERING),
    "reordered flow that prerouting blocks": Case(rules=(_TRACKING, _PREROUTING), fault=_REORDERING),
}
RUNS = [(name, version) for name, case in CASES.items() for version in case.versions]
LOST_TAG = Case(is_tagged=True, filters_tagged=True)
"""Linux 6.1 loses the feed of this case over IPv6."""


def assert_like_real_bridge(outcome, case):
    """Check the outcome of the scenario that has a ``forward_firewall``."""
    verdict = outcome.verdicts[0]
    if case.limit:
        assert (verdict.status, case.limit in verdict.got) == (Status.INCONCLUSIVE, True)
    else:
        assert outcome.exit_code == bool(case.cause)
        assert case.cause in verdict.cause
        assert verdict.explanation is None or verdict.explanation.hops[-1].passes


def scenario(case, version, *, is_real=False):
    """Return a scenario whose bridge is a ``forward_firewall``, or else a host that uses br_netfilter."""
    tool, prefix = ("iptables", "239.1.1.") if version == 4 else ("ip6tables", "ff15::")
    port = "mode: trunk, vlans: [10]" if case.is_tagged else "mode: access, vlan: 10"
    return _SCENARIO.format(
        case=case,
        port=port,
        bridge=_linux_bridge(case, tool) if is_real else _planned_bridge(case, tool, port),
        size=udp_payload(case.packet_size, version),
        bystander_mtu=case.bystander_mtu or case.receiver_mtu,
        unreachable="{deliver: blocked, result: none}" if case.fault else "",
        prefix=prefix,
        senders="ba" if case.is_reversed else "ab",
        blocked=_BLOCKED.format(prefix) if case.fault else "",
        timeline=f"{{at: 0s, impair: {{from: a, to: s1, {case.fault}}}}}" if case.fault else "",
    )


def _planned_bridge(case, tool, port):
    firewall = f"{{{tool}: {list(case.rules)}, filter_tagged: {'on' if case.filters_tagged else 'off'}}}"
    egress_mtu = case.egress_mtu or case.mtu
    ports = f"{{e1: {{mode: access, vlan: 10, mtu: {case.mtu}}}, e2: {{{port}, mtu: {egress_mtu}}}}}"
    settings = f"snooping: off, vlans: [10], mtu: {case.bridge_mtu or case.mtu}, ports: {ports}"
    links = '[[s1, "br0:e1"], ["br0:e2", "s2:up"]]'
    return f"bridges: {{br0: {{{settings}, forward_firewall: {firewall}}}}}\n  links: {links}"


def _linux_bridge(case, tool):
    commands = [
        "ip link add name br0 type bridge mcast_snooping 0 vlan_filtering 1",
        *(f"ip link set {port} master br0 up" for port in ("e1", "e2")),
        "bridge vlan add dev e1 vid 10 pvid untagged",
        "bridge vlan add dev e2 vid 10" + ("" if case.is_tagged else " pvid untagged"),
        f"ip link set e2 mtu {case.egress_mtu or case.mtu}",
        f"ip link set br0 mtu {case.bridge_mtu or case.mtu} up",
        f"sysctl -w net.bridge.bridge-nf-call-{tool}=1",
        f"sysctl -w net.bridge.bridge-nf-filter-vlan-tagged={int(case.filters_tagged)}",
        *(f"{tool} {rule}" for rule in case.rules),
    ]
    nics = '{e1: {on: s1}, e2: {on: "s2:up"}}'
    return f"  host: {{nics: {nics}, linux: {{managed: off, commands: {commands}}}}}"

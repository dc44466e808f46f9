"""Clusters on kronosnet and broadcast in the model: idle links, explanations and timeline events."""

import random

import pytest

from _mcast.analysis.observations.model import ClusterLink, ClusterMtu
from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.model.change_notices import ChangeNotices
from _mcast.net.protocols.knet.link import Link
from _mcast.plan.knet_warnings import find_narrow_paths
from _mcast.reporting.timeline.builder import build_timeline
from support.scenarios.predicted import plan_of, records_of

WHOLE = "{cluster: ring, at: 30s, ring: whole}"
CUT = "{at: 12s, silence: {between: [n3, sw1]}}"
BOTH = ", links: [eth0, eth1]"


def scenario(*steps, ring="", n3="", expect=WHOLE, transport="knet", duration_s=31):
    nics = "nics: {{eth0: {{on: sw1, address: 10.77.0.{0}/24}}, eth1: {{on: sw2, address: 10.77.1.{0}/24}}}}"
    return f"""
        scenario: A cluster
        source: a test
        duration: {duration_s}s
        network:
          switches: {{sw: {{count: 2, profile: class-d}}}}
          nodes:
            n1: {{{nics.format(1)}}}
            n2: {{{nics.format(2)}}}
            n3: {{{nics.format(3)}{n3}}}
        traffic: {{ring: {{corosync: [n1, n2, n3], transport: {transport}{ring}}}}}
        timeline: [{", ".join(steps)}]
        expect: [{expect}]
    """


def verdict_of(tmp_path, text):
    plan = plan_of(tmp_path, text)
    return judge(plan, records_of(plan))[0]


def firewall(*rules):
    return f", firewall: {{iptables: {list(rules)}}}"


def random_steps(rng):
    at_s = 0.0
    for _ in range(4):
        ends = rng.choice(["[n{}, sw1]", "[n{}.eth1, sw2]"]).format(rng.randint(1, 3))
        link = f"between: {ends}"
        start, end = rng.choice(
            [
                (f"silence: {{{link}}}", f"restore: {{{link}}}"),
                (f"silence: {{{link}, larger_than: 1000}}", f"restore: {{{link}, larger_than: 1000}}"),
                (f"impair: {{{link}, delay: 600ms}}", f"repair: {ends}"),
            ]
        )
        for step in (start, end):
            at_s += rng.choice([0.7, 1.5, 4, 17]) + rng.random()
            yield f"{{at: {at_s:.3f}s, {step}}}"


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2])
def test_idle_links_do_not_change_link_or_mtu_events(tmp_path, monkeypatch, seed):
    ring = f"{BOTH}, messages: 1/m, cipher: none, hash: {'sha1' if seed % 2 else 'none'}"
    plan = plan_of(tmp_path, scenario(*random_steps(random.Random(seed)), ring=ring, duration_s=150))

    def events():
        found = (record for record in records_of(plan) if isinstance(record, ClusterLink | ClusterMtu))
        return sorted(map(repr, found))

    with_idling = events()
    monkeypatch.setattr(ChangeNotices, "watch", lambda *_: None)
    assert with_idling == events()


def test_healthy_and_dead_links_send_no_pings(tmp_path, monkeypatch):
    ticks = []
    record_ping = Link.record_ping
    monkeypatch.setattr(Link, "record_ping", lambda link, tick: ticks.append(tick) or record_ping(link, tick))
    records_of(plan_of(tmp_path, scenario(CUT, ring=BOTH, duration_s=60)))
    assert max(ticks) < 20 * 5


@pytest.mark.parametrize(
    ("text", "phrases"),
    [
        (scenario(CUT), ["sw1:p3", "drops all frames"]),
        (
            scenario(CUT, "{at: 12s, silence: {from: sw2, to: n3.eth1}}", ring=BOTH),
            ["sw1:p3", "sw2:p3", "link 1"],
        ),
        (
            scenario(CUT, ring=BOTH, n3=firewall("-A INPUT -p udp --dport 5406 -j DROP")),
            ["sw1:p3", "link 1", "UDP port 5406 in its firewall"],
        ),
        (scenario(ring=", except: {n3: {cipher: aes128}}"), ["aes128", "aes256", "link 0 has not come up"]),
        (scenario("{at: 12s, impair: {between: [n3, sw1], delay: 1s}}"), ["delay", "ping timeout"]),
        (
            scenario("{at: 12s, crash: n3}", expect="{cluster: ring, at: 30s, since: 10s, new_rings: 0}"),
            ["n3"],
        ),
        (
            scenario(
                transport="udp", ring=", broadcast: on", n3=firewall("-A INPUT -d 255.255.255.255 -j DROP")
            ),
            ["n3", "firewall", "255.255.255.255"],
        ),
        (
            scenario(
                "{at: 12s, silence: {between: [n3, sw1], larger_than: 1200}}",
                ring=", size: 4000",
                expect="{reports: ring, by: unicast, loss: {at_most: 5%}}",
            ),
            ["larger than 1200 bytes", "MTU black hole", "link 0"],
        ),
        (
            scenario(
                CUT,
                "{at: 15s, restore: {between: [n3, sw1]}}",
                expect="{cluster: ring, at: 30s, since: 10s, new_rings: 0}",
            ),
            ["sw1:p3", "drops all frames"],
        ),
        (
            scenario(
                CUT, "{at: 15s, silence: {between: [n3.eth1, sw2]}}", transport="udp", ring=", links: [eth1]"
            ),
            ["sw2:p3"],
        ),
    ],
    ids=[
        "cut",
        "both-cut",
        "port",
        "cipher",
        "delay",
        "crash",
        "broadcast",
        "black-hole",
        "outage",
        "udp-on-eth1",
    ],
)
def test_the_cause_names_the_fault(tmp_path, text, phrases):
    verdict = verdict_of(tmp_path, text)
    assert verdict.status is Status.FAILED
    assert [phrase for phrase in phrases if phrase not in verdict.cause] == [], verdict.cause


def test_a_stateful_firewall_accepts_kronosnet_because_both_ends_send(tmp_path):
    rules = firewall("-A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT", "-A INPUT -p udp -j DROP")
    assert verdict_of(tmp_path, scenario(n3=rules)).status is Status.PASSED
    assert "firewall" not in verdict_of(tmp_path, scenario(CUT, n3=rules)).cause


@pytest.mark.parametrize(
    ("steps", "status"), [((), Status.PASSED), ((CUT.replace("12s", "1s"),), Status.FAILED)]
)
def test_only_the_normal_start_is_not_counted_as_loss(tmp_path, steps, status):
    steps += ("{at: 12s, restore: {between: [n3, sw1]}}",) if steps else ()
    text = scenario(*steps, expect="{reports: ring, by: unicast, loss: {at_most: 4%}}")
    assert verdict_of(tmp_path, text).status is status


def test_broadcast_needs_no_multicast(tmp_path):
    rules = firewall("-A INPUT -d 224.0.0.0/4 -j DROP")
    expect = "{reports: ring, by: broadcast, loss: {at_most: 4%}}"
    text = scenario(transport="udp", ring=", broadcast: on", n3=rules, expect=expect)
    assert verdict_of(tmp_path, text).status is Status.PASSED


def test_small_path_mtu_gives_a_warning(tmp_path):
    plan = plan_of(
        tmp_path,
        scenario().replace(
            "on: sw1, address: 10.77.0.3/24", "on: sw1, port_mtu: 1400, address: 10.77.0.3/24"
        ),
    )
    ((_, message),) = find_narrow_paths(plan)
    assert "link 0" in message
    assert "to n3" in message


def test_the_timeline_shows_link_changes(tmp_path):
    plan = plan_of(tmp_path, scenario(CUT, ring=BOTH))
    texts = [event.text for event in build_timeline(plan, records_of(plan), ()).events]
    assert "marked kronosnet link 0 to n1 n2 as down" in texts
    assert "set the kronosnet data MTU to 1397 bytes" in texts


def test_link_stays_down_if_a_firewall_passes_only_large_packets(tmp_path):
    rule = firewall("-A OUTPUT -p udp --dport 5406 -m length --length 0:999 -j DROP")
    text = scenario(ring=BOTH, n3=rule, expect="{cluster: ring, at: 10s, links: up}")
    plan = plan_of(tmp_path, text)
    records = records_of(plan)
    links = [record for record in records if isinstance(record, ClusterLink) and record.host == "n3"]
    assert {record.link for record in links} == {0}
    assert judge(plan, records)[0].status is Status.FAILED

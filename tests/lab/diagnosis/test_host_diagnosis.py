"""Explanations from the kernel state of hosts with commands or programs."""

import pytest

from _mcast import caches
from _mcast.analysis.explanation import HopKind
from _mcast.analysis.explanation.text import format_hops
from _mcast.analysis.observations.host_checks import HostChecked
from _mcast.analysis.observations.record import read
from _mcast.analysis.verdicts.model import Status
from _mcast.plan.build import build_all
from _mcast.review.stored_runs import evaluate_folder
from multicast_harness import explain, run_scenario

pytestmark = pytest.mark.lab

HOSTS = """\
scenario: A sender and a receiver with commands
source: a test
duration: 10s
speed: 10
network:
  switches: {lan: {profile: class-d}}
  nodes:
    feed: {on: lan, address: 10.0.5.10/24, linux: {commands: [FEED]}}
    tv: {on: lan, address: 10.0.5.11/24, linux: {commands: [TV]}}
traffic:
  video: {group: 239.1.2.3, senders: feed, receivers: tv}
expect: [{deliver: video, result: all}]
"""
ROUTED = """\
scenario: A container host routes a feed to its bridge
source: a test
duration: 90s
network:
  switches: {lan: {profile: class-d}, spare: {profile: class-d}}
  bridges: {docker0: {}}
  nodes:
    feed: {on: lan, address: 10.0.5.10/24}
    container: {on: docker0, address: 172.17.0.2/16}
  routers:
    host:
      nics:
        eth0: {on: lan, address: 10.0.5.1/24, querier: off}
        dock: {on: docker0, address: 172.17.0.1/16, querier: off}
        eth2: {on: spare, address: 10.0.6.1/24, querier: off}
      linux: {commands: [COMMANDS]}
traffic:
  video: {group: 239.1.2.3, senders: feed, receivers: container, ttl: 8}
programs:
  pimd: {on: host, run: ["DAEMON", -f, -c, pimd.conf]}
variants:
  lost: {expect: [{deliver: video, result: none}]}
  delivered: {expect: [{deliver: video, from: 70s, result: all}]}
"""
PIMD = "bsr-candidate priority 5\nrp-candidate time 30 priority 20\nspt-threshold packets 0 interval 100\n"
HARMLESS = "iptables -A INPUT -p udp --dport 9 -j DROP"
DROP = "iptables -A INPUT -d 239.1.2.3 -j DROP"
OTHER_ROUTE = (
    "sysctl -w net.ipv4.conf.all.rp_filter=1, ip link add d0 type veth peer name d1, ip link set d0 up, "
    "ip link set d1 up, ip route replace 10.0.5.10/32 dev d0"
)


def run_hosts(folder, *, feed=HARMLESS, tv=HARMLESS, timeline=""):
    file = folder / "hosts.scenario.yaml"
    file.write_text(HOSTS.replace("FEED", feed).replace("TV", tv) + timeline, encoding="utf-8")
    return run_scenario(file, backend="netns", folder=folder)


def faults(outcome):
    checks = (record for record in read(outcome.folder) if isinstance(record, HostChecked))
    return {check.host: check.fault for check in checks if check.is_certain}


@pytest.fixture
def run_router(tmp_path, kernel):
    daemon = caches.folder("pimd") / "usr/sbin/pimd"
    if not daemon.exists():
        pytest.skip("pimd has not been unpacked; fix: run .ci/unpack pimd")

    def run(variant, commands, configuration=""):
        (tmp_path / "pimd.conf").write_text(configuration + PIMD, encoding="utf-8")
        file = tmp_path / "routed.scenario.yaml"
        file.write_text(ROUTED.replace("COMMANDS", commands).replace("DAEMON", str(daemon)), encoding="utf-8")
        return run_scenario(f"{file}::{variant}", backend="virtual", folder=tmp_path, allow_programs=True)

    return run


@pytest.mark.parametrize(
    ("host", "commands", "fault"),
    [
        ("tv", DROP, "firewall"),
        ("feed", "iptables -P OUTPUT DROP", "firewall"),
        ("tv", OTHER_ROUTE, "rp-filter"),
    ],
)
def test_trace_stops_at_the_faulty_host(tmp_path, host, commands, fault):
    outcome = run_hosts(tmp_path, **{host: commands})

    assert faults(outcome) == {host: fault}
    assert explain(outcome, "feed", "tv", at=5).stopped_at.device == host


def test_state_is_saved_without_secrets_and_not_diagnosed_if_nothing_is_lost(tmp_path):
    outcome = run_hosts(tmp_path, tv=f"{HARMLESS} -m comment --comment password=hunter2")

    state = (outcome.folder / "tv.state.txt").read_text(encoding="utf-8")
    assert "--dport 9" in state
    assert "hunter2" not in state
    assert not any(isinstance(record, HostChecked) for record in read(outcome.folder))


def test_rule_that_the_datagrams_never_reach_is_not_the_cause(tmp_path):
    outcome = run_hosts(tmp_path, feed="tc qdisc add dev eth0 root pfifo limit 0", tv=DROP)

    found = explain(outcome, "feed", "tv", at=5)
    assert found.delivered is False
    assert found.stopped_at is None
    assert [hop.sign for hop in format_hops(found)] == ["?", "ok", "?"]


def test_final_state_does_not_explain_a_loss_before_the_host_changed(tmp_path):
    timeline = f"timeline: [{{at: 5s, linux: {{node: tv, commands: [iptables -F, {DROP}]}}}}]\n"
    outcome = run_hosts(tmp_path, tv="iptables -A INPUT -p udp -j DROP", timeline=timeline)

    assert explain(outcome, "feed", "tv", at=2).stopped_at is None
    assert explain(outcome, "feed", "tv", at=9).stopped_at.device == "tv"


def test_forward_policy_explains_a_stored_run_that_passed(run_router):
    outcome = run_router("lost", "iptables -P FORWARD DROP")
    assert outcome.status is Status.PASSED

    _, delivered = build_all(outcome.plan.file)
    verdicts = evaluate_folder(delivered, outcome.folder).outcome.verdicts
    (verdict,) = (verdict for verdict in verdicts if verdict.status is Status.FAILED)

    assert verdict.explanation.stopped_at.kind is HopKind.ROUTER
    assert "FORWARD DROP" in verdict.cause


@pytest.mark.parametrize(
    ("commands", "configuration", "fault"),
    [
        (HARMLESS, "phyint dock ttl-threshold 16\n", "ttl"),
        ("iptables -t raw -A PREROUTING -d 239.1.2.3 -p udp -j DROP", "", "firewall"),
        ("iptables -A INPUT -i dock -p igmp -j DROP, iptables -P FORWARD DROP", "", "route"),
    ],
)
def test_trace_stops_at_the_faulty_router(run_router, commands, configuration, fault):
    outcome = run_router("delivered", commands, configuration)

    assert faults(outcome) == {"host": fault}
    assert outcome.verdicts[0].explanation.stopped_at.device == "host"


def test_healthy_router_has_no_finding(run_router):
    outcome = run_router("delivered", "iptables -A FORWARD -i dock -j DROP")

    assert outcome.status is Status.PASSED
    assert faults(outcome) == {}

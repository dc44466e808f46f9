"""Scenarios through a Linux bridge that is configured outside the lab, behind veth pairs."""

import json
import subprocess

import pytest

from _mcast import cli
from _mcast.analysis.verdicts.model import Status
from _mcast.engine.netns.external import cabling_check, ports
from _mcast.engine.netns.external.cabling_check import CablingError
from _mcast.engine.netns.linux.namespaces import inside
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.engine.runner.events import PhaseEntered
from _mcast.errors import ExitCode, HostError
from _mcast.reporting.text import outcomes
from _mcast.review.stored_runs import load
from multicast_harness import run_scenario, scenario_from_data
from support.fakes.staging_switch import bench

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]

MAPPING = "sw1:n1=e1,n2=e2,r1=e3"
SNOOPING = "mcast_snooping 1 mcast_membership_interval 250 mcast_querier_interval 6000"
QUERIER = {"version": 2, "query_interval": "1s", "max_response": "0.5s"}


def scenario(tmp_path, expect, timeline=(), rate="10/s", **network):
    nodes = {"n": {"count": 2, "on": "sw1"}}
    routers = {"r1": {"on": "sw1", "querier": QUERIER}}
    data = {
        "speed": 10,
        "network": {"switches": {"sw1": {"real": True}}, "nodes": nodes, "routers": routers, **network},
        "traffic": {"data": {"group": "239.1.1.1", "senders": "n1", "receivers": "n2", "rate": rate}},
        "timeline": timeline,
        "expect": expect,
    }
    return scenario_from_data(data, path=tmp_path / "staging.scenario.yaml")


def run(variant, **options):
    folder = variant.file.parent / "runs"
    return run_scenario(variant, real_switch=MAPPING, listen_s=1, folder=folder, **options)


def test_real_bridge_stops_forwarding_after_the_querier_stops(tmp_path):
    expect = [
        {"deliver": "data", "until": "1s", "result": "all"},
        {"deliver": "data", "from": "5s", "until": "6s", "result": "all"},
    ]
    variant = scenario(tmp_path, expect, [{"at": "1s", "stop_querier": "r1"}])
    with bench(bridge=SNOOPING):
        outcome = run(variant)
    assert [verdict.status for verdict in outcome.verdicts] == [Status.PASSED, Status.FAILED]
    assert outcome.verdicts[1].cause.startswith(
        "sw1 is a real switch, whose settings and tables are unknown."
    )
    stored = load(outcome.folder).outcome
    assert stored.plan == outcome.plan
    assert "--real-switch sw1:p1=e1,p2=e2,p3=e3 --seed 1 --speed 1" in outcomes.text(stored, colour=False)


def test_carrier_loss_during_the_run_is_an_error(tmp_path):
    def flap(event):
        if isinstance(event, PhaseEntered) and event.phase == "settle":
            made.on_switch("link set s2 down", "link set s2 up")

    variant = scenario(tmp_path, [{"deliver": "data", "result": "none"}])
    with bench() as made, pytest.raises(CablingError, match="e2 lost its carrier"):
        run(variant, listen=flap)


def test_frames_above_the_rate_limit_make_the_result_inconclusive(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(ports, "MAX_FRAMES_PER_S", 20)
    variant = scenario(tmp_path, [{"deliver": "data", "until": "1s", "result": "all"}], rate="200/s")
    options = ["--real-switch", MAPPING, "--listen-first", "1", "--json", "--folder", str(tmp_path)]
    with bench():
        assert cli.execute(["run", str(variant.file), *options]) == ExitCode.FAILED
    result = json.loads(capsys.readouterr().out)
    assert result["status"] == "inconclusive"
    assert "frames on e1 exceeded the limit" in result["impairments"]


def test_interface_with_a_smaller_mtu_than_its_node_is_rejected(tmp_path):
    variant = scenario(tmp_path, [{"deliver": "data", "result": "all"}], mtu=9000)
    with bench(), pytest.raises(HostError, match="ip link set e1 mtu 9000"):
        run(variant)


def test_port_that_rejects_the_address_of_a_node_is_a_cabling_error(tmp_path, monkeypatch):
    monkeypatch.setattr(cabling_check, "_RETRY_S", 0.5)
    variant = scenario(tmp_path, [{"deliver": "data", "result": "none"}])
    rules = (
        "add table netdev t; add chain netdev t c { type filter hook ingress device s1 priority 0; }; "
        "add rule netdev t c ether saddr 02:00:00:00:01:6b drop"
    )
    with bench() as made:
        with inside(made.switch):
            subprocess.run(["nft", rules], check=True)
        with pytest.raises(CablingError, match="02:00:00:00:01:6b on e1"):
            run(variant)

"""An explanation names the routing daemon or the node's bridge that dropped a datagram, not the receiver."""

import json
import shutil
import sys

import pytest

from multicast_harness import explain, run_scenario
from support.scenarios import feed

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel")]

NEEDS_SMCROUTE = pytest.mark.skipif(
    not shutil.which("smcrouted", path="/usr/sbin"),
    reason="smcroute is not installed; fix: sudo .ci/install smcroute",
)
SWITCHES = {"a": {"profile": "unmanaged"}, "b": {"profile": "unmanaged"}}
ROUTED = {
    "switches": SWITCHES,
    "routers": {
        "r1": {
            "nics": {
                "eth0": {"on": "a", "address": "10.0.0.1/24", "querier": "off"},
                "eth1": {"on": "b", "address": "10.0.1.1/24", "querier": "off"},
            }
        }
    },
    "nodes": {"tx": {"on": "a", "address": "10.0.0.10/24"}, "rx": {"on": "b", "address": "10.0.1.10/24"}},
}
DAEMON = {"on": "r1", "run": ["smcrouted", "-n", "-N"], "files": {"/etc/smcroute.conf": "smcroute.conf"}}
BRIDGE = [
    "ip link add br0 up type bridge",
    "ip link set eth0 master br0",
    "ip link set eth1 master br0",
    "bridge link set dev eth1 mcast_flood off",
]


def run(folder, **scenario):
    configuration = "phyint eth0 enable\nphyint eth1 enable\nmroute from eth0 group 239.9.9.9 to eth1\n"
    (folder / "smcroute.conf").write_text(configuration)
    file = folder / "drop.scenario.yaml"
    file.write_text(json.dumps({"scenario": "A dropped stream", "duration": "10s", **scenario}))
    return run_scenario(file, backend="virtual", folder=folder, allow_programs=True)


def explain_stream(folder, receivers, **scenario):
    traffic = {"video": {"group": "239.1.2.3", "senders": "tx", "receivers": receivers, "ttl": 3}}
    found = explain(run(folder, traffic=traffic, **scenario), "tx", "rx", at=5)
    assert found.delivered is False
    return found


def bridged(**switches):
    node = {"nics": {"eth0": {"on": "a"}, "eth1": {"on": "b"}}, "linux": {"commands": BRIDGE}}
    return {"switches": SWITCHES | switches, "nodes": {"tx": {"on": "a"}, "rx": {"on": "b"}, "br": node}}


@NEEDS_SMCROUTE
@pytest.mark.parametrize("receivers", ["rx", "none"])
def test_routing_daemon_without_a_route_is_named_whether_or_not_the_receiver_joins(tmp_path, receivers):
    found = explain_stream(tmp_path, receivers, network=ROUTED, programs={"router": DAEMON})
    assert [hop.device for hop in found.hops if hop.passes is False] == ["r1"]
    assert "never joins" not in found.summary


@NEEDS_SMCROUTE
def test_routing_daemon_without_a_route_is_named_for_the_flow_of_a_program(tmp_path):
    shutil.copy(feed.__file__, tmp_path)
    command = [sys.executable, "-IS", "feed.py"]
    programs = {
        "router": DAEMON,
        "pub": {"on": "tx", "run": [*command, "send", "--ttl", "3"]},
        "sub": {"on": "rx", "run": [*command, "bind", "join", "read"]},
    }
    expect = [{"prints": "sub", "line": "got", "until": "8s"}]
    outcome = run(tmp_path, network=ROUTED, programs=programs, expect=expect)
    found = explain(outcome, "tx", "rx", at=5, group="239.1.2.3")
    assert found.stopped_at.device == "r1"
    assert "to no interface" in found.summary


@pytest.mark.parametrize("receivers", ["rx", "none"])
def test_bridge_of_a_node_is_named_whether_or_not_the_receiver_joins(tmp_path, receivers):
    found = explain_stream(tmp_path, receivers, network=bridged())
    assert [hop.device for hop in found.hops if hop.passes is False] == ["br"]


@pytest.mark.parametrize("switch", ["a", "b"])
def test_bridge_of_a_node_is_not_blamed_if_a_switch_beside_it_prunes_the_group(tmp_path, switch):
    found = explain_stream(tmp_path, "none", network=bridged(**{switch: {"profile": "juniper-ex"}}))
    assert found.stopped_at is None
    assert "may require a join" in found.summary

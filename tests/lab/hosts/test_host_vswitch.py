"""Hosts whose Open vSwitch is built from /etc/network/interfaces, on the real daemon."""

import json
from itertools import pairwise

import pytest

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.record import read
from _mcast.engine.netns.switches import vswitchd
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all
from _mcast.review.runs import Runs
from _mcast_site.rollouts.rehearsal.host_links import host_table
from _mcast_site.rollouts.rehearsal.links import LinkTable, reconcile
from support.sites.rehearsed_hosts import ovs_host, parse_host, stanza

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(
        vswitchd.missing() is not None,
        reason="Open vSwitch is not installed; fix: apt-get install openvswitch-switch",
    ),
]
LINUX = (
    stanza("bond0", "bond-slaves eno1 eno2", "bond-mode 802.3ad")
    + stanza("vmbr0", "bridge-ports bond0", "bridge-vlan-aware yes", "bridge-vids 50")
    + stanza("vmbr0.50", address="10.0.50.2/24")
)
STATES = [
    # The configuration of n2, and whether n1 reaches it.
    (ovs_host(2), True),
    (ovs_host(2, tag=51), False),
    (ovs_host(2, bond="lacp=passive bond_mode=balance-slb"), True),
    (ovs_host(2, bond="bond_mode=balance-tcp"), False),
    (LINUX, True),
    (ovs_host(2), True),
]
STEP_S = 10


def commands(old: str, new: str) -> list[str]:
    before = host_table(parse_host(old), {50}) if old else LinkTable()
    return list(map(str, reconcile(before, host_table(parse_host(new), {50}))))


def node(peer: str, text: str) -> dict:
    nics = {card: {"on": f"{peer}.{card}"} for card in ("eno1", "eno2")}
    return {"nics": nics, "linux": {"managed": False, "commands": commands("", text)}}


def change(at_s: int, old: str, new: str) -> dict:
    return {"at": f"{at_s}s", "linux": {"node": "n2", "commands": commands(old, new)}}


def probe(folder, backend: str, timeline: list[dict], times_s: list[int]) -> list[bool]:
    """Return whether two directly cabled hosts can exchange large TCP segments at each time."""
    traffic = {"connections": {"n1": "10.0.50.1", "n2": "10.0.50.2"}, "protocol": "tcp", "port": 22}
    scenario = {
        "scenario": "Open vSwitch on hosts",
        "source": "a test",
        "speed": 1,
        "duration": f"{times_s[-1] + 1}s",
        "network": {"nodes": {"n1": node("n2", ovs_host(1)), "n2": node("n1", ovs_host(2))}},
        "traffic": {"ssh": traffic | {"size": 9000, "at": [f"{at_s}s" for at_s in times_s]}},
        "timeline": timeline,
        "expect": [{"connects": "ssh", "at": f"{times_s[0]}s"}],
    }
    file = folder / "hosts.scenario.yaml"
    file.write_text(json.dumps(scenario, indent=1))
    (plan,) = build_all(file)
    with Runs(jobs=1) as runs:
        runs.submit("run", RunRequest(plan=plan, backend=backend, parent=folder))
        outcome = runs.wait("run")
    assert not outcome.fault
    failed = History(read(outcome.folder), plan).connections.failed
    return [failed("ssh", at_s) == frozenset() for at_s in times_s]


@pytest.mark.usefixtures("kernel")
def test_daemon_follows_changes_and_starts_again_after_a_reset(tmp_path):
    changes = enumerate(pairwise(text for text, _ in STATES), 1)
    timeline = [change(number * STEP_S, old, new) for number, (old, new) in changes]
    crash_s = len(STATES) * STEP_S
    timeline += [{"at": f"{crash_s}s", "crash": "n2"}, {"at": f"{crash_s + STEP_S}s", "boot": "n2"}]
    expected = [*(is_reachable for _, is_reachable in STATES), False, True]
    times_s = [number * STEP_S + 4 for number in range(len(expected))]

    assert probe(tmp_path, "virtual", timeline, times_s) == expected


def test_userspace_datapath_separates_vlans(tmp_path):
    timeline = [change(4, ovs_host(2), ovs_host(2, tag=51))]
    assert probe(tmp_path, "netns", timeline, [1, 5]) == [True, False]

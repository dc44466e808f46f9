"""A lab starts its scenario only after the kernel and the switch daemons have finished their pending work."""

import os
import signal
import subprocess
import threading
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import HostDisturbance, TableUpdate
from _mcast.engine.common.base import Options
from _mcast.engine.netns.lab import Lab
from _mcast.engine.netns.links.fabric import Fabric
from _mcast.engine.netns.linux.address_setup import wait_for_ipv6_addresses
from _mcast.engine.netns.linux.namespaces import inside
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.engine.netns.switches import vswitchd
from _mcast.errors import LabError
from _mcast.plan.build import build_all
from tests.lab.specs import FLOODING, host_of_both

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]

TWO_QUERIERS = Path(__file__).parents[2] / "parity/regressions/routers-of-both-families.scenario.yaml"
ONLY_MLD_QUERIER = Path(__file__).parents[3] / "scenarios/querier-missing/only-mld-querier.scenario.yaml"
SOLICITED_NODE_GROUP = "ff0200000000000000000001ff000001"


def test_a_host_has_joined_its_solicited_node_group_after_the_wait():
    with Fabric(switches=[FLOODING], hosts=[host_of_both(1)]) as fabric:
        for _ in range(20):
            fabric.renew_addresses("n1")
            wait_for_ipv6_addresses({"n1": fabric.host_fd("n1")})
            with inside(fabric.host_fd("n1")):
                assert SOLICITED_NODE_GROUP in Path("/proc/thread-self/net/igmp6").read_text("ascii")


def test_the_timeout_names_the_host_whose_address_is_not_usable():
    with Fabric(switches=[FLOODING], hosts=[host_of_both(1), host_of_both(2)]) as fabric:
        namespaces = {name: fabric.host_fd(name) for name in ("n1", "n2")}
        wait_for_ipv6_addresses(namespaces)
        with inside(namespaces["n2"]):
            subprocess.run(["ip", "-6", "route", "del", "local", "fd00::2", "table", "local"], check=True)
        with pytest.raises(LabError, match="IPv6 addresses of n2"):
            wait_for_ipv6_addresses(namespaces, limit_s=0.01)


@pytest.mark.skipif(
    vswitchd.missing() is not None, reason="Open vSwitch is not installed: apt-get install openvswitch-switch"
)
def test_nodes_join_after_a_slow_open_vswitch_has_forwarded_the_first_queries(tmp_path, monkeypatch):
    (plan,) = build_all(TWO_QUERIERS)
    records = []
    with Lab(plan, Options(folder=tmp_path), records.append) as lab:
        lab.build()
        devices = lab._devices
        switch = devices.switch("sw1")
        start = switch.start
        resume = threading.Timer(0.05, lambda: signal_daemons(signal.SIGCONT))

        def signal_daemons(number):
            for process in devices.programs():
                os.kill(process, number)

        def start_and_stall():
            start()
            signal_daemons(signal.SIGSTOP)
            resume.start()

        monkeypatch.setattr(switch, "start", start_and_stall)
        lab.settle()
        resume.join()
    # The first query makes p4 a router port, on which this switch then learns no members.
    tables = [record for record in records if isinstance(record, TableUpdate)]
    learned = {entry.table for entry in tables if (entry.switch, entry.port) == ("sw2", "p4")}
    assert learned == {"router-port", "querier"}


def test_a_slow_first_report_is_recorded_as_a_delay(tmp_path, monkeypatch):
    # The wait for one host ages the memberships of all others, which then expire early in the scenario.
    (plan,) = (plan for plan in build_all(ONLY_MLD_QUERIER) if plan.variant == "as-found")
    records = []
    with Lab(plan, Options(folder=tmp_path), records.append) as lab:
        lab.build()
        join = lab._traffic.join

        def join_n2_later(node, stream):
            if node == "n2":
                lab._loop.call_at(lab._loop.now() + 0.08, lambda: join(node, stream))
            else:
                join(node, stream)

        monkeypatch.setattr(lab._traffic, "join", join_n2_later)
        lab.settle()
    assert any(isinstance(record, HostDisturbance) and record.what == "late" for record in records)

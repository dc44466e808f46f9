"""Nodes boot Debian's systemd, which configures their network and starts their corosync."""

import os
import re
import subprocess
import sys
import time
from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.engine.runner import backends
from _mcast.errors import HostError, LabError
from _mcast.plan.build import build_all
from multicast_harness import open_lab, run_scenario
from support.scenarios.booted_sites import NO_COROSYNC, bridge, corosync_conf, write_site
from tests.lab.node_files import read_text

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.release, pytest.mark.xdist_group("booted")]
QUERIER = "/sys/class/net/vmbr0/bridge/multicast_querier"
STREAM = """\
traffic:
  feed: {group: 239.1.1.1, senders: peer, receivers: n1, rate: 2/s}
  ping: {omping: all, start: 10s}
programs:
  state: {on: n1, run: [systemctl, is-system-running], may_exit: true}
timeline: [{at: 5s, shutdown: n1}, {at: 10s, boot: n1}]
expect:
  - {deliver: feed, result: all, until: 4s}
  - {deliver: feed, result: all, from: 20s, until: 30s}
  - {reports: ping, loss: {at_most: 10%}}
  - {prints: state, line: ^running, after: 10s, within: 20s}
"""
CLUSTER = """\
traffic: {ring: {corosync: [n1, n2], tool: system}}
programs:
  stop: {on: n1, run: [sh, -c, systemctl stop corosync; sleep 10; systemctl start corosync], autostart: false,
    may_exit: true}
  reboot: {on: n2, run: [systemctl, reboot], autostart: false, may_exit: true}
timeline: [{at: 15s, start_program: stop}, {at: 45s, start_program: reboot}]
expect:
  - {cluster: ring, at: 14s, ring: whole, quorate: all}
  - {cluster: ring, at: 24s, quorate: none}
  - {cluster: ring, at: 44s, ring: whole, quorate: all}
  - {cluster: ring, at: 75s, ring: whole, quorate: all}
  - {cluster: ring, since: 65s, at: 75s, longest_pause: 3s}
  - {cluster: ring, at: 24s, ring: whole}
"""
NEW_LINK = """\
traffic: {ring: {corosync: [n1, n2], tool: system}}
programs:
  add: {on: [n1, n2], run: [sh, -c, cp /root/corosync.conf /etc/corosync; systemctl restart corosync],
    may_exit: true}
expect: [{cluster: ring, at: 20s, links: up}]
"""
TRUNK = """\
network:
  switches:
    sw1:
      profile: class-a
      querier: on
      vlans: [50]
      ports: {Po1: {mode: trunk, members: [Gi1/0/1, Gi1/0/2], lacp: active, lacp_rate: fast}}
  nodes:
    n1:
      image: host
      init: {files: [common, n1]}
      nics:
        eno1: {on: "sw1:Gi1/0/1", vlan: 50, tagged: on, address: 10.0.0.1/24}
        eno2: {on: "sw1:Gi1/0/2"}
    peer: {on: sw1.50, address: 10.0.0.100/24}
traffic: {feed: {mesh: [n1, peer], group: 239.1.1.1, interval: 1s}}
timeline: [{at: 5s, crash: n1}, {at: 10s, boot: n1}]
expect:
  - {deliver: feed, result: all, until: 4s}
  - {deliver: feed, result: all, from: 60s, until: 65s}
"""
BOND = """\
auto bond0
iface bond0
    bond-slaves eno1 eno2
    bond-mode 802.3ad
    bond-miimon 100
auto bond0.50
iface bond0.50
    address 10.0.0.1/24
"""


def require(backend, file):
    """Skip the test if this host cannot boot nodes on a backend."""
    try:
        backends.create(backend).check_tools(build_all(file)[0])
    except HostError as error:
        pytest.skip(str(error))


def run(file, name="runs"):
    require("virtual", file)
    return run_scenario(file, backend="virtual", folder=file.parent / name, allow_programs=True)


def enabled_unit(name, command):
    return {
        f"common/etc/systemd/system/{name}": f"[Service]\nType=oneshot\nExecStart=sh -c '{command}'\n",
        f"common/etc/systemd/system/multi-user.target.wants/{name}": Path("..", name),
    }


def test_traffic_and_programs_follow_a_boot_identically_in_two_runs(tmp_path):
    file = write_site(tmp_path, STREAM, NO_COROSYNC)
    first, second = run(file, "first"), run(file, "second")
    assert first.status is Status.PASSED, first.verdicts
    assert not first.impairments
    for name in ("run.jsonl", "journal-n1.txt"):
        assert (first.folder / name).read_text() == (second.folder / name).read_text()


def test_link_impairment_applies_during_the_first_boot(tmp_path):
    unit = enabled_unit("probe.service", "sleep 1; ping -c1 -W1 10.0.0.100 || touch /root/unreachable")
    file = write_site(tmp_path, "", NO_COROSYNC | unit)
    file.write_text(file.read_text().replace('"peer": {', '"peer": {"impair": {"loss": "100%"}, '))
    require("virtual", file)
    with open_lab(file, backend="virtual", folder=tmp_path / "runs") as lab:
        lab.nodes["n1"].run("test", "-e", "/root/unreachable")


@pytest.mark.parametrize("backend", ["virtual", "netns"])
def test_reboot_and_crash_keep_files_and_lose_unsaved_settings(tmp_path, backend):
    file = write_site(tmp_path, "", NO_COROSYNC)
    require(backend, file)
    with open_lab(file, backend=backend, folder=tmp_path / "runs") as lab:
        node = lab.nodes["n1"]
        (node.folder / "saved").write_text(bridge(1, f"post-up echo 1 > {QUERIER}"))
        node.run("sh", "-ec", f"echo 1 > {QUERIER}; iptables -P INPUT DROP; test ! -e {file}")
        node.reboot()
        assert read_text(node, QUERIER) == "0\n"
        node.run("ping", "-c1", "peer")
        program = node.start(
            "sh", "-c", "su - -c 'setsid -f sleep 777'; cat /proc/self/cgroup; exec sleep 600"
        )
        program.wait_for("^0::/init.scope", within=60)
        lab.wait_until(lambda: node.run("pgrep", "-f", "^sleep 777", check=False).stdout, within=60)
        program.kill()
        lab.wait_until(lambda: not node.run("pgrep", "-f", "^sleep 777", check=False).stdout, within=60)
        node.run("cp", node.folder / "saved", "/etc/network/interfaces")
        assert not lab.boot_errors
        node.run("tee", "/etc/modules-load.d/bridge.conf", input="br_netfilter")
        lab.do(crash="n1")
        lab.do(boot="n1")
        assert read_text(node, QUERIER) == "1\n"
        node.run("systemctl", "--no-block", "poweroff")
        lab.wait_until(lambda: len(lab.resets) == 2, within=120)
        assert [reset.cause for reset in lab.resets] == ["reboot", "power-off"]
        assert [(error.boot, error.kind) for error in lab.boot_errors] == [(3, "setting")]


def test_vlan_on_lacp_bond_forwards_at_time_zero_and_after_a_boot(tmp_path):
    outcome = run(write_site(tmp_path, TRUNK, NO_COROSYNC | {"n1/etc/network/interfaces": BOND}))
    assert outcome.status is Status.PASSED, outcome.verdicts
    assert AssumptionCode.BOOT_ERROR not in {item.code for item in outcome.assumptions}


def test_cluster_expectations_follow_the_corosync_unit(tmp_path):
    outcome = run(write_site(tmp_path, CLUSTER, {"common/etc/corosync/corosync.conf": corosync_conf(2)}, 2))
    unmet = [verdict for verdict in outcome.verdicts if verdict.status is not Status.PASSED]
    assert [(verdict.status, verdict.expectation) for verdict in unmet] == [
        (Status.FAILED, outcome.plan.expectations[5])
    ]
    assert not outcome.assumptions


def test_corosync_link_that_a_program_adds_makes_a_pass_unverified(tmp_path):
    one_link = corosync_conf(2, "transport: knet")
    two_links = re.sub(r"ring0_addr: 10.0.0.(\d)", r"\g<0>\nring1_addr: 10.0.1.\1", one_link)
    files = {"common/etc/corosync/corosync.conf": one_link, "common/root/corosync.conf": two_links}
    outcome = run(write_site(tmp_path, NEW_LINK, files, 2))
    assert outcome.status is Status.PASSED, outcome.verdicts
    errors = [item for item in outcome.assumptions if item.code is AssumptionCode.BOOT_ERROR]
    assert sorted(item.parameter("node") for item in errors) == ["n1", "n2"]


def test_failed_units_and_hooks_make_a_pass_unverified(tmp_path):
    rules = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p udp -m multiport \N{EN DASH}dports 5405\nCOMMIT\n"
    files = {
        **NO_COROSYNC,
        **enabled_unit("fix.service", "echo no luck; echo password=not-for-sharing; exit 3"),
        "common/etc/iptables/rules.v4": rules,
        "n1/etc/network/interfaces": bridge(1, "post-up echo 1 > /sys/absent"),
    }
    sections = "traffic: {feed: {group: 239.1.1.1, senders: peer, receivers: n1}}\n"
    sections += "expect: [{deliver: feed, result: all, until: 3s}]"
    outcome = run(write_site(tmp_path, sections, files))
    reasons = " ".join(item.reason for item in outcome.assumptions if item.code is AssumptionCode.BOOT_ERROR)
    assert outcome.is_unverified
    for quoted in ("fix.service", "no luck", "\N{EN DASH}dports", "/sys/absent"):
        assert quoted in reasons
    assert "not-for-sharing" not in reasons + (outcome.folder / "journal-n1.txt").read_text()


def test_hung_boot_names_its_job(tmp_path):
    with pytest.raises(LabError, match=r"stuck\.service"):
        run(write_site(tmp_path, "", NO_COROSYNC | enabled_unit("stuck.service", "sleep infinity")))


@pytest.mark.parametrize("backend", ["virtual", "netns"])
def test_persistent_lab_reports_errors_and_follows_a_reboot(tmp_path, backend):
    file = write_site(tmp_path, "", NO_COROSYNC | enabled_unit("count.service", "echo >> /boots; false"))
    require(backend, file)
    name = f"booted-{backend}-{os.getpid()}"

    def mcast(*arguments):
        command = (Path(sys.executable).with_name("mcast"), *arguments)
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=300)

    def shell(script):
        return mcast("exec", "--lab", name, "n1", "sh", "-ec", script).stdout

    started = mcast("up", file, "--name", name, "--backend", backend, "--allow-programs")
    try:
        assert "count.service" in started.stderr
        assert shell("(while sleep 1; do kill -CONT $$; done) & kill -STOP $$; kill $!; echo on") == "on\n"
        assert shell(f"echo 1 > {QUERIER}; cat {QUERIER}; systemctl --no-block reboot") == "1\n"
        deadline_s = time.monotonic() + 300
        while (state := shell(f"cat /boots {QUERIER}")) != "\n\n0\n":
            assert time.monotonic() < deadline_s, state
            time.sleep(2)
    finally:
        stopped = mcast("down", "--lab", name)
    assert stopped.returncode == 0, stopped.stderr

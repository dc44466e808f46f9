"""``mcast rehearse`` with the installed corosync. The tutorial covers a rollout that has no safe order."""

import shutil
from pathlib import Path

import pytest

from _mcast.errors import ExitCode, HostRefusedError
from _mcast_site.changes.needs.delivery import ConnectionOutcome
from _mcast_site.changes.needs.multicast import MulticastDelivery
from _mcast_site.replica.scenario_runs import ScenarioRuns
from _mcast_site.rollouts.rehearsal import rehearser
from multicast_harness import rehearse
from support.sites.multicast_sites import with_querier

pytestmark = [
    pytest.mark.lab,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync", path="/usr/sbin"),
        reason="corosync is not installed; fix: sudo .ci/install corosync",
    ),
]
RUNNING = Path(__file__).parents[3] / "examples/rollout/running"


def test_safe_step_and_its_rollback_are_rehearsed(tmp_path):
    switch = shutil.copytree(RUNNING, tmp_path / "planned") / "elm.cfg"
    switch.write_text(switch.read_text().replace("vlan 20\n", "vlan 20,30\n"))

    result = rehearse(RUNNING, switch.parent, step=["apply elm"], rollback=True)

    assert result.exit_code is ExitCode.PASSED, result.verdict
    step, *restarts = result.as_data()["runbook"]["steps"]
    assert {need["health"] for need in step["needs"].values()} == {"healthy"}
    assert step["fencing_margin_s"] > 0
    assert step["rollback"]["steps"][-1] == "revert elm"
    assert (step["rollback"]["is_safe"], step["rollback"]["is_rehearsed"]) == (True, True)
    assert [restart["is_final_restart"] for restart in restarts] == [True] * 3


def test_lab_finds_a_slow_fault_that_the_needs_miss(tmp_path, monkeypatch):
    monkeypatch.setattr(MulticastDelivery, "outcome", lambda *_: ConnectionOutcome())
    old, new = with_querier("ash").write(tmp_path / "old"), with_querier("fir").write(tmp_path / "new")
    monkeypatch.setattr(rehearser.Rehearser, "_each_alternative", lambda _: ())

    result = rehearse(old, new, step=["apply ash", "apply fir"], fencing="none")

    assert (result.runbook.trial.is_rehearsed, result.runbook.trial.harmful_step) == (True, 1)


def test_run_in_which_corosync_aborts_is_repeated_with_another_seed(monkeypatch):
    aborts = iter(["corosync on hv1 crashed", ""])
    monkeypatch.setattr(rehearser, "describe_aborts", lambda _: next(aborts))
    seeds, wait = [], ScenarioRuns.wait

    def record_seed(runs, key):
        history, records = wait(runs, key)
        seeds.append(history.plan.seed)
        return history, records

    monkeypatch.setattr(ScenarioRuns, "wait", record_seed)

    result = rehearse(RUNNING, step=["restart corosync on hv1"])

    assert (result.exit_code, seeds) == (ExitCode.PASSED, [1, 2])


def test_prediction_decides_if_the_host_cannot_build_the_replica(monkeypatch):
    def refuse(*_):
        raise HostRefusedError("the kernel lacks the bonding driver", "use another kernel")

    monkeypatch.setattr(ScenarioRuns, "submit", refuse)

    unsafe, safe = (rehearse(RUNNING, step=[f"restart {device}"]) for device in ("elm", "hv1"))

    assert (unsafe.exit_code, safe.exit_code) == (ExitCode.FAILED, ExitCode.UNVERIFIED)


def write_cluster(folder, totem):
    nodes = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2, 3))
    folder.mkdir()
    (folder / "corosync.conf").write_text(
        f"totem {{\nversion: 2\ncluster_name: c\n{totem}}}\nnodelist {{\n{nodes}}}\n"
        "quorum {\nprovider: corosync_votequorum\n}\n"
    )
    return folder


def test_corosync_2_runs_on_the_installed_version_and_a_new_cipher_separates_a_node(tmp_path):
    totem = "transport: udpu\nsecauth: on\n"
    old = write_cluster(tmp_path / "old", totem)
    new = write_cluster(tmp_path / "new", f"{totem}crypto_cipher: aes128\n")

    result = rehearse(old, new, step=["apply corosync.conf", "restart corosync on n1"], fencing="none")

    assert (result.runbook.trial.is_rehearsed, result.runbook.trial.harmful_step) == (True, 2)

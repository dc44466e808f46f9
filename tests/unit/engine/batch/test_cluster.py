"""Campaigns on a real Dask cluster: a scheduler and three workers on loopback."""

import os
import re
import socket
import sys
from pathlib import Path

import distributed
import pytest
from distributed import Client

from _mcast import cli
from _mcast.engine.batch import cache
from _mcast.engine.batch import dask_cluster as module
from _mcast.engine.batch.cache import Cache
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.batch.dask_cluster import Cluster
from _mcast.errors import HostError
from _mcast.plan.build import build
from _mcast.testing.what_if.answer import answers
from multicast_harness import __version__
from support.processes.dask_cluster import dask_cluster

pytestmark = pytest.mark.xdist_group("a Dask cluster")

SWITCH = """\
hostname sw1
vlan 44
 name cluster
interface GigabitEthernet0/1
 description node-1
 switchport access vlan 44
interface GigabitEthernet0/2
 description node-2
 switchport access vlan 44
"""


@pytest.fixture(scope="module", autouse=True)
def _no_self_monitoring():
    """Stop Dask's processes from profiling themselves, which uses CPU time even when they are idle."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("DASK_DISTRIBUTED__WORKER__PROFILE__ENABLED", "False")
        patch.setenv("DASK_DISTRIBUTED__ADMIN__TICK__INTERVAL", "500ms")
        patch.setenv("DASK_DISTRIBUTED__ADMIN__SYSTEM_MONITOR__INTERVAL", "10s")
        yield


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    with dask_cluster(tmp_path_factory.mktemp("dask")) as begun:
        yield begun.address


@pytest.mark.slow
def test_cluster_results_match_single_core_results(ask, address):
    question = ask("seed=1..10", "switches.*.querier=on,off", "traffic.totem.start=0s,400s")

    with Cluster(address) as cluster:
        assert list(answers(question, by=Batch(cluster=cluster))) == list(answers(question, jobs=1))


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [
        ("what-if", "lost.scenario.yaml", "--vary", "seed=1..3", "--format", "json"),
        ("fix", "lost.scenario.yaml", "--no-lab"),
        ("check-change", "old.cfg", "new.cfg"),
    ],
    ids=lambda command: command[0],
)
def test_command_output_is_identical_with_dask(command, file, address, monkeypatch, capsys):
    monkeypatch.chdir(file.parent)
    Path("old.cfg").write_text(SWITCH, encoding="utf-8")
    Path("new.cfg").write_text(SWITCH + "ip igmp snooping querier\n", encoding="utf-8")

    def printed(*options):
        code = cli.execute([*command, *options])
        return code, re.sub(r"(candidates?) in \S+ s", r"\1", capsys.readouterr().out)

    here = printed("--jobs", "1")
    assert here[1]
    assert printed("--dask", address) == here


@pytest.mark.slow
def test_cached_predictions_are_not_sent_to_cluster(ask, address, tmp_path, monkeypatch):
    monkeypatch.setattr(cache, "CACHE_AFTER_S", -1.0)
    question = ask("seed=1..40")
    here = list(answers(question, by=Batch(jobs=1, cache=Cache(tmp_path / "kept"))))
    monkeypatch.setattr(Cluster, "_ask", None)

    with Cluster(address) as cluster:
        assert list(answers(question, by=Batch(cluster=cluster, cache=Cache(tmp_path / "kept")))) == here


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_results_are_complete_after_worker_loss(ask, tmp_path):
    question = ask("seed=1..60")
    with dask_cluster(tmp_path) as begun, Cluster(begun.address) as cluster:
        rows = answers(question, by=Batch(cluster=cluster))
        found = [next(rows)]
        begun.workers[0].kill()
        found += rows
        with Client(begun.address, set_as_default=False) as client:
            assert len(client.nthreads()) == 2

    assert found == list(answers(question, jobs=1))


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_scheduler_loss_is_reported_immediately(ask, tmp_path):
    with dask_cluster(tmp_path, workers=1) as begun, Cluster(begun.address) as cluster:
        campaign = Batch(cluster=cluster)
        rows = answers(ask("seed=1..60"), by=campaign)
        next(rows)
        begun.scheduler.kill()
        with pytest.raises(HostError, match=r"^lost the connection to .*; fix: restart the scheduler"):
            list(rows)
        assert campaign.is_broken


def ends_its_worker(found):
    os._exit(1)


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_prediction_that_crashes_workers_raises_host_error(ask, tmp_path, monkeypatch):
    monkeypatch.setenv("DASK_DISTRIBUTED__SCHEDULER__ALLOWED_FAILURES", "1")
    question = ask("seed=1")
    with dask_cluster(tmp_path, workers=2) as begun, Cluster(begun.address) as cluster:
        found = Batch(cluster=cluster).answers(ends_its_worker, lambda _: build(question.variant), 1)
        with pytest.raises(HostError, match=r"^2 workers of .* died while running a prediction; fix: "):
            next(found)


@pytest.mark.slow
def test_workers_with_other_harness_version_are_rejected(ask, address, monkeypatch):
    monkeypatch.setattr(module, "identity", lambda: "9.9.9")
    with Cluster(address) as cluster:
        rows = answers(ask("seed=1..60"), by=Batch(cluster=cluster))
        there = (
            r"^version mismatch: the worker at tcp://127.0.0.1:\d+ "
            rf"has multicast-harness {re.escape(__version__)} on Python .*, "
            r"source \S+, but this host has 9\.9\.9;"
        )
        with pytest.raises(HostError, match=there):
            next(rows)


@pytest.mark.slow
def test_scheduler_without_workers_raises_host_error(ask, tmp_path, monkeypatch):
    monkeypatch.setattr(module, "_WORKERS_WITHIN_S", 0.0)
    with dask_cluster(tmp_path, workers=0) as begun, Cluster(begun.address) as cluster:
        rows = answers(ask("seed=1..3"), by=Batch(cluster=cluster))
        with pytest.raises(
            HostError, match=f"has no workers; fix: start workers with: dask worker {begun.address} "
        ):
            next(rows)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("address", "why"),
    [
        ("127.0.0.1:1", r" \(Connection refused\)"),
        ("127.0.0.1", r" \(missing port number in address '127.0.0.1'\)"),
        ("http://127.0.0.1:8787/status", r" \(unknown address scheme 'http' .*\)"),
        ("", r" \(missing port number in address ''\)"),
    ],
)
def test_wrong_scheduler_address_raises_host_error(address, why):
    with pytest.raises(
        HostError, match=f"^cannot connect to a Dask scheduler at '{address}'{why}; fix: start a scheduler"
    ):
        Cluster(address)


@pytest.mark.slow
def test_server_that_is_not_a_scheduler_raises_host_error(monkeypatch):
    monkeypatch.setattr(module, "_SCHEDULER_WITHIN_S", 0.2)
    with socket.create_server(("127.0.0.1", 0)) as mute:
        address = f"127.0.0.1:{mute.getsockname()[1]}"
        with pytest.raises(
            HostError, match=f"^cannot connect to a Dask scheduler at '{address}'; fix: start a scheduler"
        ):
            Cluster(address)


@pytest.mark.slow
def test_worker_address_is_rejected_as_scheduler(address):
    with Client(address, set_as_default=False) as client:
        worker = next(iter(client.nthreads()))
    with pytest.raises(
        HostError,
        match=rf"^cannot connect to a Dask scheduler at '{worker}' \(the server .* is a worker\); ",
    ):
        Cluster(worker)


@pytest.mark.slow
def test_dask_version_mismatch_raises_host_error(address, monkeypatch):
    there = distributed.__version__
    monkeypatch.setattr(distributed, "__version__", "1.0")
    with pytest.raises(HostError, match=f", but this host has 1.0; fix: pip install distributed=={there}"):
        Cluster(address)


@pytest.mark.slow
def test_missing_distributed_package_error_includes_hint(monkeypatch):
    monkeypatch.setitem(sys.modules, "distributed", None)
    with pytest.raises(
        HostError, match="--dask requires Dask, which is not installed; fix: run pip install distributed"
    ):
        Cluster("127.0.0.1:8786")

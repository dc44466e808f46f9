"""The installed corosync in a lab, and its agreement with the model on a few generated cases."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast.analysis.observations.model import ClusterLink, ClusterMtu, ClusterQuorum
from _mcast.analysis.observations.record import read
from _mcast.engine.netns.linux.userns import has_capabilities
from benchmarks.agreement import cluster_agreement, cluster_start_up
from benchmarks.agreement.cluster_agreement_cases.generator import generate
from support import REPOSITORY

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
    pytest.mark.skipif(
        not all(map(shutil.which, ("corosync", "corosync-qdevice", "corosync-qnetd"))),
        reason="corosync is not installed; fix: apt-get install corosync corosync-qdevice corosync-qnetd",
    ),
]
SEEDS = (642, 463, 113)
"""Short cases with wide margins: udp with two_node, udpu with a quorum device, and knet with two links."""


def test_corosync_and_the_model_agree_on_membership_and_quorum(tmp_path: Path) -> None:
    """Event times are left to the full benchmark, because they depend on the load of the host."""
    seeds = ",".join(map(str, SEEDS))
    command = (sys.executable, "-m", cluster_agreement.__name__, "record", tmp_path, "--seeds", seeds)
    recorded = subprocess.run(
        command, cwd=REPOSITORY, capture_output=True, text=True, timeout=240, check=True
    )
    records = []
    for case in map(generate, SEEDS):
        (folder,) = cluster_agreement.real_runs(case, tmp_path)
        assert folder.exists(), recorded.stdout
        assert cluster_agreement.differences(case, tmp_path).states == [], case
        records += read(folder)
    assert {ClusterLink, ClusterMtu, ClusterQuorum} <= set(map(type, records))


def test_corosync_and_the_built_in_node_agree_on_a_late_address() -> None:
    command = (sys.executable, "-m", cluster_start_up.__name__, "--at-once", "6", "start-brief-address-*")
    compared = subprocess.run(
        command, cwd=REPOSITORY, capture_output=True, text=True, timeout=240, check=False
    )
    assert compared.stdout.splitlines()[-1:] == ["agrees: 3"], compared.stdout + compared.stderr

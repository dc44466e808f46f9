"""``mcast collect`` and ``mcast diagnose`` on a node with the real systemd and journal.

benchmarks/accuracy/healthy_clusters.py measures whole clusters of such nodes.
"""

import json
import os
import tarfile

import pytest

from benchmarks.accuracy.diagnosis_cases.scoring import diagnose
from benchmarks.accuracy.systemd_nodes.recording import Case, record
from benchmarks.accuracy.systemd_nodes.sandbox import find_missing_prerequisite

pytestmark = [pytest.mark.lab, pytest.mark.slow]


@pytest.fixture(autouse=True)
def require_nodes():
    if problem := find_missing_prerequisite():
        (pytest.fail if os.environ.get("CI") else pytest.skip)(problem)


def read_archive(path):
    """Return the text of each file in an archive, by its path below the top folder."""
    with tarfile.open(path) as archive:
        files = [member for member in archive if member.isfile()]
        return {file.name.partition("/")[2]: archive.extractfile(file).read().decode() for file in files}


def test_journal_and_boot_list_of_rebooted_node_are_fully_explained(tmp_path):
    folder = tmp_path / "cluster"
    record(Case(transport="knet", nodes=1, history=("reboot",)), 0, folder)

    (archive,) = folder.glob("input/*.tar.gz")
    files = read_archive(archive)
    from_journal = {
        item["path"]: item["status"]
        for item in json.loads(files["manifest.json"])["items"]
        if item.get("command", "").startswith("journalctl")
    }
    assert from_journal.keys() >= {"commands/boots.txt", "logs/corosync.log", "logs/cluster.log"}
    assert set(from_journal.values()) == {"ok"}
    assert [line.split()[0] for line in files["commands/boots.txt"].splitlines()[-2:]] == ["-1", "0"]
    assert files["logs/corosync.log"].count("starting up") == 2

    # The exit code also depends on /proc/net/softnet_stat, which counts the drops of other tests' storms.
    answer = diagnose(folder)
    assert [line for line in answer["unexplained"] if line["file"].endswith(tuple(from_journal))] == []
    assert any("logs/corosync.log" in event["location"] for event in answer["timeline"])
    assert [cause["key"] for cause in answer["causes"] if cause["fault"]] == []

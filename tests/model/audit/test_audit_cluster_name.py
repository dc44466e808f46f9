"""The verdict of an audit names a cluster as its corosync.conf does."""

import json
from pathlib import Path

import pytest

from _mcast.cli import execute

SITE = str(Path(__file__).parents[3] / "examples" / "proxmox-ve" / "running")


@pytest.mark.slow
def test_verdict_has_the_cluster_name_and_json_keeps_the_key(capsys):
    execute(["audit", SITE])
    assert 'the cluster "office" (3 nodes)' in capsys.readouterr().out

    execute(["audit", SITE, "--json"])
    assert json.loads(capsys.readouterr().out)["cluster"] == "ring"

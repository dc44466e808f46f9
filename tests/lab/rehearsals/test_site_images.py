"""``rehearse`` and ``diagnose`` run the corosync of the image that the site option specifies."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.errors import ImageError
from _mcast.plan.build import build_all
from multicast_harness import ExitCode, diagnose_case, rehearse
from support.sites.collected_sites import write_site

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync", path="/usr/sbin") or not shutil.which("mmdebstrap"),
        reason="corosync or mmdebstrap is not installed; fix: sudo .ci/install corosync mmdebstrap",
    ),
]
IMAGE = "debian:trixie,corosync"
VERSION = {"corosync -v": "Corosync Cluster Engine, version '3.1.2'\n"}


def assert_keeps_image_and_versions(scenario: str, folder: Path) -> None:
    file = folder / "site.scenario.yaml"
    file.write_text(scenario)
    for plan in build_all(file):
        assert [str(image.source) for image in plan.used_images] == [IMAGE]
        (entry,) = (entry for entry in plan.assumptions if entry.code is AssumptionCode.COROSYNC_VERSION)
        assert "3.1.2" in entry.parameter("site").split()
        assert entry.parameter("lab") == "3.1.9"


def test_rehearsal_runs_the_image(tmp_path):
    old = write_site(tmp_path / "old", overrides={1: VERSION})
    result = rehearse(old, step=["restart n1"], image=IMAGE)
    assert result.exit_code is ExitCode.PASSED, result.verdict
    assert_keeps_image_and_versions(result.scenario_text(), tmp_path)


@pytest.mark.skipif(not has_capabilities(), reason="recording a cluster needs root; fix: run as root")
def test_replica_runs_the_image(tmp_path):
    cases = json.dumps({"corosync-rule": {"n3": "ip rule add priority 7 to 10.0.0.0/30 blackhole"}})
    record = [sys.executable, "-m", "tests.lab.recorded_clusters", tmp_path, cases]
    subprocess.run(record, check=True, cwd=Path(__file__).parents[3])
    site = tmp_path / "corosync-rule"
    (site / "version.txt").write_text(f"root@n1:~# corosync -v\n{VERSION['corosync -v']}")
    case = diagnose_case(site, within_s=0, image=IMAGE)
    assert_keeps_image_and_versions(case.as_scenario(shrink=False), tmp_path)


def test_image_without_corosync_is_rejected(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    (tmp_path / "root/etc").mkdir(parents=True)
    with pytest.raises(ImageError, match="corosync -v"):
        diagnose_case(write_site(tmp_path / "site"), image=f"folder:{tmp_path / 'root'}")

"""The README's commands stay cheap. The limits count work instead of time, so a busy host cannot break them.

Each limit is slightly above the actual count. Raise one only if users gain from the additional work.
"""

import shlex
import shutil
import sys

import pytest

from support import REPOSITORY
from support.processes.transcripts import save_files
from support.processes.work_counts import count_work

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="needs CPU affinity; fix: run it on Linux"),
]

DIAGNOSIS = "mcast diagnose querier/old querier/omping.txt --write-fix fixed --html case.html --within 10m"
# The commands run without labs, and the diagnosis has enough time to finish its search on any host.
LIMITS = {
    "pytest -q mine.scenario.yaml --harness-backend model": (0, 5, 4, 545),
    "mcast predict mine.scenario.yaml": (0, 5, 4, 500),
    "mcast predict juniper-ex.scenario.yaml": (0, 26, 14, 500),
    DIAGNOSIS: (1, 18, 11, 1585),
    "mcast rehearse --no-lab querier/old querier/new": (7, 15, 10, 1725),
    "mcast check-change proxmox-ve/running planned": (7, 0, 0, 1440),
}
"""The exit code of each command, and its maximum numbers of plans, predictions and modules."""


@pytest.mark.parametrize("command", LIMITS)
def test_command_stays_within_its_limits(command, tmp_path):
    save_files("README.md", tmp_path)
    shutil.copy(REPOSITORY / "scenarios/querier-missing/juniper-ex.scenario.yaml", tmp_path)
    for example in ("querier", "proxmox-ve"):
        shutil.copytree(REPOSITORY / "examples" / example, tmp_path / example)
    for folder in ("running", "notrack-hook"):
        shutil.copytree(tmp_path / "proxmox-ve" / folder, tmp_path / "planned", dirs_exist_ok=True)
    expected_exit_code, *limits = LIMITS[command]

    exit_code, counts = count_work(shlex.split(command), tmp_path)

    assert exit_code == expected_exit_code
    for name, limit in zip(("plans", "predictions", "modules"), limits, strict=True):
        assert counts[name] <= limit, counts
        assert counts[name] >= limit * 0.7, f"lower the limit for {name}: {counts}"

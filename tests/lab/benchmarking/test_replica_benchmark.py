"""Two labs of ``benchmarks/accuracy/replica.py``. Their changes are stored, because the search is slow."""

import json
from pathlib import Path

import pytest

from benchmarks.accuracy.replica_cases import scoring, stages, summary

# These labs mostly wait. A group starts early, while other tests can still use the CPU.
pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("replica benchmark")]
BROKEN = json.loads(Path(__file__).with_name("replica_benchmark_case.json").read_text())
HEALTHY = json.loads(Path(__file__).with_name("replica_benchmark_healthy_case.json").read_text())


def diagnose(case: dict, folder: Path) -> scoring.Score:
    if problem := stages.find_missing_requirement():
        pytest.skip(problem)
    (folder / "truth.json").write_text(json.dumps(case))
    return scoring.score(stages.collect_again(folder), stages.diagnose(folder))


def test_random_fault_is_reproduced_and_its_verified_fix_heals_the_lab(tmp_path: Path) -> None:
    result = diagnose(BROKEN, tmp_path)
    assert result.verdict == "ok", "\n".join(summary.format_details(result))
    assert result.answer["fix"]["verified"]
    assert stages.heal(tmp_path) == {"healed": True, "survives_restart": True, "undone": True, "problem": ""}


def test_harmless_random_changes_raise_no_alarm(tmp_path: Path) -> None:
    result = diagnose(HEALTHY, tmp_path)
    assert result.verdict == "ok", "\n".join(summary.format_details(result))
    # One of the rules drops random packets with a certain DSCP, which only a replica can evaluate.
    assert result.answer["replica"]["status"] == "healthy"

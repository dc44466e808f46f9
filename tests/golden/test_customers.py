"""Customers' bundles: their configurations, the cause that is found in them, and the fix that is proposed.

A folder of ``scenarios/customers`` holds what a customer sends, and the scenario that was drafted from it.
``customers/NAME.txt`` is what he is told. After a change that is meant, write these anew and read the
difference: ``python -m tests.golden.test_customers`` in the root of the repository.
"""

import os
from pathlib import Path

import pytest
from click.testing import CliRunner

from _mcast_site.cli.configs.fix import command as fix
from _mcast_site.cli.configs.importing import command as take
from _mcast_site.cli.live.read import command as diagnose

ROOT = Path(__file__).parents[2]
CUSTOMERS = ROOT / "scenarios" / "customers"
TOLD = Path(__file__).parent / "customers"
CASES = sorted(path.name for path in CUSTOMERS.iterdir())
OUTPUTS = ".txt"
"""Pasted outputs; all other files are configurations."""
_BEGINNINGS = ("probable cause:", "possible cause:", "no fault found", "1. ")


def sent(case: str, *, outputs: bool) -> list[str]:
    """The names of what a customer sent: his configurations, and with ``outputs`` also what he pasted."""
    files = [path.name for path in (CUSTOMERS / case).iterdir() if path.is_file() and path.suffix != ".yaml"]
    return sorted(name for name in files if outputs or not name.endswith(OUTPUTS))


def told(case: str) -> str:
    """What ``mcast diagnose`` and ``mcast fix`` say: the cause, the fixes, and what to type for the best."""
    before = Path.cwd()
    os.chdir(CUSTOMERS / case)
    try:
        cause = CliRunner().invoke(diagnose, sent(case, outputs=True), standalone_mode=False).stdout
        arguments = [f"{case}.scenario.yaml::as-found", "--as", "healed", "--no-lab"]
        fixes = CliRunner().invoke(fix, arguments, standalone_mode=False, catch_exceptions=False).stdout
    finally:
        os.chdir(before)
    causes = [line for line in cause.splitlines() if line.startswith(_BEGINNINGS)]
    heading, *rest = fixes.splitlines()
    heading = heading.partition(" (")[0]  # without the time that it took
    return "\n".join(("$ mcast diagnose", *causes, "", "$ mcast fix", heading, *rest, ""))


@pytest.mark.parametrize("case", CASES)
@pytest.mark.slow
def test_reimported_switches_match_the_scenario(
    case: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    scenario = CUSTOMERS / case / f"{case}.scenario.yaml"
    copy = tmp_path / scenario.name
    copy.write_text(scenario.read_text(encoding="utf-8"), encoding="utf-8")
    monkeypatch.chdir(CUSTOMERS / case)
    files = sent(case, outputs=False)
    CliRunner().invoke(take, [*files, "-o", str(copy)], standalone_mode=False, catch_exceptions=False)
    reimported, _, _ = copy.read_text(encoding="utf-8").partition("assumptions:")
    assert reimported == scenario.read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_customer_output_matches_golden_file(case: str) -> None:
    assert told(case) == (TOLD / f"{case}.txt").read_text(encoding="utf-8")


if __name__ == "__main__":
    TOLD.mkdir(exist_ok=True)
    for name in CASES:
        (TOLD / f"{name}.txt").write_text(told(name), encoding="utf-8")

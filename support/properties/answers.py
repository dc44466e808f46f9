"""Run the commands in this process, and reduce their JSON output to comparable answers."""

import io
import json
import re
import traceback
from collections.abc import Mapping
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from _mcast.cli import execute

PASSED, FAILED, UNVERIFIED, REJECTED = "passed", "failed", "unverified", "rejected"
CHECK, REHEARSE, PREDICT, DIAGNOSE = "check-change", "rehearse", "import and predict", "diagnose"
_VERDICTS = {0: PASSED, 1: FAILED, 7: UNVERIFIED}
_INTERNAL_ERROR = 3
_ONLY_LINK_DOWN = re.compile(r"ring at [\d.]+ s: kronosnet link (\d+) is down [^;]*")
_FAULTY_LINK = re.compile(r"link (\d+) does not work for all nodes")


@dataclass(frozen=True, kw_only=True)
class Answer:
    """The result of a command. ``detail`` explains it to a reader, and is not compared.

    ``needs`` holds each pair of a need's name and a state that the report gives it after the change.
    """

    verdict: str
    needs: frozenset[tuple[str, str]] = frozenset()
    causes: tuple[str, ...] = ()
    detail: str = field(default="", compare=False)


@dataclass(frozen=True, kw_only=True)
class Output:
    """The exit code and the output of a command."""

    exit_code: int
    text: str
    errors: str

    @property
    def verdict(self) -> str:
        """The meaning of the exit code."""
        return _VERDICTS.get(self.exit_code, REJECTED)

    @property
    def rejection(self) -> Answer:
        """The answer of a command that has printed no report."""
        last_line = self.errors.strip().rpartition("\n")[2]
        return Answer(verdict=REJECTED, detail=f"exit code {self.exit_code}: {last_line}")


def mcast(*arguments: str | Path) -> Output:
    """Run a command without its progress messages."""
    text, errors = io.StringIO(), io.StringIO()
    with redirect_stdout(text), redirect_stderr(errors):
        try:
            exit_code = int(execute([*map(str, arguments), "--quiet"]))
        except Exception:  # noqa: BLE001  an internal error is a result, and must not end the run
            traceback.print_exc()
            exit_code = _INTERNAL_ERROR
    return Output(exit_code=exit_code, text=text.getvalue(), errors=errors.getvalue())


def check_change(old: Path, new: Path) -> Answer:
    """Return the answer of ``mcast check-change``."""
    output = mcast("check-change", old, new, "--json", "--no-lab", "--no-cache", "--jobs=1")
    if output.verdict == REJECTED:
        return output.rejection
    report = json.loads(output.text)
    reasons = [entry["reason"] for entry in report["unverified"]]
    reasons += [need["reason"] for need in report["needs"] if need["is_worse"]]
    return Answer(verdict=output.verdict, needs=_stated_needs(report), detail="; ".join(reasons[:2]))


def _stated_needs(report: Mapping[str, Any]) -> frozenset[tuple[str, str]]:
    """Return the states in the list of needs of a change check, and in its remarks on the cluster."""
    needs = {(need["name"], need["after"]) for need in report["needs"] if need["after"]}
    for number in _FAULTY_LINK.findall(json.dumps(report)):
        needs.add((f"link{number}", "broken"))
    return frozenset(needs)


def rehearse(old: Path, new: Path, *options: str | Path, lab: bool = False) -> Answer:
    """Return the answer of ``mcast rehearse``. A prediction passes if it lacks only the lab."""
    output = mcast("rehearse", old, new, "--json", *options, *(() if lab else ("--no-lab",)))
    if output.verdict == REJECTED:
        return output.rejection
    report, verdict = json.loads(output.text), output.verdict
    remedies = [step["remedy"] for step in report["next_steps"]]
    if remedies and all("--no-lab" in remedy for remedy in remedies):
        verdict = PASSED
    needs = set(_stated_needs(report["end_state"]))
    runbook = report["procedure"] or report["runbook"]
    performed = [step for step in runbook["steps"] if not step["is_final_restart"]]
    if performed and runbook["harmful_step"] is None:  # A harmful step may have lasting effects.
        needs.update((name, need["health"]) for name, need in performed[-1]["needs"].items())
    return Answer(verdict=verdict, needs=frozenset(needs), detail=report["verdict"])


def import_and_predict(site: Path) -> Answer:
    """Return the answer of ``mcast predict`` for the scenario that ``mcast import`` writes."""
    scenario = site.parent / "imported.scenario.yaml"
    scenario.unlink(missing_ok=True)
    imported = mcast("import", site, "--output", scenario)
    if imported.exit_code:
        return imported.rejection
    output = mcast("predict", scenario, "--json", "--alternatives=0")
    if output.verdict == REJECTED:
        return output.rejection
    report = json.loads(output.text)
    failures = [entry["got"] for entry in report["expectations"] if entry["status"] != PASSED]
    codes = sorted({entry["code"] for entry in report["assumptions"]})
    needs = {("quorum", "healthy")} if output.verdict == PASSED else set()
    if output.verdict == FAILED:  # An unverified run calls no need broken.
        for failure in failures:
            only_link = _ONLY_LINK_DOWN.fullmatch(failure)
            needs.add((f"link{only_link[1]}" if only_link else "quorum", "broken"))
    return Answer(
        verdict=output.verdict, needs=frozenset(needs), detail=f"{failures[:1]}, assumptions {codes}"
    )


def diagnose(site: Path, *options: str | Path) -> Answer:
    """Return the answer of ``mcast diagnose``, which fails if a cause is probable."""
    output = mcast("diagnose", site, "--json", "--no-lab", *options)
    if not output.text:
        return output.rejection
    report = json.loads(output.text)
    causes = tuple(sorted(cause["key"] for cause in report["causes"]))
    verdict = _VERDICTS.get(report["exit_code"], REJECTED)
    if verdict == FAILED and not any(cause["certainty"] == "probable" for cause in report["causes"]):
        verdict = UNVERIFIED
    return Answer(verdict=verdict, causes=causes, detail=report["verdict"])


def run_scenario(scenario: Path, *, lab: bool) -> Answer:
    """Run a written scenario. It passes if all variants pass, and a control fails without each fix."""
    if lab:
        output = mcast("run", scenario, "--json", "--backend=virtual", "--folder", scenario.parent / "runs")
    else:
        output = mcast("predict", scenario, "--json", "--alternatives=0")
    if output.verdict == REJECTED:
        return output.rejection
    report = json.loads(output.text)
    for variant in report if isinstance(report, list) else [report]:
        is_proved = any(control["state"] == "violated" for control in variant["controls"])
        if variant["status"] != PASSED or (variant["role"] == "fix" and not is_proved):
            detail = f"{variant['variant']}: {variant['status']}, controls {variant['controls']}"
            return Answer(verdict=FAILED, detail=detail)
    return Answer(verdict=output.verdict)

"""Run the three commands on a case, and extract their statements about the end state."""

import os
import traceback
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from pathlib import Path

from multicast_harness import check_change, rehearse
from support.changes.layout_changes.model import Health

CHECK, PREDICTION, LAB = "check-change", "rehearse --no-lab", "rehearse"
ERROR = "error"
_FAULTY = frozenset({"degraded", "broken"})


@dataclass(frozen=True, kw_only=True)
class Statement:
    """The result of one command. ``status`` also covers the order of the steps, and ``health`` does not.

    ``doubts`` lists the reasons why the command does not vouch for its result.
    """

    health: Health
    status: str
    verdict: str
    doubts: tuple[str, ...] = ()
    cpu_s: float = 0.0


def run_commands(old: Path, new: Path, *, lab: bool) -> dict[str, Statement]:
    """Return the statement of each command, and write its report beside OLD and NEW."""
    folder = old.parent
    statements = {
        CHECK: _measure(lambda: _check(old, new, folder / "check-change.txt", lab=lab)),
        PREDICTION: _measure(lambda: _rehearse(old, new, folder / "prediction.txt", lab=False)),
    }
    if lab:
        statements[LAB] = _measure(lambda: _rehearse(old, new, folder / "rehearsal.txt", lab=True))
    return statements


def _measure(command: Callable[[], Statement]) -> Statement:
    """Run a command, and add the CPU time of this process and of the children that have ended."""
    began_s = sum(os.times()[:4])
    try:
        statement = command()
    except Exception as error:  # noqa: BLE001  an exception is a result, and must not end the run
        problem = f"{type(error).__name__}: {error}"
        statement = Statement(
            health=Health.UNDECIDED, status=ERROR, verdict=traceback.format_exc(), doubts=(problem,)
        )
    return replace(statement, cpu_s=round(sum(os.times()[:4]) - began_s, 2))


def _check(old: Path, new: Path, report_file: Path, *, lab: bool) -> Statement:
    report = check_change(old, new, require_healthy=True, lab=None if lab else False)
    _save(report.lines(show_all=True), report_file)
    doubts = [item.reason for item in report.unverified]
    doubts += [str(need) for need in report.needs if need.after and not need.is_certain]
    if report.failed_needs or report.as_data()["invalid"]:
        health = Health.NOT_HEALTHY
    elif doubts or not report.needs:
        health = Health.UNDECIDED
    else:
        health = Health.HEALTHY
    return Statement(health=health, status=report.status, verdict=report.verdict, doubts=tuple(doubts))


def _rehearse(old: Path, new: Path, report_file: Path, *, lab: bool) -> Statement:
    result = rehearse(old, new, lab=lab)
    _save(result.lines(show_all=True), report_file)
    # Every prediction states that no lab ran, which casts no doubt on the prediction itself.
    doubts = [item.reason for item in result.open_doubts if lab or "--no-lab" not in item.reason]
    final_states = {after for _title, _before, after in result.need_states}
    if result.end_state.as_data()["invalid"]:
        health = Health.NOT_HEALTHY  # The daemon rejects the file, so there is no end state to observe.
    elif lab and not (result.procedure or result.runbook).trial.is_rehearsed:
        health = Health.UNDECIDED
        doubts.append("no lab ran")
    elif final_states & _FAULTY and result.status == "failed":
        health = Health.NOT_HEALTHY
    elif doubts or "unknown" in final_states:
        health = Health.UNDECIDED
    elif final_states & _FAULTY:
        health = Health.NOT_HEALTHY
    else:
        health = Health.HEALTHY
    return Statement(health=health, status=result.status, verdict=result.verdict, doubts=tuple(doubts))


def _save(lines: Iterable[str], file: Path) -> None:
    file.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")

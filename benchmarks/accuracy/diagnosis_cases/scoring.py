"""Compare diagnoses with the injected faults."""

import json
import re
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from benchmarks.accuracy.diagnosis_cases.recording import MCAST
from benchmarks.accuracy.diagnosis_cases.switch_files import short_name

RIGHT_TARGET, WRONG_LIMIT = 0.9, 0.02
_FAULT, _UNVERIFIED = 1, 7
_TIMEOUT_S = 600


@dataclass(frozen=True, slots=True, kw_only=True)
class Score:
    seed: int
    kind: str
    exit_code: int | None
    """The exit code of the diagnosis, or None if it gave no answer."""
    ranking: str
    right: bool
    """Whether an accepted cause came first."""
    certain: bool
    located: bool
    wrong_probable: bool
    """Whether any other cause was called probable, unless it was presented as an effect of the right one."""
    reproduction: str

    @property
    def healthy(self) -> bool:
        return self.kind == "healthy"

    @property
    def perfect(self) -> bool:
        return self.exit_code == 0 if self.healthy else self.located and not self.wrong_probable


def diagnose(folder: Path) -> dict[str, Any]:
    """Run the diagnosis on the archives and switch files alone. The result is empty if it gives no answer.

    Replicas are turned off, because their causes all have one key and cannot be scored by it.
    ``benchmarks/accuracy/replica.py`` measures them.
    """
    inputs = folder / "input"
    command = [MCAST, "diagnose", "--json", "--no-lab", *sorted(path.name for path in inputs.iterdir())]
    try:
        result = subprocess.run(command, cwd=inputs, capture_output=True, timeout=_TIMEOUT_S, check=False)
        return json.loads(result.stdout) | {"exit_code": result.returncode}
    except subprocess.TimeoutExpired, json.JSONDecodeError:
        return {}


def _is_located(truth: Mapping[str, Any], cause: Mapping[str, Any]) -> bool:
    """Return whether a cause names the fault's place. Listing every node does not locate a fault."""
    text = " ".join([cause.get("location", ""), *cause.get("devices", ())])
    # The importer calls a host's bridge HOST-BRIDGE.
    words = {short_name(re.sub(r"-(vm)?br\d$", "", word)) for word in re.findall(r"[\w/-]+", text)}
    named = words & {short_name(name) for name in truth["place"]}
    nodes = set(truth["nodes"])
    return not truth["place"] or bool(named - nodes) or (bool(named) and not nodes <= words)


def score(truth: Mapping[str, Any], answer: Mapping[str, Any]) -> Score:
    accepted = set(truth["accepted"])
    causes = [cause for cause in answer.get("causes", ()) if cause["fault"]]
    right = bool(causes) and causes[0]["key"] in accepted and answer["exit_code"] == _FAULT
    return Score(
        seed=truth["seed"],
        kind=truth["kind"],
        exit_code=answer.get("exit_code"),
        ranking=", ".join(f"{cause['key']} ({cause['certainty']})" for cause in causes[:3]) or "no cause",
        right=right,
        certain=right and causes[0]["certainty"] == "probable",
        located=right and _is_located(truth, causes[0]),
        wrong_probable=any(
            cause["certainty"] == "probable"
            and cause["key"] not in accepted
            and not accepted.intersection(cause.get("explained_by", ()))
            for cause in causes
        ),
        reproduction=(answer.get("reproduction") or {}).get("status", "not-attempted"),
    )


def meets_targets(scores: Sequence[Score]) -> bool:
    faulty = [score for score in scores if not score.healthy]
    return (
        bool(scores)
        and sum(score.right for score in faulty) >= RIGHT_TARGET * len(faulty)
        and sum(score.wrong_probable for score in faulty) <= WRONG_LIMIT * len(faulty)
        and all(score.exit_code in (0, _UNVERIFIED) for score in scores if score.healthy)
    )


def summarise(scores: Sequence[Score]) -> list[str]:
    faulty = [score for score in scores if not score.healthy]
    codes = [score.exit_code for score in scores if score.healthy]
    lines = [f"{'kind':28}labs  right  probable  located  wrong probable  reproduced"]
    for name in [*sorted({score.kind for score in faulty}), "all"]:
        group = [score for score in faulty if name in (score.kind, "all")]
        lines.append(
            f"{name:28}{len(group):4}{sum(score.right for score in group):7}"
            f"{sum(score.certain for score in group):10}{sum(score.located for score in group):9}"
            f"{sum(score.wrong_probable for score in group):16}"
            f"{sum(score.reproduction == 'reproduced' for score in group):12}"
        )
    lines += [
        "",
        (
            f"right cause first: {sum(score.right for score in faulty)} of {len(faulty)} "
            f"(target: {RIGHT_TARGET:.0%})"
        ),
        (
            f"wrong cause called probable: {sum(score.wrong_probable for score in faulty)} of {len(faulty)} "
            f"(limit: {WRONG_LIMIT:.0%})"
        ),
        (
            f"reproduced by the model: {sum(score.reproduction == 'reproduced' for score in faulty)}; "
            f"not attempted: {sum(score.reproduction == 'not-attempted' for score in faulty)}"
        ),
        (
            f"alarms on healthy labs: {codes.count(_FAULT)} of {len(codes)} (limit: 0); "
            f"unverified: {codes.count(_UNVERIFIED)}"
        ),
        f"diagnoses that failed: {sum(score.exit_code not in (0, _FAULT, _UNVERIFIED) for score in scores)}",
    ]
    return lines

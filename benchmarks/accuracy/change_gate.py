"""Measure how well ``mcast check-change`` separates harmful configuration changes from harmless ones.

    python -m benchmarks.accuracy.change_gate [--seed 1] [--count N] [--platform NAME] [--edit NAME] [--quick]
    python -m benchmarks.accuracy.change_gate [--seed 1] --write cisco-ios:4 FOLDER

Each case is a healthy site and an edit that is harmful or harmless by construction. The edits and the reasons
for their labels are in ``support/changes/labelled_edits/edits.toml``. The benchmark fails if a harmful edit
passes, if any case causes an internal error, if fewer than 90% of the harmful edits fail with the right line,
or if fewer than 98% of the harmless edits pass. A failure has the right line if it names at least one line,
and only lines that the harmful edit changes. ``--quick`` has too few cases for the 90% requirement and omits
it.
"""

import argparse
import io
import json
import sys
import tempfile
import traceback
from collections import Counter
from collections.abc import Sequence
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import dataclass
from pathlib import Path

from _mcast.cli import execute
from _mcast.errors import ExitCode
from support.changes.labelled_edits.cases import Case, every_edit, generate, make_case
from support.changes.labelled_edits.sites import EDITS, PLATFORMS

OUTCOMES = {0: "passed", 1: "failed", 7: "unverified", 4: "rejected"}
COLUMNS = (*OUTCOMES.values(), "wrong line", "error")
MIN_HARMLESS_PERCENT = 98
MIN_LOCATED_PERCENT = 90
DEFAULT_SEED = 1


@dataclass(frozen=True)
class Result:
    """The outcome of one case. An exception or an unexpected exit code is an ``error``."""

    case: Case
    outcome: str
    output: str = ""

    @property
    def misclassified(self) -> bool:
        return self.outcome != ("failed" if self.case.harmful else "passed")


def run_case(case: Case) -> Result:
    """Run ``mcast check-change`` on a case in this process."""
    output = io.StringIO()
    with tempfile.TemporaryDirectory() as folder, redirect_stdout(output), redirect_stderr(io.StringIO()):
        old, new = case.write(Path(folder))
        try:
            code = execute(["check-change", "--json", "--no-cache", "--jobs", "1", str(old), str(new)])
        except Exception:  # noqa: BLE001 - a crash is one of the measured outcomes
            return Result(case, "error", traceback.format_exc())
    if code == ExitCode.INTERRUPTED:
        raise KeyboardInterrupt
    outcome = OUTCOMES.get(code, "error")
    if outcome == "failed" and case.harmful and not _is_located(case, Path(folder), output.getvalue()):
        outcome = "wrong line"
    return Result(case, outcome, output.getvalue())


def _is_located(case: Case, folder: Path, report: str) -> bool:
    places = [
        (Path(item["file"]).relative_to(folder), item["line"]) for item in json.loads(report)["responsible"]
    ]
    return bool(places) and all(case.is_edited(path.parts[0], path.name, line) for path, line in places)


def unmet_requirements(results: Sequence[Result], min_located: int = MIN_LOCATED_PERCENT) -> list[str]:
    """Return a sentence for each requirement that the results do not meet."""
    harmful = Counter(result.outcome for result in results if result.case.harmful)
    harmless = Counter(result.outcome for result in results if not result.case.harmful)
    problems = []
    if harmful["passed"]:
        problems.append(f"{harmful['passed']} of {harmful.total()} harmful edits passed; none may pass")
    if errors := harmful["error"] + harmless["error"]:
        problems.append(f"{errors} of {len(results)} cases caused an internal error")
    if 100 * harmful["failed"] < min_located * harmful.total():
        problems.append(
            f"{harmful['failed']} of {harmful.total()} harmful edits failed with the right line; "
            f"at least {min_located}% must"
        )
    if 100 * harmless["passed"] < MIN_HARMLESS_PERCENT * harmless.total():
        problems.append(
            f"{harmless['passed']} of {harmless.total()} harmless edits passed; "
            f"at least {MIN_HARMLESS_PERCENT}% must pass"
        )
    return problems


def _matrix(title: str, results: Sequence[Result]) -> list[str]:
    rows = []
    for label, harmful in (("harmful", True), ("harmless", False)):
        counts = Counter(result.outcome for result in results if result.case.harmful == harmful)
        cells = "".join(f"{counts[column]:>12}" for column in COLUMNS)
        rows.append(f"{title if harmful else '':<18}{label:<9}{cells}")
    return rows


def format_report(results: Sequence[Result], seed: int) -> str:
    """Format the misclassified cases, the table of platforms and the confusion matrix."""
    lines = [
        f"{result.case.name}: {'harmful' if result.case.harmful else 'harmless'}, {result.outcome}: "
        f"{result.case.description}" + (f"\n{result.output}" if result.outcome == "error" else "")
        for result in results
        if result.misclassified
    ]
    if lines:
        reproduce = (
            f"To reproduce one: python -m benchmarks.accuracy.change_gate --seed {seed} --write CASE FOLDER"
        )
        lines = ["Misclassified cases:", *sorted(lines), reproduce, ""]
    header = " " * 27 + "".join(f"{column:>12}" for column in COLUMNS)
    lines.append(header)
    for platform in dict.fromkeys(result.case.platform for result in results):
        lines += _matrix(platform, [result for result in results if result.case.platform == platform])
    return "\n".join([*lines, "", header, *_matrix(f"all {len(results)} cases", results)])


def main(arguments: Sequence[str] | None = None) -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--seed", type=int, default=DEFAULT_SEED)
    parser.add_argument("--count", type=int, help="number of cases (default: every edit on every platform)")
    parser.add_argument("--platform", action="append", choices=PLATFORMS, metavar="NAME", help="repeatable")
    parser.add_argument("--edit", action="append", choices=EDITS, metavar="NAME", help="repeatable")
    parser.add_argument("--quick", action="store_true", help="run two cases for each platform")
    parser.add_argument("--write", nargs=2, metavar=("CASE", "FOLDER"), help="write one case and exit")
    options = parser.parse_args(arguments)
    if options.write:
        platform, _, number = options.write[0].partition(":")
        if platform not in PLATFORMS or not number.isdecimal():
            parser.error(f"there is no case {options.write[0]}; use a name such as cisco-ios:4")
        case = make_case(options.seed, platform, int(number))
        try:
            old, new = case.write(Path(options.write[1]))
        except OSError as error:
            parser.error(f"cannot write {error.filename}: {error.strerror}; choose a new folder")
        print(f"{case.description}\nmcast check-change {old} {new}")
        return 0
    if options.count is not None and options.count < 1:
        parser.error("--count must be at least 1")
    platforms = options.platform or list(PLATFORMS)
    total = options.count or (2 * len(platforms) if options.quick else None)
    cases = generate(options.seed, total, platforms) if total else every_edit(options.seed, platforms)
    results = [run_case(case) for case in cases if case.edits[0].name in (options.edit or EDITS)]
    problems = unmet_requirements(results, 0 if options.quick else MIN_LOCATED_PERCENT)
    print(format_report(results, options.seed), "", *(problems or ["All requirements are met."]), sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())

"""Score ``mcast check-change`` on labelled commits from the history of real networks.

    python -m benchmarks.accuracy.change_history FOLDER [--clones CLONES] [--jobs N] [--quiet]

FOLDER has one subfolder for each commit:

    CASE/old/        the site's device configurations before the commit
    CASE/new/        the same configurations after the commit
    CASE/label.json  {"repository": "owner/name", "commit": "4f2a9c1", "label": "disruptive",
                      "reason": "Port 3 moves from VLAN 10 to VLAN 20.",
                      "lines": [{"side": "new", "file": "alder.cfg", "line": 14}]}

The label is one of:

    disruptive   removes or moves connectivity that a connected host may use, even on purpose
    harmless     changes settings that affect forwarding, but only adds, renames or tunes
    cosmetic     changes only comments, descriptions, formatting or management settings
    undecidable  the files do not show whether a host is affected

"lines" lists the changed lines that make a commit disruptive. A removed line is on the "old" side, and
"file" is relative to the folder of its side. A failure has the right line if the report names any of these
lines as responsible.

change_history.tsv lists the published sample. It has up to five commits from each repository, in the order of
their hashes. Each commit changes at most 30 lines of the configurations, and neither adds nor removes one of
these files. The commits were model-labelled before any run. "paths" is a regular expression for the site's
configurations. With --clones, the benchmark first writes these commits to FOLDER, which must not exist yet.
CLONES must contain a clone of each repository as OWNER/NAME.

The benchmark fails if a disruptive commit passes, if fewer than 80% of the disruptive commits fail with the
right line, if fewer than 85% of the harmless commits pass, or if a check ends without a result. Cosmetic
and undecidable commits count towards neither share.
"""

import argparse
import csv
import json
import re
import statistics
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

LABELS = ("disruptive", "harmless", "cosmetic", "undecidable")
OUTCOMES = ("passed", "failed", "wrong line", "unverified", "error")
EXPECTED = {"disruptive": "failed", "harmless": "passed", "cosmetic": "passed"}
MIN_SHARES = {"disruptive": (0.80, "fail with the right line"), "harmless": (0.85, "pass")}
TIMEOUT_S = 300
SAMPLE = Path(__file__).with_suffix(".tsv")

Location = tuple[str, int]
"""A path that starts with ``old/`` or ``new/``, and a line number."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """A labelled commit."""

    folder: Path
    label: str
    reason: str
    lines: frozenset[Location]


@dataclass(frozen=True, slots=True, kw_only=True)
class Result:
    """The outcome of one check, the lines that it named as responsible, and an explanation for a miss."""

    case: Case
    outcome: str
    named: frozenset[Location] = frozenset()
    detail: str
    elapsed_s: float


def build_cases(sample: Path, clones: Path, folder: Path) -> None:
    """Write a case folder for each commit of a list. Raise ValueError if a commit is not available."""
    if folder.exists():
        raise ValueError(f"{folder} already exists; remove it, or omit --clones to use its cases")
    with sample.open(encoding="utf-8", newline="") as file:
        rows = list(csv.DictReader(file, delimiter="\t"))
    for row in rows:
        repository, commit = row["repository"], row["commit"]
        case_folder = folder / f"{repository.replace('/', '-')}-{commit[:8]}"
        export_files(clones / repository, f"{commit}^", row["paths"], case_folder / "old")
        export_files(clones / repository, commit, row["paths"], case_folder / "new")
        write_label(row, case_folder / "label.json")


def export_files(clone: Path, revision: str, pattern: str, folder: Path) -> None:
    """Copy the files of a revision whose whole paths match a regular expression to a folder."""
    listing = run_git(clone, "ls-tree", "-r", "-z", "--name-only", revision)
    for path in listing.decode(errors="replace").split("\0"):
        if re.fullmatch(pattern, path):
            target = folder / path
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(run_git(clone, "cat-file", "blob", f"{revision}:{path}"))


def run_git(clone: Path, *arguments: str) -> bytes:
    """Return the output of a Git command. Raise ValueError if the command fails."""
    process = subprocess.run(("git", "-C", str(clone), *arguments), capture_output=True, check=False)
    if process.returncode != 0:
        problem = process.stderr.decode(errors="replace").strip()
        raise ValueError(f"{clone}: {problem}; clone the repository there with its full history")
    return process.stdout


def write_label(row: Mapping[str, str], target: Path) -> None:
    """Write label.json for a row of the list, in which a line has the form ``new/alder.cfg:14``."""
    lines = []
    for location in row["lines"].split():
        path, _, number = location.rpartition(":")
        side, _, file = path.partition("/")
        lines.append({"side": side, "file": file, "line": int(number)})
    label = {
        "repository": row["repository"],
        "commit": row["commit"],
        "label": row["label"],
        "reason": row["reason"],
        "lines": lines,
    }
    target.write_text(json.dumps(label, indent=2) + "\n", encoding="utf-8")


def load_case(folder: Path) -> Case:
    """Read the label of one commit. Raise ValueError if the commit cannot be scored."""
    try:
        entry = json.loads((folder / "label.json").read_text(encoding="utf-8"))
        lines = frozenset((f"{line['side']}/{line['file']}", line["line"]) for line in entry["lines"])
        case = Case(folder=folder, label=entry["label"], reason=entry["reason"], lines=lines)
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise ValueError(
            f"{folder}: cannot read label.json ({error!r}); see --help for its format"
        ) from error
    if case.label not in LABELS:
        raise ValueError(f'{folder}: unknown label "{case.label}"; use one of {", ".join(LABELS)}')
    if case.label == "disruptive" and not lines:
        raise ValueError(f'{folder}: a disruptive commit has no responsible line; add it to "lines"')
    for path in ("old", "new", *(path for path, _ in lines)):
        if not (folder / path).exists():
            raise ValueError(f"{folder}: {path} does not exist; add it or correct label.json")
    return case


def find_responsible(value: Any) -> Iterator[Location]:
    """Yield the entries of every ``responsible`` list, at any depth of a report."""
    if isinstance(value, dict):
        for entry in value.get("responsible", ()):
            yield entry["file"], entry["line"]
        value = list(value.values())
    if isinstance(value, list):
        for item in value:
            yield from find_responsible(item)


def score(case: Case, report: dict[str, Any], elapsed_s: float) -> Result:
    """Compare the JSON report of a check with the commit's label."""
    outcome = report["status"]
    named = frozenset(find_responsible(report))
    detail = ""
    if outcome == "failed":
        detail = "responsible: " + (", ".join(f"{path}:{line}" for path, line in sorted(named)) or "no line")
        if case.label == "disruptive" and not named & case.lines:
            outcome = "wrong line"
    elif report["unverified"]:
        first, *others = report["unverified"]
        detail = f"{first['file']}:{first['line']}: {first['text']}: {first['reason']}"
        if others:
            detail += f" (and {len(others)} more)"
    return Result(case=case, outcome=outcome, named=named, detail=detail, elapsed_s=elapsed_s)


def run_case(case: Case) -> Result:
    """Run the installed command in a new process, without the cache or worker processes."""
    program = Path(sys.executable).with_name("mcast")
    command = (str(program), "check-change", "--json", "--no-cache", "--jobs", "1", "old", "new")
    began_s = time.monotonic()
    try:
        process = subprocess.run(
            command, cwd=case.folder, capture_output=True, encoding="utf-8", timeout=TIMEOUT_S, check=False
        )
    except subprocess.TimeoutExpired:
        return Result(
            case=case, outcome="error", detail=f"no result after {TIMEOUT_S} s", elapsed_s=TIMEOUT_S
        )
    elapsed_s = time.monotonic() - began_s
    try:
        report = json.loads(process.stdout)
    except ValueError:
        report = {}
    if report.get("status") not in ("passed", "failed", "unverified"):
        last_line = process.stderr.strip().rpartition("\n")[2]
        detail = f"exit code {process.returncode}: {last_line}"
        return Result(case=case, outcome="error", detail=detail, elapsed_s=elapsed_s)
    return score(case, report, elapsed_s)


def count_expected(results: Sequence[Result], label: str) -> tuple[int, int]:
    """Return the number of commits with this label that have the expected outcome, and their total."""
    outcomes = [result.outcome for result in results if result.case.label == label]
    return outcomes.count(EXPECTED[label]), len(outcomes)


def format_summary(results: Sequence[Result]) -> Iterator[str]:
    """Yield the table of outcomes by label, the shares that have a target, and the run times."""
    counts = Counter((result.case.label, result.outcome) for result in results)
    yield f"{'label':<12}" + "".join(f"{heading:>12}" for heading in ("commits", *OUTCOMES))
    for label in LABELS:
        row = [counts[label, outcome] for outcome in OUTCOMES]
        yield f"{label:<12}" + "".join(f"{count:>12}" for count in (sum(row), *row))
    yield ""
    for label, (_, action) in MIN_SHARES.items():
        right, total = count_expected(results, label)
        if total:
            yield f"{label} commits that {action}: {right} of {total} ({right / total:.1%})"
    # A report that blames every changed line always includes the right one. This figure exposes such reports.
    blamed = [result for result in results if result.case.label == "disruptive" and result.named]
    if blamed:
        labelled = sum(len(result.named & result.case.lines) for result in blamed)
        named = sum(len(result.named) for result in blamed)
        yield f"lines named for disruptive commits that are labelled as responsible: {labelled} of {named}"
    times_s = [result.elapsed_s for result in results]
    yield f"time per commit: median {statistics.median(times_s):.1f} s, maximum {max(times_s):.1f} s"


def format_misses(results: Sequence[Result]) -> Iterator[str]:
    """Yield the label's reason and the check's explanation for each error or unexpected outcome."""
    for result in results:
        case = result.case
        if result.outcome == "error" or result.outcome != EXPECTED.get(case.label, result.outcome):
            yield f"{case.folder.name}: {case.label}, {result.outcome}"
            yield f"    label: {case.reason}"
            if result.detail:
                yield f"    check: {result.detail}"


def unmet_requirements(results: Sequence[Result]) -> Iterator[str]:
    """Yield a sentence for each requirement that the results do not meet."""
    if passed := sum(result.case.label == "disruptive" and result.outcome == "passed" for result in results):
        yield f"Disruptive commits that passed: {passed}."
    if errors := sum(result.outcome == "error" for result in results):
        yield f"Checks that ended without a result: {errors}."
    for label, (minimum, action) in MIN_SHARES.items():
        right, total = count_expected(results, label)
        if not total:
            yield f"The folder contains no {label} commit."
        elif right / total < minimum:
            yield f"Fewer than {minimum:.0%} of the {label} commits {action}."


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the benchmark, and return 1 if a requirement is not met."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("folder", type=Path, metavar="FOLDER", help="the folder of labelled commits")
    parser.add_argument("--clones", type=Path, metavar="CLONES", help="build FOLDER from these clones first")
    parser.add_argument("--jobs", type=int, default=1, metavar="N", help="parallel checks (default: 1)")
    parser.add_argument("--quiet", action="store_true", help="print only totals, without naming any commit")
    options = parser.parse_args(arguments)
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    try:
        if options.clones is not None:
            build_cases(SAMPLE, options.clones, options.folder)
        cases = [load_case(path) for path in sorted(options.folder.glob("[!.]*")) if path.is_dir()]
    except ValueError as error:
        parser.error(str(error))
    if not cases:
        parser.error(f"{options.folder} contains no commits; see --help for the folder format")
    with ThreadPoolExecutor(options.jobs) as pool:
        results = list(pool.map(run_case, cases))
    if not options.quiet and (misses := list(format_misses(results))):
        print(*misses, "", sep="\n")
    problems = list(unmet_requirements(results))
    print(*format_summary(results), "", *(problems or ["All requirements are met."]), sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())

"""The options, the result folders and the calls of ``mcast`` that both benchmarks share."""

import argparse
import json
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from fnmatch import fnmatch
from pathlib import Path
from typing import Any

from benchmarks.agreement.runbook_lab import REAL_PROGRAMS, STAND_INS, LabError, machine

_TIMEOUT_S = 2400


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of a case. ``problems`` is None if the case did not produce a passed runbook."""

    name: str
    summary: str
    problems: list[str] | None = None
    is_lab_error: bool = False

    @property
    def is_success(self) -> bool:
        return self.problems == []


class Product:
    """An ``mcast`` command, with the commit of the checkout in which it is installed."""

    def __init__(self, command: Path) -> None:
        self.command = command.absolute()
        git = ["git", "-C", self.command.parent, "rev-parse", "--short=8", "HEAD"]
        self.commit = (
            subprocess.run(git, capture_output=True, text=True, check=False).stdout.strip() or "unknown"
        )

    def run(self, arguments: Sequence[str], output: Path) -> str:
        """Run ``mcast`` in the folder of ``output``, unless that file already holds its output."""
        if not output.exists():
            done = subprocess.run(
                [self.command, *arguments],
                cwd=output.parent,
                capture_output=True,
                text=True,
                timeout=_TIMEOUT_S,
                check=False,
            )
            output.write_text(done.stdout or done.stderr)
        return output.read_text()

    def rehearse(self, arguments: Sequence[str], output: Path) -> dict[str, Any]:
        """Return the JSON document of a rehearsal. An error message becomes a verdict."""
        text = self.run(["rehearse", *arguments, "--json"], output)
        try:
            return json.loads(text)
        except ValueError:
            return {"status": "error", "verdict": text[-1000:]}


def run_cases(
    description: str, names: Iterable[str], run_case: Callable[[str, Product, Path], Outcome]
) -> list[Outcome]:
    """Parse the command line, run the selected cases, and print each outcome."""
    parser = argparse.ArgumentParser(
        description=description, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--case", action="append", help="run the cases that match this pattern; can be repeated"
    )
    parser.add_argument("--jobs", type=int, default=1, help="the number of cases that run at the same time")
    parser.add_argument(
        "--results", type=Path, help="keep the files here, and reuse the output of the same commit"
    )
    parser.add_argument(
        "--mcast", type=Path, default=Path(sys.executable).with_name("mcast"), help="the command to test"
    )
    arguments = parser.parse_args()
    selected = [name for name in names if any(fnmatch(name, pattern) for pattern in arguments.case or ["*"])]
    if not selected:
        parser.error(f"no case matches --case; the cases are {', '.join(names)}")
    if not machine.TOOLS.exists():
        parser.error(machine.MISSING_TOOLS)
    product = Product(arguments.mcast)
    print(f"commit: {product.commit}\nreal programs: {REAL_PROGRAMS}\nstand-ins: {STAND_INS}\n", flush=True)

    def run_and_print(name: str) -> Outcome:
        folder = (arguments.results or Path(scratch)).resolve() / name
        (folder / product.commit).mkdir(parents=True, exist_ok=True)
        try:
            outcome = run_case(name, product, folder)
        except (LabError, subprocess.TimeoutExpired) as error:
            outcome = Outcome(
                name, "the case could not be completed", [f"lab error: {error}"], is_lab_error=True
            )
        (folder / product.commit / "outcome.json").write_text(json.dumps(asdict(outcome), indent=1))
        print("\n    ".join([f"{name}: {outcome.summary}", *(outcome.problems or [])]), flush=True)
        return outcome

    with tempfile.TemporaryDirectory(prefix="mcast-") as scratch, ThreadPoolExecutor(arguments.jobs) as pool:
        return list(pool.map(run_and_print, selected))

"""Follow a page of the manual as a reader would: save its files, run its commands and compare their output.

A fenced block is a file if the sentence before it ends in "as `NAME`:". An indented line that starts with
``$`` is a command, and the indented lines below it are its output. ``...`` stands for any number of lines.
A command without that prompt has no output on the page, so only its exit code can be checked.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[2]
_STEP = re.compile(
    r"\sas\s`(?P<name>[\w.-]+)`:\n\n```\w+\n(?P<content>(?s:.*?))^```$"
    r"|^ {4}\$ (?P<command>.*)\n(?P<output>(?:\n?^ {4}(?!\$ ).*\n)*)"
    r"|^ {4}(?P<bare>(?:mcast|pytest|pip|python3|make|sudo|ssh|scp|git|cd|cp|sed) .*)$"
    r"|^```(?:sh|console)\n(?P<script>(?s:.*?))^```$",
    re.MULTILINE,
)
NOT_RUN = {
    r"\b(?:ssh|scp) ": "needs real nodes or switches",
    r"mcast-\*\.tar\.gz": "reads the archives of real nodes",
    r"\bpip install ": "installs packages; tests/installed installs the wheel instead",
    r"^pytest test_failover\.py": "needs keepalived; tests/lab/programs/test_manual_examples.py runs it",
    r"^make ": "runs this test suite or the bundled scenarios, as CI does",
}
"""The commands that ``follow`` never runs, each with its reason."""
EXIT_CODES_WITH_BARE_COMMANDS = {
    "docs/guides/check-change.md": [0, 0, 0, 1, 1, 0, 1, 1, 1],
    "docs/guides/diagnosing.md": [0, 1, 1, 0, 0, 0, 1, 1, 7],
    "docs/guides/rehearsing.md": [0, 1, 0, 1, 1, 1, 0, 1, 0],
    "docs/guides/testing-programs.md": [0, 0, 1, 0, 0, 0, 0],
}
"""The pages with commands that lack a prompt. They are too slow for CI, so ``make test-all`` runs them."""
_NEEDS_LAB = re.compile(
    r"mcast (run|fix|judge|rehearse) (?!.*--no-lab)|mcast .* --boot |pytest (?!.*--harness-backend model)"
)
_DURATION = re.compile(r" in [\d.]+ ?m?s\b( \(\d+:\d\d:\d\d\))?")
_RETRY_NOTE = re.compile(r"^ *note: retried .*\n", re.MULTILINE)
_PYTEST_RETRY_SECTION = re.compile(r"^=+ scenarios =+\n(?:.*\n)*?\d+ retr\w+ in total\n", re.MULTILINE)


def matches(shown: str, printed: str) -> bool:
    """Return whether the output of a command agrees with its transcript, apart from durations and retries."""
    printed = _PYTEST_RETRY_SECTION.sub("", printed)
    printed, retries = _RETRY_NOTE.subn("", printed)
    printed = printed.replace("[virtual seed=", "[netns seed=", retries)
    pattern = ""
    for line in _DURATION.sub("", shown).splitlines(keepends=True):
        pattern += r"(?:.*\n)*" if line == "...\n" else re.escape(line)
    return re.fullmatch(pattern, _DURATION.sub("", printed)) is not None


def save_files(page: str, folder: Path) -> None:
    """Save the last version of each file on a page."""
    for step in _STEP.finditer((ROOT / page).read_text(encoding="utf-8")):
        if step["name"]:
            (folder / step["name"]).write_text(step["content"], encoding="utf-8")


def reason_not_to_run(command: str) -> str:
    """Return the reason why no test runs a command, or an empty string."""
    return next((reason for pattern, reason in NOT_RUN.items() if re.search(pattern, command)), "")


def commands(page: str, kind: str) -> list[str]:
    """Return a page's commands of one kind: ``command`` (with a prompt), ``bare`` or ``script``."""
    steps = _STEP.finditer((ROOT / page).read_text(encoding="utf-8"))
    return [step[kind] for step in steps if step[kind]]


def _until_last_lab(steps: list[re.Match[str]]) -> list[re.Match[str]]:
    """Return the steps up to and including the last command that has a prompt and needs a lab."""
    with_lab = [index for index, step in enumerate(steps) if _NEEDS_LAB.match(step["command"] or "")]
    return steps[: with_lab[-1] + 1]


def follow(
    page: str, folder: Path, *, with_labs: bool, with_bare: bool = False, until_last_lab: bool = False
) -> list[int]:
    """Check the transcripts of a page in a folder, and return the exit codes of the commands that ran.

    ``with_bare`` also runs the commands that have no prompt. ``until_last_lab`` omits the rest of the page
    after the last command that needs a lab.
    """
    text = (ROOT / page).read_text(encoding="utf-8")
    environment = {**os.environ, "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"}
    steps = list(_STEP.finditer(text))
    if until_last_lab:
        steps = _until_last_lab(steps)
    exit_codes = []
    for step in steps:
        if step["name"]:
            (folder / step["name"]).write_text(step["content"], encoding="utf-8")
        command = step["command"] or (step["bare"] if with_bare else None)
        if not command or reason_not_to_run(command) or (_NEEDS_LAB.match(command) and not with_labs):
            continue
        if command.startswith("cd "):
            folder /= command.removeprefix("cd ")
            continue
        result = subprocess.run(
            ("sh", "-c", command), cwd=folder, env=environment, capture_output=True, text=True, check=False
        )
        shown = re.sub(r"(?m)^ {4}", "", step["output"]) if step["command"] else "...\n"
        assert matches(shown, result.stdout), f"{page}: $ {command}\n{result.stdout}{result.stderr}"
        exit_codes.append(result.returncode)
    return exit_codes

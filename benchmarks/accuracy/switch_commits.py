"""Write the commands for real commits of switch configurations, and replay them in both directions.

    python -m benchmarks.accuracy.switch_commits REPOSITORY... [--count N] [--skip N] [--verbose]

Each REPOSITORY is a Git repository that stores configurations of IOS, NX-OS, EOS, Junos or RouterOS. The
repositories take turns, and each contributes its commits in the order of their hashes. A commit counts if it
modifies a configuration that has ports, in more than its comments and layout. Only its first such file is
used.

The published result uses these GitHub repositories, in this order: ocf/rancid, Andreansx/Networking-lab,
arista-netdevops-community/atd-avd, JNPRAutomate/ansible-junos-evpn-vxlan and ksator/EVPN_DCI_automation. None
of them has NX-OS.

The commands are applied to the old file, and their undo is applied to the result. The benchmark fails if the
result is not the new file, if the undo does not restore the old file, if a printed line has a placeholder, or
if the writer raises an exception. Withheld commands are counted with their reasons. The replay uses the
product's own editor and parser, so it does not show that a real device accepts the commands.
"""

import argparse
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path

from _mcast.secrets import HIDDEN
from _mcast_site.emit.differences.verification import verify_commands
from _mcast_site.emit.differences.versions import supports
from _mcast_site.emit.differences.writer import settings_differ, write_change
from _mcast_site.ingest.configs.read import Configuration, detect_platform, read

OUTCOMES = ("commands", "with manual lines", "withheld", "wrong")
SUFFIXES = frozenset({"", ".cfg", ".conf", ".config", ".rsc", ".set", ".txt"})
MAX_FILES_PER_COMMIT = 3
MAX_CHARACTERS = 100_000


@dataclass(frozen=True, slots=True)
class Case:
    """Two versions of a file."""

    name: str
    old: Configuration
    new: Configuration


def git(repository: Path, *arguments: str) -> str:
    """Return the output of a command, which is empty if the clone lacks an object."""
    command = ("git", "-C", str(repository), *arguments)
    return subprocess.run(
        command, capture_output=True, encoding="utf-8", errors="replace", check=False
    ).stdout


def modified_files(repository: Path) -> dict[str, list[str]]:
    """Return the files that each commit modifies, and whose names may be those of configurations."""
    commits: dict[str, list[str]] = {}
    log = git(
        repository, "log", "--no-merges", "--no-renames", "--diff-filter=M", "--name-only", "--format=%x00%H"
    )
    for entry in log.split("\0")[1:]:
        commit, *paths = filter(None, entry.splitlines())
        commits[commit] = [
            path for path in paths if Path(path).suffix in SUFFIXES or path.startswith("configs/")
        ]
    return commits


def find_cases(repository: Path) -> Iterator[Case]:
    """Yield the commits of a repository that change a supported configuration."""
    for commit, paths in sorted(modified_files(repository).items()):
        for path in paths[:MAX_FILES_PER_COMMIT]:
            texts = [git(repository, "show", f"{version}:{path}") for version in (f"{commit}^", commit)]
            if max(map(len, texts)) > MAX_CHARACTERS or "{{" in texts[1] or not detect_platform(texts[1]):
                continue
            old, new = (read(text, path) for text in texts)
            if old and new and supports(old, new) and new.device.ports and settings_differ(old, new):
                yield Case(f"{commit[:7]}:{path}", old, new)
                break


def take_turns(repositories: Sequence[Path]) -> Iterator[Case]:
    """Yield one case of each repository in turn."""
    sources = [find_cases(repository) for repository in repositories]
    while sources:
        for source in list(sources):
            if case := next(source, None):
                yield case
            else:
                sources.remove(source)


def score(case: Case, *, is_verbose: bool) -> tuple[str, str]:
    """Return the outcome of a case and its explanation."""
    change = write_change(case.old, case.new)
    if change.withheld:
        return "withheld", change.withheld
    commands, undo = change.commands, change.undo
    if is_verbose:
        print(*commands.lines, *commands.manual, sep="\n")
    problems = verify_commands(case.old, commands.entered, undo.entered, case.new).problems
    if problems:
        return "wrong", problems[0]
    if any(HIDDEN in line for line in (*commands.lines, *undo.lines)):
        return "wrong", "a command contains a placeholder"
    manual = len(commands.manual) + len(undo.manual)
    detail = f"{len(commands.lines)} lines, {len(undo.lines)} to undo, {manual} manual"
    return "with manual lines" if manual else "commands", detail


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("repositories", nargs="+", type=Path, metavar="REPOSITORY")
    parser.add_argument("--count", type=int, default=50, help="the number of commits (default: 50)")
    parser.add_argument("--skip", type=int, default=0, help="the number of commits to skip first")
    parser.add_argument("--verbose", action="store_true", help="print the commands")
    options = parser.parse_args()

    counts: dict[str, Counter[str]] = {}
    for case in islice(take_turns(options.repositories), options.skip, options.skip + options.count):
        outcome, detail = score(case, is_verbose=options.verbose)
        counts.setdefault(case.new.platform.name, Counter())[outcome] += 1
        print(f"{outcome}: {case.new.platform.name} {case.name}: {detail}", flush=True)

    total = sum(counts.values(), Counter[str]())
    print(f"\n| Platform | {' | '.join(OUTCOMES)} |")
    for platform, own in (*sorted(counts.items()), ("all", total)):
        print(f"| {platform} | {' | '.join(str(own[outcome]) for outcome in OUTCOMES)} |")
    if total.total() < options.count:
        print(f"the repositories have only {total.total()} such commits; add another repository")
    return int(total["wrong"] > 0 or total.total() < options.count)


if __name__ == "__main__":
    sys.exit(main())

"""Replacements for the programs that cannot run in the lab. Each rejects any usage that it does not know."""

from benchmarks.agreement.runbook_lab.system import Result

UNKNOWN_USAGE = "the lab's stand-in does not support"


def reject(program: str, arguments: list[str]) -> Result:
    return Result(125, f"{UNKNOWN_USAGE}: {program} {' '.join(arguments)}\n")

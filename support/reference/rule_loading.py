"""Load firewall rules with the real tools and with the evaluator, and compare the results."""

import subprocess
from collections.abc import Sequence
from dataclasses import dataclass

from _mcast.engine.child_process import call_in_child
from _mcast.engine.netns.linux.userns import isolate
from _mcast.net.protocols.firewall.loading import load_doubts, load_ruleset
from _mcast.plan.settings.firewall import read_rules
from _mcast.plan.types.model import FirewallCommand

INTERFACES = ("eth0", "eth1")


@dataclass(frozen=True, slots=True, kw_only=True)
class LoadResult:
    """The error message of the real tool, and the evaluator's problems and doubts."""

    error: str
    objections: tuple[str, ...]

    @property
    def is_missed(self) -> bool:
        """Whether the evaluator accepts rules that the real tool rejects."""
        return bool(self.error) and not self.objections

    @property
    def is_false_alarm(self) -> bool:
        """Whether the evaluator objects to rules that the real tool loads."""
        return bool(self.objections) and not self.error


def compare_loading(tool: str, text: str) -> LoadResult | None:
    """Load rules in a new network namespace and in the evaluator.

    Return None if a scenario cannot contain the text, so that neither a lab nor a prediction would start.
    """
    try:
        commands = read_rules(tool, text)
    except ValueError:
        return None
    objections = load_ruleset(commands)[1] or load_doubts(commands, INTERFACES)
    return LoadResult(error=call_in_child(lambda: _load_in_isolation(commands)), objections=objections)


def _load_in_isolation(commands: Sequence[FirewallCommand]) -> str:
    isolate()
    if any(command.tool == "nft" for command in commands):
        argv = ["ip", "link", "add", INTERFACES[0], "type", "veth", "peer", "name", INTERFACES[1]]
        subprocess.run(argv, check=True, timeout=60)
    for command in commands:
        argv = [command.tool, *command.arguments]
        result = subprocess.run(
            argv,
            input=command.text,
            text=True,
            errors="replace",
            capture_output=True,
            check=False,
            timeout=60,
        )
        if result.returncode:
            return result.stderr.strip() or f"exit code {result.returncode}"
    return ""

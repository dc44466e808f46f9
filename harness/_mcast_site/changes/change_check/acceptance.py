"""The values of ``--accept``, and the next steps that turn an unverified result into a verdict."""

import re
import shlex
from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.errors import ArgumentError
from .causes import group_by_cause, join_places, split_places
from .line_diff import BOOT_REMEDY, Downtime, EndangeredNeed, Unverified
from .losses import PossibleLoss

Doubt = Unverified | Assumption

_LOCATION = re.compile(r"(?P<file>.+?)(?::(?P<first>\d{1,9})(?:-(?P<last>\d{1,9}))?)?", re.DOTALL)
_DOWNTIME = "downtime"
_MAX_OPTIONS = 20
"""The maximum number of ``--accept`` options that a next step prints without ``--all``."""
_NAME_TOOL = "add --network-tool with the tool that `dpkg -l ifupdown ifupdown2` shows"
_REMEDIES = {
    AssumptionCode.NETWORK_TOOL: _NAME_TOOL,
    AssumptionCode.USUAL_TOOL: _NAME_TOOL,
    AssumptionCode.ROOT_TIMERS: "add the configurations of the other switches, or use edge ports",
    AssumptionCode.KEPT_SETTING: "use mcast rehearse, whose runbook sets the value",
    AssumptionCode.UNCHECKED_ADDRESS: "check the change with corosync.conf and without --only-vlan",
    AssumptionCode.START_MISMATCH: "add the current switch configurations and archives to OLD",
    AssumptionCode.CLUSTER_MISMATCH: "give all nodes the same cluster configuration and key",
    AssumptionCode.NODE_PLACEMENT: "describe the nodes' ports, or add a neighbour table or a cabling file",
    AssumptionCode.NAME_RESOLUTION: "add the ring names to /etc/hosts on every node",
    AssumptionCode.SNOOPING_STATE: "add the switch configurations, or collect again with omping installed",
    AssumptionCode.PROFILE_VALUE: "measure the switch with mcast calibrate, and add --profile",
    AssumptionCode.MANUAL_COMMANDS: "add and remove in separate steps, or stop corosync during the step",
    AssumptionCode.UNKNOWN_EFFECT: "try the change on a spare port or switch first",
    AssumptionCode.UNMET_PRECONDITION: "meet the precondition of the switch's command first",
    AssumptionCode.MLAG_SUSPENSION: "connect each bond to both vPC peers, or stop corosync until both agree",
    AssumptionCode.TREE_RECONVERGENCE: "make the nodes' ports edge ports in an earlier step, if they are not",
    AssumptionCode.BOND_BALANCING: "use active-backup, or add a corosync link without the bond",
    AssumptionCode.HOST_LOAD: "repeat the rehearsal on an idle host, or in virtual time (see mcast doctor)",
    AssumptionCode.NOT_SIMULATED: "remove the cause that the report names",
}
"""The steps that remove an assumption, so that the user need not accept it."""


@dataclass(frozen=True, slots=True)
class AcceptArgument:
    """One value of ``--accept``: a whole file, a range of lines in a file, or the code of an assumption."""

    option: str
    files: tuple[Path, ...]
    lines: range | None
    parts: tuple[AcceptArgument, ...] = ()
    """The places in a value such as ``new/{pve1,pve2}/etc/fstab``."""

    def covers(self, doubt: Doubt) -> bool:
        """Return whether the value accepts a doubt.

        A doubt that has a code is accepted only by that code, and not together with the changes to its file.
        """
        if self.option == selector(doubt):
            return True  # The location may be inside an archive, where no path exists.
        if is_accepted(doubt, self.parts):
            return True
        if self.option == _DOWNTIME and isinstance(doubt, Downtime):
            return True
        if doubt.code is not None or not doubt.file:
            return False
        is_in_file = Path(doubt.file).absolute() in self.files
        return is_in_file and (self.lines is None or doubt.line in self.lines)


def parse_acceptance(option: str, old: Path, new: Path, tickets: Sequence[Path]) -> AcceptArgument:
    """Parse a value of ``--accept``. Raises ArgumentError if it is empty.

    If the given path does not exist, it is looked up in the NEW folder and among the tickets. A location
    without a line number also covers the file in the OLD folder.
    """
    match = _LOCATION.fullmatch(option)
    if match is None:
        raise ArgumentError(
            "accept", "the value is empty; write FILE, FILE:LINE or the code of an assumption"
        )
    file = Path(match["file"])
    folders = (Path(),) if file.exists() else (new,) if match["first"] else (old, new)
    lines = range(int(match["first"]), int(match["last"] or match["first"]) + 1) if match["first"] else None
    files = (*(folder / file for folder in folders), *(path for path in tickets if path.name == str(file)))
    parts = tuple(parse_acceptance(place, old, new, tickets) for place in split_places(option))
    return AcceptArgument(option, tuple(path.absolute() for path in files), lines, parts)


def is_accepted(doubt: Doubt, acceptances: Iterable[AcceptArgument]) -> bool:
    """Return whether any value of ``--accept`` covers a doubt."""
    return any(acceptance.covers(doubt) for acceptance in acceptances)


def selector(doubt: Doubt) -> str:
    """Return the value of ``--accept`` for a doubt, or an empty string if only its remedy resolves it."""
    if doubt.code is not None:
        return doubt.code.value
    if doubt.file:
        return f"{doubt.file}:{doubt.line}" if doubt.line else doubt.file
    return "" if _own_remedy(doubt) else AssumptionCode.NOT_SIMULATED.value


def advised_value(cause: Sequence[Doubt]) -> str:
    """Return the value of ``--accept`` for the doubts that have one cause."""
    if isinstance(cause[0], Downtime) and cause[0].code is None:
        return _DOWNTIME
    return join_places(map(selector, cause))


def acceptance_key(finding: Unverified) -> Hashable:
    """Return a value that differs between two findings at one line if different options accept them."""
    return finding.code, finding.loss if isinstance(finding, PossibleLoss) else None


def _own_remedy(doubt: Doubt) -> str:
    return doubt.remedy if isinstance(doubt, Unverified) else ""


def _remedy(doubt: Doubt) -> str:
    """Return the step that removes a doubt, or an empty string if the user can only review it."""
    if _own_remedy(doubt):
        return _own_remedy(doubt)
    if doubt.code is not None:
        return _REMEDIES.get(doubt.code, "")
    if not doubt.file:
        return _REMEDIES[AssumptionCode.NOT_SIMULATED]
    return ""


@dataclass(frozen=True, slots=True, kw_only=True)
class NextStep:
    """A ``remedy`` for some doubts, and the values that ``accept`` them instead. Either may be empty."""

    remedy: str
    accept: tuple[str, ...]
    unlisted: frozenset[str] = frozenset()
    """The values that would accept a doubt that only ``--all`` lists."""

    def describe(self, *, show_all: bool = False) -> str:
        """Return the step as a clause."""
        if not self.accept:
            return self.remedy
        listed = [value for value in self.accept if value not in self.unlisted]
        shown = self.accept if show_all else listed[:_MAX_OPTIONS]
        options = " ".join(f"--accept {shlex.quote(value)}" for value in shown)
        review = f"review and then accept with {options}"
        if not shown:
            review = "review the findings that --all lists"
        elif len(shown) < len(self.accept):
            review += f", and {len(self.accept) - len(shown)} more that --all lists"
        return f"{self.remedy}, or {review}" if self.remedy else review

    def as_data(self) -> dict[str, object]:
        """Return the step as a JSON object."""
        return {"remedy": self.remedy, "accept": list(self.accept)}


def list_next_steps(doubts: Sequence[Doubt], omitted: Sequence[Doubt] = ()) -> list[NextStep]:
    """Return the steps that together resolve all doubts, with one step for each remedy.

    ``omitted`` holds the doubts that a brief report does not list.
    """
    hiding = {selector(doubt) for doubt in doubts if isinstance(doubt, EndangeredNeed)}
    findings = [doubt for doubt in doubts if isinstance(doubt, Unverified)]
    causes = {cause[0]: cause for cause in group_by_cause(findings)}
    values_by_remedy: dict[str, list[str]] = {}
    unlisted = set()
    for doubt in doubts:
        cause: Sequence[Doubt] = causes.get(doubt, []) if isinstance(doubt, Unverified) else [doubt]
        if not cause:
            continue
        value = advised_value(cause) if hiding.isdisjoint(map(selector, cause)) else ""
        values_by_remedy.setdefault(_remedy(doubt), []).append(value)
        if value and omitted and any(map(parse_acceptance(value, Path(), Path(), ()).covers, omitted)):
            unlisted.add(value)
    steps = []
    for remedy, values in values_by_remedy.items():
        # If one of the doubts needs the remedy, accepting the others would not lead to a verdict.
        accept = tuple(dict.fromkeys(values)) if all(values) else ()
        steps.append(NextStep(remedy=remedy, accept=accept, unlisted=frozenset(unlisted)))
    return sorted(steps, key=lambda step: step.remedy != BOOT_REMEDY)  # A boot may settle the others too.


def step_for(cause: Sequence[Doubt], steps: Sequence[NextStep]) -> NextStep:
    """Return the part of the next steps that resolves one cause."""
    step = next(step for step in steps if step.remedy == _remedy(cause[0]))
    return replace(step, accept=(advised_value(cause),) if step.accept else ())


def next_step_lines(steps: Sequence[NextStep], *, show_all: bool) -> Iterator[str]:
    """Yield the section of a text report that lists the next steps, if there are any."""
    if steps:
        yield "To get a verdict:"
    for step in steps:
        yield f"  {step.describe(show_all=show_all)}"

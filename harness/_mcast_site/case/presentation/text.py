"""The terminal report of ``mcast diagnose``.

The default report fits on one screen. It always has the summary, the status of the model and the warnings
about the fix, and then as many details as fit. Its last line names the details that only ``--all`` shows.
"""

import textwrap
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from enum import Enum
from itertools import groupby

from _mcast.algorithms import group_by
from _mcast.analysis.verdicts.phrases import listed
from _mcast.assumptions import (
    Assumption,
    AssumptionCode,
    AssumptionKind,
    ranked_groups,
    summarize,
    summarize_groups,
)
from _mcast.errors import ExitCode
from _mcast.reporting.text.colour import Painter
from _mcast.terminal import MAX_PROSE_WIDTH, wrap
from _mcast.text import join_names
from _mcast.verdict.exemptions import Claim, Context, can_hide_failure
from .content import CaseCause, CaseEvent, CaseEvidence, CaseFix, CaseReport, FixAction, LineKind, Quote

MAX_LINES = 45
_WRITTEN_FILE_LINES = 2
_WRITTEN_FIX_LINES = 5
"""The lines that the command prints after the report, without and with ``--write-fix``."""
_MAX_DETAILED = 3
_MAX_EVIDENCE = 3
_MAX_QUOTES = 2
_MAX_QUOTE_LENGTH = 160
_MAX_OTHERS = 4
_MAX_EVENTS = 8
_MAX_STEPS = 4
_MAX_CHANGED_LINES = 12
_MAX_ASSUMPTIONS = 3
_MAX_UNEXPLAINED = 12
_STATED_AS_TRAFFIC = "needs-no-multicast"
_MAY_HIDE_FAULT = frozenset(
    {AssumptionCode.NODE_FAULT, AssumptionCode.UNEXPLAINED_STATE, AssumptionCode.FILE_NOT_READ}
)
"""The assumptions that do not put a verified fix in doubt, but can hide a second fault."""


class _Detail(Enum):
    """An optional part of the report, most important first. The value is its name in the last line."""

    COMMANDS = "the commands of the fix"
    EVIDENCE = "the evidence"
    ASSUMPTIONS = "the assumptions"
    UNDO = "the undo commands"
    ALTERNATIVES = "the alternatives"
    COINCIDING = "coinciding events"
    MORE_ASSUMPTIONS = "all assumptions"
    SCOPE = "the areas that were checked"
    MORE_EVIDENCE = "further evidence"
    TIMELINE = "all events"
    TRAFFIC = "the traffic in use"


_SUPPORTING = frozenset({_Detail.COINCIDING, _Detail.MORE_EVIDENCE, _Detail.TIMELINE, _Detail.TRAFFIC})
"""The details that a case with a verified fix does not need."""


def case_lines(report: CaseReport, painter: Painter, *, wants_all: bool) -> Iterator[str]:
    """Yield the lines of the report. Unless ``wants_all`` is true, the details are limited to one screen."""
    if wants_all:
        yield from _Text(report, painter, set(_Detail), wants_all=True).lines()
        return
    limit = MAX_LINES - (_WRITTEN_FIX_LINES if report.is_fix_requested else _WRITTEN_FILE_LINES)
    # A summary that refers to the coinciding events or the assumptions is incomplete without them.
    details = {_Detail.COINCIDING} if _Detail.COINCIDING.value in report.summary.action else set()
    if report.exit_code is ExitCode.UNVERIFIED:
        details.add(_Detail.ASSUMPTIONS)
    for detail in _Detail:
        is_needed = detail not in _SUPPORTING or not _is_settled(report)
        if is_needed and len(list(_Text(report, painter, {*details, detail}).lines())) <= limit:
            details.add(detail)
    yield from _Text(report, painter, details).lines()


def _is_settled(report: CaseReport) -> bool:
    """Return whether the cause is known, and a verified fix covers every fault."""
    is_fixed = report.fix is not None and report.fix.is_verified and not report.fix.remaining
    return is_fixed and report.exit_code is ExitCode.FAILED and report.distinguish is None


def _is_chosen_to_match(entry: Assumption) -> bool:
    """Return whether an assumption is a value or a switch that the evidence selects, and so cannot test."""
    return bool(entry.parameter("selected")) or entry.code is AssumptionCode.GENERIC_SWITCH


def _can_change_result(entry: Assumption, report: CaseReport) -> bool:
    """Return whether an assumption matters. Reproducing and removing a symptom has tested most guesses."""
    if entry.code in _MAY_HIDE_FAULT or _is_chosen_to_match(entry):
        return True
    is_tested = _is_settled(report) or entry.kind is AssumptionKind.STAND_IN
    return not is_tested or can_hide_failure(entry, Context(Claim.DIAGNOSIS))


class _Text:
    """Formats a report with some of its details, and records the details that it omits."""

    def __init__(
        self, report: CaseReport, painter: Painter, details: Collection[_Detail], *, wants_all: bool = False
    ) -> None:
        self._report = report
        self._painter = painter
        self._details = details
        self._wants_all = wants_all
        self._omitted: set[_Detail] = set()
        self._quoted: set[Quote] = set()

    def lines(self) -> Iterator[str]:
        """Yield the lines of the report."""
        report = self._report
        findings = (
            self._causes,
            self._coinciding,
            self._timeline,
            self._model,
            self._replica,
            self._incident,
        )
        # The commands follow the summary, unless the cause has to be confirmed first.
        is_due = report.fix is not None and bool(report.fix.steps) and report.distinguish is None
        sections = (self._fix, *findings) if is_due else (self._next_check, *findings, self._fix)
        yield from self._summary()
        for section in (*sections, self._scope, self._assumptions, self._omissions):
            if lines := list(section()):
                yield from ("", *lines)

    def _shows(self, detail: _Detail) -> bool:
        """Return whether to print a detail that the case has. Otherwise, record its omission."""
        if detail not in self._details:
            self._omitted.add(detail)
        return detail in self._details

    def _count(self, items: Sequence[object], limit: int, detail: _Detail) -> int:
        """Return the number of items to print, and record the omission of the others."""
        if self._wants_all or len(items) <= limit:
            return len(items)
        self._omitted.add(detail)
        return limit

    def _is_stated(self, text: str) -> bool:
        """Return whether to omit a text because the summary contains it."""
        summary = self._report.summary
        return not self._wants_all and text in f"{summary.impact}\n{summary.cause}\n{summary.action}"

    def _omissions(self) -> Iterable[str]:
        omitted = set(self._omitted)
        if _Detail.EVIDENCE in omitted:
            omitted.discard(_Detail.MORE_EVIDENCE)
        if _Detail.ASSUMPTIONS in omitted:
            omitted.discard(_Detail.MORE_ASSUMPTIONS)
        names = [detail.value for detail in _Detail if detail in omitted]
        return wrap("", f"Use --all for {join_names(names)}.") if names else ()

    # --- summary and causes -----------------------------------------------------------------------------

    def _summary(self) -> Iterator[str]:
        summary, check = self._report.summary, self._report.distinguish
        yield from wrap("Impact: ", summary.impact)
        lines = wrap("Cause:  ", summary.cause)
        yield from map(self._painter.wrong, lines) if self._report.exit_code is ExitCode.FAILED else lines
        # The command follows on a separate line, from which it can be pasted.
        action = summary.action.replace(f"`{check.command}`", "the next check") if check else summary.action
        yield from wrap("Action: ", action)

    def _next_check(self) -> Iterator[str]:
        if (check := self._report.distinguish) is not None:
            at = "" if self._is_stated(check.at) else check.at
            yield from _check("Next check: ", check.command, at, check.tells)

    def _causes(self) -> Iterator[str]:
        """Show the evidence for the probable causes, or else for the first alternatives. List the others."""
        report = self._report
        independent = [cause for cause in report.causes if not cause.is_effect]
        best = [cause for cause in independent if cause.certainty == "probable"] or independent
        detailed = report.causes if self._wants_all else best[:_MAX_DETAILED]
        for number, cause in enumerate(detailed, start=1):
            is_short = cause.location and len(cause.location) < MAX_PROSE_WIDTH // 2
            place = f"; {cause.location}" if is_short else ""
            evidence = list(self._evidence(cause))
            is_summarised = cause.certainty == "probable" or self._is_stated(cause.title)
            if self._wants_all or len(detailed) > 1 or not is_summarised:
                yield from wrap(f"{number}. ", f"{cause.title} ({cause.certainty}{place})")
            elif evidence:
                yield "Evidence:"
            yield from evidence
        yield from self._other_causes([cause for cause in report.causes if cause not in detailed])

    def _other_causes(self, causes: Sequence[CaseCause]) -> Iterator[str]:
        report = self._report
        effects = [cause.title for cause in causes if cause.is_effect]
        if effects and self._shows(_Detail.MORE_EVIDENCE):
            yield from self._list("Effects:      ", effects, _MAX_OTHERS, _Detail.MORE_EVIDENCE)
        others = [cause for cause in causes if not cause.is_effect]
        has_faults = any(cause.certainty == "probable" for cause in others)
        if others and (has_faults or (report.distinguish is not None and self._shows(_Detail.ALTERNATIVES))):
            titles = [cause.title for cause in others]
            yield from self._list("Other causes: ", titles, _MAX_OTHERS, _Detail.ALTERNATIVES)
        elif others:
            self._omitted.add(_Detail.ALTERNATIVES)
        notes = [note.title for note in report.notes if self._wants_all or note.key != _STATED_AS_TRAFFIC]
        yield from self._list("Notes:        ", notes, _MAX_OTHERS, _Detail.MORE_EVIDENCE)

    def _list(self, label: str, texts: Sequence[str], limit: int, detail: _Detail) -> Iterator[str]:
        """Yield the first texts of a list under one label."""
        count = self._count(texts, limit, detail)
        for index, text in enumerate(texts[:count]):
            yield from wrap(" " * len(label) if index else label, text)
        if count < len(texts):
            yield f"{' ' * len(label)}and {len(texts) - count} more"

    def _evidence(self, cause: CaseCause) -> Iterator[str]:
        if not self._shows(_Detail.EVIDENCE):
            return
        limit = _MAX_EVIDENCE if _Detail.MORE_EVIDENCE in self._details else 1
        supports = [entry for entry in cause.supports if not self._repeats_model(entry)]
        if limit == 1 and supports and not supports[0].quotes:
            limit = 2  # An absent setting has no line to quote, so add the next piece of evidence.
        for entry in supports[: self._count(supports, limit, _Detail.MORE_EVIDENCE)]:
            is_repeated = entry is not supports[0] and entry.quotes and self._quoted.issuperset(entry.quotes)
            if self._wants_all or not is_repeated:
                yield from self._finding("+", entry)
        for entry in cause.against[: self._count(cause.against, _MAX_EVIDENCE, _Detail.MORE_EVIDENCE)]:
            yield from self._finding("against", entry)
        check = cause.check
        is_new = self._wants_all or check != self._report.distinguish
        if check is not None and is_new and self._shows(_Detail.MORE_EVIDENCE):
            yield from _check("   confirm ", check.command, check.at, check.tells)

    def _repeats_model(self, entry: CaseEvidence) -> bool:
        """Return whether a finding only restates a prediction that the model's section explains."""
        reproduction = self._report.reproduction
        is_explained = bool(reproduction.explanation and reproduction.predicted) and not self._wants_all
        return is_explained and not entry.quotes and reproduction.predicted in entry.text

    def _finding(self, label: str, entry: CaseEvidence) -> Iterator[str]:
        yield from wrap(f"   {label:<8}", entry.text)
        count = len(entry.quotes) if self._wants_all else min(len(entry.quotes), _MAX_QUOTES)
        omitted = entry.omitted + len(entry.quotes) - count
        self._quoted.update(entry.quotes[:count])
        for index, quote in enumerate(entry.quotes[:count], start=1):
            more = f" (and {omitted} more)" if omitted and index == count else ""
            yield f"             {quote.location}{more}"
            if quote.text:
                is_cut = len(quote.text) > _MAX_QUOTE_LENGTH and not self._wants_all
                yield f"             | {quote.text[:_MAX_QUOTE_LENGTH] + '...' if is_cut else quote.text}"

    # --- events and experiments -------------------------------------------------------------------------

    def _coinciding(self) -> Iterator[str]:
        quoted = {quote.location for quote in self._quoted}
        events = [event for event in self._report.coinciding if event.location not in quoted]
        if _Detail.COINCIDING.value in self._report.summary.action:
            events = list(self._report.coinciding)
        if events and self._shows(_Detail.COINCIDING):
            yield "Coinciding events (unusual log lines, which may be unrelated):"
            for event in events:
                yield f"  | {event.text}  ({', '.join(filter(None, (event.timing, event.location)))})"

    def _timeline(self) -> Iterator[str]:
        report = self._report
        if not report.events or not self._shows(_Detail.TIMELINE):
            return
        shown = report.events if self._wants_all else _main_events(report.events)
        total = len(report.events) + report.omitted_events
        if len(shown) < len(report.events):
            self._omitted.add(_Detail.TIMELINE)
        if shown:
            yield f"Timeline ({len(shown)} of {total} events):" if len(shown) < total else "Timeline:"
        for event in shown:
            hosts = f"{listed(event.hosts, most=3)}: " if event.hosts else ""
            planned = " (planned)" if event.severity == "planned" else ""
            yield from wrap(f"  {event.time}  " if event.time else "  ", f"{hosts}{event.text}{planned}")

    def _model(self) -> Iterator[str]:
        report, reproduction = self._report, self._report.reproduction
        if not report.model_status:
            return
        yield f"Model: {report.model_status}"
        is_match = report.model_status == "reproduced"
        is_conditional = bool(reproduction.replayed) or any(map(_is_chosen_to_match, report.assumptions))
        if self._wants_all or is_conditional or not (is_match and _is_settled(report)):
            yield from wrap("  ", reproduction.text)
        if self._wants_all or (reproduction.predicted and not is_match):
            is_same = reproduction.predicted == reproduction.observed != ""
            yield from wrap("  observed:   ", reproduction.observed)
            yield from wrap("  predicted:  ", "the same" if is_same else reproduction.predicted)
        # Other evidence makes the model's explanation optional.
        is_main = any(self._repeats_model(entry) for cause in report.causes for entry in cause.supports[:1])
        if reproduction.explanation and self._shows(_Detail.EVIDENCE if is_main else _Detail.MORE_EVIDENCE):
            for text in reproduction.explanation:
                yield from wrap("  because:    ", text)
        for text in reproduction.replayed:
            yield from wrap("  replayed:   ", text)

    def _replica(self) -> Iterator[str]:
        if (replica := self._report.replica) is None:
            return
        yield f"Replica: {replica.status.value.replace('-', ' ')}"
        yield from wrap("  ", replica.text)
        yield from wrap("  restored:   " if replica.hypotheses else "  result:     ", replica.state)
        for number, hypothesis in enumerate(replica.hypotheses):
            if not number or self._shows(_Detail.ALTERNATIVES):
                yield from wrap("  or:         " if number else "  injected:   ", hypothesis.text)
                yield f"                on {hypothesis.devices[0]}: {hypothesis.command}"
                yield from wrap("                ", f"confirmed if {hypothesis.confirmed_if}")

    def _incident(self) -> Iterator[str]:
        if (incident := self._report.incident) is None:
            return
        yield f"Replay of the incident: {incident.status.value.replace('-', ' ')}"
        yield from wrap("  ", incident.text)
        if incident.trigger is not None:
            yield from wrap("  trigger:    ", f"{incident.trigger.text} ({incident.trigger.origin})")
        if incident.weakness is not None and not self._is_stated(incident.weakness.text):
            yield from wrap("  weakness:   ", incident.weakness.text)
        steps = [
            f"{step.time_s:g} s: {step.text} ({', '.join(filter(None, (step.origin, step.location)))})"
            for step in incident.steps
        ]
        if steps and self._shows(_Detail.MORE_EVIDENCE):
            yield from self._list("  steps:      ", steps, _MAX_EVENTS, _Detail.MORE_EVIDENCE)
        yield from self._list("  differs:    ", incident.differences, _MAX_OTHERS, _Detail.MORE_EVIDENCE)
        remedies = [f"{each.text} ({each.result})" for each in incident.remedies]
        if remedies and self._shows(_Detail.ALTERNATIVES):
            yield from self._list("  remedies:   ", remedies, len(remedies), _Detail.ALTERNATIVES)

    # --- fix --------------------------------------------------------------------------------------------

    def _fix(self) -> Iterator[str]:
        report, fix = self._report, self._report.fix
        if fix is None:
            return
        if fix.text in report.summary.action and not fix.steps:  # The summary has already stated the fix.
            for fault in fix.remaining:
                yield from () if self._is_stated(f"Not covered: {fault}") else wrap("Not covered: ", fault)
            for note in fix.notes:
                yield from wrap("Note: ", note)
            return
        condition = ", if the first cause is confirmed" if report.distinguish is not None else ""
        proof = f"verified in the {fix.tested_in}" if fix.is_verified else "not verified"
        yield f"Fix ({proof}{condition}):"
        if fix.text not in report.summary.action:
            yield from wrap("  ", fix.text)
        if fix.steps and self._shows(_Detail.COMMANDS):
            yield from self._outline(fix) if fix.outline else self._steps(fix)
        for fault in fix.remaining:
            yield from () if self._is_stated(f"Not covered: {fault}") else wrap("  not covered: ", fault)
        for note in fix.notes:
            yield from wrap("  note: ", note)
        if fix.steps and not report.is_fix_requested:
            yield from wrap("  next: ", fix.change.describe())

    def _outline(self, fix: CaseFix) -> Iterator[str]:
        for action in fix.outline:
            yield from self._action(f"{action.place}:", action)
        for action in fix.undo if fix.undo and self._shows(_Detail.UNDO) else ():
            yield from self._action(f"to undo the fix, {action.place}:", action)

    def _action(self, heading: str, action: FixAction) -> Iterator[str]:
        """Yield the lines of an action, with a label before each run of lines of the same kind."""
        yield f"  {heading}"
        for kind, texts in action.blocks:
            label = f"    {'' if kind is LineKind.CHANGE else kind:<8}"
            if kind is LineKind.NOTE:
                yield from wrap(label, " ".join(texts))
                continue
            limit = _MAX_CHANGED_LINES if kind is LineKind.CHANGE else len(texts)
            count = self._count(texts, limit, _Detail.COMMANDS)
            for index, text in enumerate(texts[:count]):
                yield f"{' ' * len(label) if index else label}{text}"
            if count < len(texts):
                yield f"{' ' * len(label)}and {len(texts) - count} more lines"

    def _steps(self, fix: CaseFix) -> Iterator[str]:
        """Yield the steps of a fix that has no outline. Equal steps on several devices are shown once."""
        steps = []
        for common, group in groupby(fix.steps, key=lambda step: replace(step, device="")):
            steps.append(replace(common, device=listed(step.device for step in group)))
        count = self._count(steps, _MAX_STEPS, _Detail.COMMANDS)
        for step in steps[:count]:
            text = "" if step.text == fix.text else step.text.removesuffix(f" on {step.device}")
            if text or step.commands or step.persist or step.verify or step.notes:
                yield from wrap("  ", f"on {step.device}: {text}" if step.device else text)
            undo = step.undo if step.undo and self._shows(_Detail.UNDO) else ()
            for label, lines in (("apply", step.commands), ("undo", undo), ("persist", step.persist)):
                yield from (f"    {'' if index else label:<8}{line}" for index, line in enumerate(lines))
            yield from wrap("    verify  ", step.verify)
            yield from wrap("    note    ", "; ".join(step.notes))
        if count < len(steps):
            yield f"  and {len(steps) - count} more steps"

    # --- scope and assumptions --------------------------------------------------------------------------

    def _scope(self) -> Iterator[str]:
        report = self._report
        is_open = report.distinguish is not None or not report.causes
        if self._wants_all or (is_open and report.traffic and self._shows(_Detail.TRAFFIC)):
            yield from wrap("Traffic:      ", report.traffic)
        if self._wants_all or (not report.causes and self._shows(_Detail.SCOPE)):
            yield from wrap("Checked:      ", "; ".join(report.checked))
            yield from wrap("Not checked:  ", "; ".join(report.not_checked))

    def _assumptions(self) -> Iterator[str]:
        report = self._report
        if self._wants_all:
            yield from ("Assumptions:",) if report.assumptions else ()
            for line in summarize(report.assumptions, limit=None):
                yield from wrap("  - ", line)
            return
        # The rules and the model can report the same line under different codes.
        entries = {str(entry): entry for entry in report.assumptions if _can_change_result(entry, report)}
        if len(entries) < len(set(map(str, report.assumptions))):
            self._omitted.add(_Detail.MORE_ASSUMPTIONS)
        if not entries:
            return
        if not self._shows(_Detail.ASSUMPTIONS):
            yield f"Assumptions that can change the result: {len(entries)}"
            return
        limit = _MAX_ASSUMPTIONS
        if report.exit_code is ExitCode.UNVERIFIED:
            # The verdict rests on these lines, so only copies of the same line are folded into one.
            copies = group_by(entries.values(), lambda entry: (entry.text or entry.location, entry.reason))
            groups = list(copies.values())
            limit = _MAX_UNEXPLAINED if _Detail.MORE_ASSUMPTIONS in self._details else limit
        else:
            groups = ranked_groups(entries.values(), limit, report.nodes)
        yield "Assumptions that can change the result:"
        for line in summarize_groups(groups, self._count(groups, limit, _Detail.MORE_ASSUMPTIONS)):
            yield from wrap("  - ", textwrap.shorten(line, 3 * MAX_PROSE_WIDTH, placeholder="..."))


def _check(label: str, command: str, at: str, tells: str) -> Iterator[str]:
    yield f"{label}{command}" + (f"  ({at})" if at else "")
    yield from wrap(" " * len(label), tells)


def _main_events(events: Sequence[CaseEvent]) -> list[CaseEvent]:
    """Return the unplanned events of the diagnosed incidents.

    A long list is reduced to its first and last events and to any fencing.
    """
    unplanned = [event for event in events if event.severity != "planned"]
    shown = [event for event in unplanned if event.is_current] or unplanned[-_MAX_EVENTS:]
    if len(shown) > _MAX_EVENTS:
        fencing: dict[object, CaseEvent] = {}
        for event in shown[_MAX_EVENTS - 2 : -2]:
            if event.is_fencing:  # A cluster manager repeats its request until the fencing succeeds.
                fencing.setdefault((event.hosts, event.text), event)
        shown[_MAX_EVENTS - 2 : -2] = fencing.values()
    return shown

"""Format the result of ``mcast audit`` as text, JSON data or HTML."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from _mcast.algorithms import group_by
from _mcast.analysis.verdicts import phrases
from _mcast.analysis.verdicts.model import Status
from _mcast.reporting.text.assumptions import block, counted
from _mcast.reporting.text.colour import Painter
from _mcast.scenario.source.duration import text as seconds
from _mcast.terminal import fit_terminal, wrap
from _mcast_site.search.audit.impact import describe
from _mcast_site.search.audit.model import AuditResult, AuditStatus, FailureTrial, Finding
lazy from _mcast.reporting.html.templating import render_template

_FORMAT_VERSION = 1
_MAX_LISTED = 3


@dataclass(frozen=True, slots=True, kw_only=True)
class Report:
    """An audit result, with the command that reproduces each finding."""

    result: AuditResult
    commands: tuple[str, ...]

    @property
    def rows(self) -> list[tuple[Finding, str]]:
        """Each finding with its command."""
        return list(zip(self.result.findings, self.commands, strict=True))

    @property
    def verdict(self) -> str:
        """The result in one sentence."""
        result = self.result
        name = result.cluster_name or result.cluster
        cluster = f'the cluster "{name}" ({phrases.count(len(result.nodes), "node")})'
        harmful, tried = sum(len(finding.trials) for finding in result.findings), len(result.trials)
        match result.status:
            case AuditStatus.UNHEALTHY:
                return f"No failure was tried, because {cluster} is unhealthy before any failure."
            case AuditStatus.INTERRUPTED:
                return f"{tried} of {result.planned} failures were tried; {harmful} of them harm {cluster}."
            case AuditStatus.FAILED:
                return f"{harmful} of {tried} failures {'harms' if harmful == 1 else 'harm'} {cluster}."
            case AuditStatus.UNVERIFIED if harmful:
                return (
                    f"{harmful} of {tried} failures may harm {cluster}, unless ignored settings prevent it."
                )
            case AuditStatus.UNVERIFIED:
                return f"None of {tried} failures harms {cluster}, but the model may hide some harm."
            case _:
                return f"None of {tried} failures harms {cluster}."

    @property
    def notes(self) -> list[str]:
        """Notes on the simulated failures and the criteria used to evaluate them."""
        result = self.result
        notes = [f"Before any failure, corosync {note}." for note in result.dead_link_notes]
        if not result.trials:
            return notes
        kinds = Counter(_kind(trial) for trial in result.trials)
        notes.append(f"Tried: {', '.join(f'{number} {kind}' for kind, number in kinds.items())}.")
        notes.append(
            f"Each failure was observed for {seconds(result.observed_s)}. A pause of up to "
            f"{seconds(result.max_pause_s)} counts as harmless."
        )
        harmless = [(trial.impact, trial) for trial in result.trials if trial.impact and not trial.severity]
        impact, trial = max(harmless, key=lambda pair: pair[0].pause_s, default=(None, None))
        if impact is not None and trial is not None and impact.pause_s:
            margin = f" ({impact.fencing})" if impact.fencing else ""
            notes.append(
                f"The longest harmless pause is {seconds(impact.pause_s)}, when {trial.failure.text}{margin}."
            )
        if not result.fencing:
            notes.append("Fencing was not evaluated; select a policy with --fencing.")
        return notes

    @property
    def unverified(self) -> dict[str, list[FailureTrial]]:
        """The unverified trials, keyed by the reason."""
        return group_by(self.result.unverified, lambda trial: trial.doubt)


def format_text(report: Report, *, colour: bool = False, all_assumptions: bool = False) -> str:
    """Format the report for a terminal."""
    result, painter = report.result, Painter(on=colour)
    label = {
        AuditStatus.PASSED: painter.status(Status.PASSED),
        AuditStatus.UNVERIFIED: painter.unverified(),
    }.get(result.status, painter.wrong(result.status.name))
    heading = f"{counted(result.doubts)} could hide a harmful failure:" if result.doubts else ""
    sections = (
        [
            fit_terminal(f"{label}  {report.verdict}"),
            *(line for text in result.unhealthy for line in wrap("  ", text)),
        ],
        list(_table(report)),
        list(_unverified(report)),
        list(map(fit_terminal, block(result.doubts, show_all=all_assumptions, heading=heading))),
        list(map(fit_terminal, block(result.assumptions, show_all=all_assumptions))),
        [line for note in report.notes for line in wrap("", note)],
    )
    return "\n\n".join("\n".join(lines) for lines in sections if lines)


def _table(report: Report) -> Iterator[str]:
    if not report.rows:
        return
    width = max(len("Severity"), *(len(finding.severity.label) for finding, _ in report.rows))
    indent = " " * (width + 6)
    yield f" #  {'Severity':<{width}}  Failure"
    for rank, (finding, command) in enumerate(report.rows, 1):
        worst, *others = finding.trials
        assert worst.impact is not None
        yield from ("",) if rank > 1 else ()
        yield from wrap(f"{rank:>2}  {finding.severity.label:<{width}}  ", worst.failure.text)
        details = {
            "Effect": finding.effect,
            "Doubt": finding.doubt and f"This finding is unverified: {finding.doubt}",
            "Fencing": worst.impact.fencing,
            "Similar": _listed(others),
            "Remedy": f"{finding.remedy.text} ({_remedy_state(finding)})",
        }
        for name, text in details.items():
            yield from wrap(f"{indent}{name + ':':<11}", text)
        if command:
            yield f"{indent}Reproduce: {command}"


def _unverified(report: Report) -> Iterator[str]:
    if report.unverified:
        yield "These failures could not be verified:"
    for reason, trials in report.unverified.items():
        yield from wrap("  - ", f"{_listed(trials)}: {reason}")


def _listed(trials: list[FailureTrial]) -> str:
    more = [f"and {len(trials) - _MAX_LISTED} more"] if len(trials) > _MAX_LISTED else []
    return "; ".join((*(trial.failure.text for trial in trials[:_MAX_LISTED]), *more))


def _remedy_state(finding: Finding) -> str:
    if remaining := finding.remedy.remaining:
        return f"confirmed by simulation, except for: {'; '.join(failure.text for failure in remaining)}"
    return "confirmed by simulation" if finding.remedy.is_simulated else "not confirmed"


def _kind(trial: FailureTrial) -> str:
    return trial.failure.kinds[0].value if len(trial.failure.kinds) == 1 else "pairs"


def format_data(report: Report) -> dict[str, Any]:
    """Return the report as JSON data."""
    result = report.result
    return {
        "format": _FORMAT_VERSION,
        "status": result.status.value,
        "exit_code": int(result.exit_code),
        "summary": report.verdict,
        "cluster": result.cluster,
        "nodes": result.nodes,
        "fencing": result.fencing or None,
        "max_pause_s": result.max_pause_s,
        "observed_s": result.observed_s,
        "planned": result.planned,
        "unhealthy": result.unhealthy,
        "dead_links": result.dead_links,
        "findings": [
            {
                "rank": rank,
                "severity": finding.severity.label,
                "failures": [trial.failure.name for trial in finding.trials],
                "effect": finding.effect,
                "unverified": finding.doubt or None,
                "remedy": finding.remedy.text,
                "remedy_simulated": finding.remedy.is_simulated,
                "remedy_remaining": [failure.name for failure in finding.remedy.remaining],
                "remedy_change": finding.remedy.change.as_data(),
                "command": command,
            }
            for rank, (finding, command) in enumerate(report.rows, 1)
        ],
        "failures": [_trial_data(trial) for trial in result.trials],
        "assumptions": [
            assumption.as_data() | {"can_hide_failure": assumption in result.doubts}
            for assumption in (*result.doubts, *result.assumptions)
        ],
    }


def _trial_data(trial: FailureTrial) -> dict[str, Any]:
    failure, impact = trial.failure, trial.impact
    data: dict[str, Any] = {
        "name": failure.name,
        "kinds": [kind.value for kind in failure.kinds],
        "text": failure.text,
        "steps": failure.steps,
        "recovery": failure.recovery,
        "blocking_ports": [
            {"port": port.name, "delay_s": port.delay_s, "line": port.line} for port in failure.blocking_ports
        ],
        "severity": None if impact is None else trial.severity.label,
        "unverified": next(map(str, trial.ignored), None) if trial.severity else trial.doubt or None,
    }
    fields = ("pause_s", "recovers", "separated", "without_quorum", "fenced", "at_risk")
    return data if impact is None else data | {name: getattr(impact, name) for name in fields}


def format_html(report: Report) -> str:
    """Format the report as a self-contained HTML page."""
    status = report.result.status
    style = {AuditStatus.UNHEALTHY: "failed", AuditStatus.INTERRUPTED: "inconclusive"}.get(
        status, status.value
    )
    return render_template(
        "audit.html",
        title=f"Cluster audit: {status}",
        styles=("audit.css",),
        report=report,
        result=report.result,
        status_class=style,
        describe=describe,
        remedy_state=_remedy_state,
    )

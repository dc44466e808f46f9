"""Turn the settings whose reset heals a replica into the causes of a case."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast.algorithms import group_by
from _mcast.terminal import replace_unprintable
from _mcast_site.diagnosis.cause_types import Cause, CauseEvidence, FaultSite, KnownCause, Level
from _mcast_site.diagnosis.ranking import is_strong
from _mcast_site.diagnosis.rule_types import Weight
from _mcast_site.facts.experiments import ResetSetting
from _mcast_site.facts.names import join_names
from _mcast_site.facts.observation import Place
from _mcast_site.replica.investigation import Investigation
from _mcast_site.replica.kernel_state.model import DeviceChange, Suspect
from ..attribution import changed_sites
from .fix_steps import remedy
from .hypotheses import RESTORED_CAUSES

CAUSE_KEY = "replica-experiment"
NO_VOTE_KEY = "qdevice-no-vote"
_BLOCKING_CAUSES = (*RESTORED_CAUSES, "address-missing")


def found_causes(investigation: Investigation, *, is_reproduced: bool) -> Iterator[Cause]:
    """Yield a cause for each setting. Settings that come from one shared file form a single cause."""
    findings = investigation.findings
    effect = f"disrupts {investigation.replica.application.name}"
    if investigation.replica.queriers:  # The replica is healthy on switches that do not snoop.
        effect += " by blocking IGMP or MLD"
    repairs = dict(findings.corrections)
    groups = _group_by_source(findings.causes, repairs)
    others = " and the other causes" if len(groups) > 1 else ""
    outcome = "is healthy" if findings.heals else "loses fewer probes"
    text = f"the replica fails with this setting, and {outcome} after resetting only it{others}"
    for source, suspects in groups.items():
        host_names = {suspect.host for suspect in suspects}
        hosts = join_names(sorted(host_names))
        # The source is the path of a shared file, or else the group's only setting.
        subject = f"the rule set from {source}" if isinstance(source, str) else source.text
        distinct_sites = dict.fromkeys(_site(suspect) for suspect in suspects)
        kind = KnownCause(
            key=CAUSE_KEY,
            title=replace_unprintable(f"on {hosts}, {subject} {effect}"),
            command="",
            tells="",
            remedy=remedy(suspects[0], repairs.get(suspects[0])),
        )
        yield Cause(
            kind=kind,
            score=Weight.PROVES if is_reproduced else Weight.FITS,
            supports=(CauseEvidence(text=text, facts=tuple(_settings(suspects)), weight=Weight.PROVES),),
            against=(),
            doubtful=not is_reproduced,
            sites=tuple(distinct_sites),
        )


def _group_by_source(
    suspects: Sequence[Suspect], repairs: dict[Suspect, DeviceChange]
) -> dict[Suspect | str, list[Suspect]]:
    """Group the settings by the path of the shared file that creates them. Any other is its own key."""

    def source(suspect: Suspect) -> Suspect | str:
        lasting = repairs.get(suspect, suspect.reset).lasting
        return lasting.path if lasting is not None and lasting.is_shared else suspect

    return group_by(suspects, source)


def _settings(suspects: Sequence[Suspect]) -> Iterator[ResetSetting]:
    """Yield the facts with which the report quotes some settings."""
    for suspect in suspects:
        place = None
        if suspect.file:
            place = Place(source=suspect.file, line=suspect.line or 1)
        yield ResetSetting(
            where=suspect.host,
            at=place,
            text=replace_unprintable(suspect.text),
            quote=replace_unprintable(suspect.quote),
        )


def _site(suspect: Suspect) -> FaultSite:
    """Return the host of a setting. On a switch, return the first site that its reset changes."""
    candidate = suspect.reset.on_switch
    if candidate is None:
        return FaultSite(host=suspect.host)
    return next(changed_sites(candidate), FaultSite(switch=suspect.host))


def is_repaired(cause: Cause, investigation: Investigation) -> bool:
    """Return whether an inferred cause would block probes that all arrive after the replica's resets."""
    findings = investigation.findings
    hosts = {suspect.host for suspect in findings.causes}
    is_on_same_hosts = bool(cause.sites) and all(site.host in hosts for site in cause.sites)
    return findings.heals_probes and is_on_same_hosts and cause.key.startswith(_BLOCKING_CAUSES)


def superseded(cause: Cause, investigation: Investigation) -> Cause:
    """Rank an inferred cause below the experiment, unless it concerns a part that a replica does not have."""
    is_on_switch = any(site.switch for site in cause.sites) and not cause.key.startswith(RESTORED_CAUSES)
    is_untested = is_on_switch and investigation.replica.network.imported is None
    if cause.key == NO_VOTE_KEY and investigation.disconnected:
        # The restored state lets a disconnected node reach the server, so the fault is outside the hosts.
        return replace(cause, explained_by=(), doubtful=False)
    is_outside_replica = is_untested or cause.key.startswith("pacemaker")
    if not cause.kind.fault or is_outside_replica:
        return cause
    if cause.kind.level is Level.CAUSE:
        return replace(cause, doubtful=True)
    if cause.key == "path-loses" and not is_strong(cause):
        # Retransmissions and lost tokens follow from any fault, so they do not show a loss of unicast.
        return replace(cause, explained_by=(), doubtful=True)
    return replace(cause, explained_by=(CAUSE_KEY,))

"""Evidence from a simulation of the configured network, which ``mcast diagnose`` adds to the parsed facts."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from _mcast_site.facts.observation import Fact
from ..cause_types import FaultSite, KnownCause
from ..fact_index import FactIndex
from ..findings import RuleFinding, make_finding
from ..rule_types import DiagnosisRule, Weight, define, rule

UNCLASSIFIED = "configuration-fault"
"""The cause key for a fault that the model finds but that matches no other known cause."""

_SAME_AS_FILE = "the cause is confirmed if the running interface has the same setting as the file"

QUERIER_CAUSES = (
    "snooping-without-querier",
    "switches-keep-groups-apart",
    "querier-in-other-vlan",
    "querier-of-other-family",
    "querier-zero-source",
    "querier-too-slow",
    "queries-unanswered",
    "bridge-querier-untagged",
    "bridge-shares-querier",
)


@dataclass(frozen=True, slots=True, kw_only=True)
class ModelFinding(Fact):
    """A failure that the model predicts, with the key of its cause.

    ``is_confirmed`` is True if the prediction matches the observed symptom and does not depend on guessed
    cabling. ``title`` and ``remedy`` replace the general wording of the cause, unless they are empty. So does
    ``command``, which shows the suspect setting on the host of the site.
    """

    cause: str
    text: str
    is_confirmed: bool
    sites: tuple[FaultSite, ...] = ()
    title: str = ""
    remedy: str = ""
    command: str = ""
    is_injected: bool = False
    """Whether the configuration works, and the model fails only because its network drops multicast."""

    def describe(self) -> str:
        """Return the model's explanation."""
        return self.text


def find_injected_match(case: FactIndex) -> RuleFinding | None:
    """Detect that the model matches the evidence if its network drops all multicast."""
    facts = [fact for fact in case.all(ModelFinding) if fact.is_injected]
    return make_finding(facts[0].text, facts) if facts else None


@dataclass(frozen=True, slots=True)
class PredictedFailures:
    """The check that finds the model's predictions of one cause."""

    cause: str
    is_confirmed: bool

    def __call__(self, case: FactIndex) -> Iterator[RuleFinding]:
        for fact in case.all(ModelFinding):
            if (fact.cause, fact.is_confirmed) == (self.cause, self.is_confirmed) and not fact.is_injected:
                for site in fact.sites or (None,):
                    yield RuleFinding(
                        text=fact.text,
                        facts=(fact,),
                        site=site,
                        title=fact.title,
                        remedy=fact.remedy,
                        command=fact.command,
                        at=f"on {site.host}" if site and fact.command else "",
                        tells=_SAME_AS_FILE if fact.command else "",
                    )


def predicted(cause: str) -> Iterator[DiagnosisRule]:
    """Yield the rules for a cause that an imported scenario can represent."""
    yield rule(
        Weight.POINTS,
        PredictedFailures(cause, is_confirmed=True),
        "the model reproduces the observed symptom from the configuration alone",
    )
    yield unconfirmed(cause)


def unconfirmed(cause: str) -> DiagnosisRule:
    """Return the rule for a prediction that no observed symptom confirms."""
    return rule(
        Weight.SUGGESTS,
        PredictedFailures(cause, is_confirmed=False),
        "a prediction that does not rule out other causes",
    )


CONFIGURATION_FAULT = define(
    KnownCause(
        key=UNCLASSIFIED,
        title="the network fails in the model as it is configured",
        command="mcast import FILE... -o site.scenario.yaml && mcast predict site.scenario.yaml",
        tells="the report traces the first lost packet to the setting that drops it",
        remedy="correct the setting that the model's explanation names",
    ),
    *predicted(UNCLASSIFIED),
)

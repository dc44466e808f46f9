"""Find a plausible value of an unverified vendor default with which the model fails a passing scenario.

The defaults are varied one at a time, and only if the run has read them. Strict mode tries their
combinations.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace

from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption
from _mcast.engine.runner.findings import Review
from _mcast.engine.runner.outcome import Outcome
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.engine.runner.sensitivity import planned_defaults, unknown_of, vendor_defaults
from _mcast.errors import HarnessError
from _mcast.plan.build import build
from _mcast.plan.symptoms import find_symptoms
from _mcast.plan.types.model import ActionKind, ExpectCluster, ExpectLoad, Plan
from _mcast.scenario import profiles
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.model import VariantRole
from _mcast.scenario.profiles import Profile
from _mcast.scenario.profiles.alternatives import alternatives, format_value, with_values
from _mcast.scenario.profiles.descriptions import describe_value
from _mcast.scenario.profiles.model import TIMEOUTS
from _mcast.verdict.counterexamples import as_counterexample
from .continuation import queriers_of
from .other_seeds import longest_query_gap_s
from .variations import Variations, failed_expectations

_BRIEF_FLOOD = 0.5
"""The share of a stream that another default may flood, for example just after the first query."""
_QUIRKS = frozenset({("unregistered", "drop"), ("relay_reports_to", "all")})
"""The choices that contradict RFC 4541, and that a source confirms for only one platform."""
_QUERIER_STARTS = frozenset({ActionKind.START_QUERIER, ActionKind.RESTART_SWITCH, ActionKind.POWER_ON})


@dataclass(frozen=True, slots=True, kw_only=True)
class OtherDefault:
    """Another value for the default that ``assumption`` reports. Switches name its ``profile`` as ``key``."""

    assumption: Assumption
    value: object
    key: str
    profile: Profile

    def counterexample(self, effect: str, **evidence: str) -> Assumption:
        """Return the finding that this value has an ``effect``, such as "line 9 fails"."""
        setting = self.assumption.parameter("setting")
        behaviour = describe_value(setting, self.value, third_person=True)
        reason = f"{self.assumption.reason}; if it {behaviour}, {effect}"
        value = f"{setting.rpartition('.')[2]}: {format_value(self.value)}"
        return as_counterexample(replace(self.assumption, reason=reason), reversed_by=value, **evidence)


def plausible_defaults(
    assumption: Assumption, custom: Mapping[str, Profile], plan: Plan
) -> Iterator[OtherDefault]:
    """Yield the values that a real switch may have for a default. ``custom`` holds the user's profiles."""
    name, setting = unknown_of(assumption)
    for key, profile in named_profiles(name, custom).items():
        for value in alternatives(profile, setting):
            if not is_plausible(plan, setting, value):
                continue
            try:
                changed = with_values(profile, {setting: value})
            except ValueError:  # the value contradicts another setting of the profile
                continue
            yield OtherDefault(assumption=assumption, value=value, key=key, profile=changed)


def named_profiles(name: str, custom: Mapping[str, Profile]) -> Mapping[str, Profile]:
    """Return the profiles that have a name. A custom profile may have the name of another profile."""
    found = {path: profile for path, profile in custom.items() if profile.name == name}
    return found | ({name: profiles.load(name)} if name in profiles.names() else {})


def is_plausible(plan: Plan, setting: str, value: object) -> bool:
    """Return False for a quirk, and for a value that acts before time 0 or that defeats a working querier."""
    if (setting, format_value(value)) in _QUIRKS:
        return False
    if setting.startswith("querier_defaults.start"):
        return any(action.kind in _QUERIER_STARTS for action in plan.actions)
    if setting in TIMEOUTS and isinstance(value, float) and value:
        return value > _regular_renewal_s(plan)
    return True


def find_failing_defaults(outcome: Outcome, history: History, variations: Variations) -> Iterator[Assumption]:
    """Yield a counterexample for each default with which a passing run can fail. Raises KeyboardInterrupt."""
    variant, plan = variations.variant, outcome.plan
    if variant.role is VariantRole.FAULT:  # its symptom is the evidence for the profile
        return
    for assumption in _read_defaults(outcome, history):
        for other in plausible_defaults(assumption, variant.profiles, plan):
            changed = {other.key: other.profile}
            with suppress(HarnessError):  # the scenario's own settings can rule the value out
                line = _failing_line(variations.plan_like(variant.with_profiles(changed)))
                if line and _keeps_symptom(variant, outcome.review.fault, changed):
                    command = _command(other, variations)
                    remedy = "set the value" if command else "state it in a custom profile"
                    failed = f"line {line}" if variations.planner is None else "the expectation"
                    effect = f"{failed} fails; measure the default with mcast calibrate, or {remedy}"
                    yield other.counterexample(effect, reproduce=command)
                    break


def _read_defaults(outcome: Outcome, history: History) -> tuple[Assumption, ...]:
    """Return the unverified defaults that a run has read, and a timeout that a late query has tested."""
    plan = outcome.plan
    found = list(vendor_defaults(replace(outcome, review=Review()).assumptions))
    gaps_s = (longest_query_gap_s(history, switch.name) for switch in plan.switches)
    if plan.actions and max(gaps_s, default=0.0) > _regular_renewal_s(plan):
        planned = planned_defaults(plan, in_lab=not outcome.virtual)
        found += (item for item in planned if item.parameter("setting") == "membership_interval")
    return tuple(dict.fromkeys(found))


def _regular_renewal_s(plan: Plan) -> float:
    """Return the longest time between two reports of a host while the queriers work."""
    return max((item.query_interval_s + item.max_response_s for item in queriers_of(plan)), default=0.0)


def _failing_line(plan: Plan) -> int | None:
    """Return the line of a failed expectation that neither states a symptom nor forbids a brief flood."""
    symptoms = set()
    for part in find_symptoms(plan):
        if hasattr(part.expectation, "subject") or isinstance(part.expectation, ExpectCluster):
            symptoms.add(part.expectation.where)
    tolerant = tuple(
        replace(item, share_at_most=max(item.share_at_most, _BRIEF_FLOOD))
        if isinstance(item, ExpectLoad)
        else item
        for item in plan.expectations
    )
    failed = failed_expectations(predict_or_interrupt(replace(plan, expectations=tolerant)).outcome)
    return next((item.where.line for item in failed if item.where not in symptoms), None)


def _keeps_symptom(fix: LoadedVariant, name: str, changed: Mapping[str, Profile]) -> bool:
    """Return whether the fault of a fix keeps its symptom. Otherwise, the symptom rules the value out."""
    plans = (build(fault.with_profiles(changed)) for fault in fix.faults if fault.name == name)
    return all(predict_or_interrupt(plan).outcome.status is Status.PASSED for plan in plans)


def _command(other: OtherDefault, variations: Variations) -> str:
    """Return a command that shows the failure, or "" if a scenario has no key for the default."""
    variant, setting, value = variations.variant, other.assumption.parameter("setting"), other.value
    if setting == "flood_until":  # a scenario's own rule applies with and without a querier
        setting, value = (
            "unregistered",
            other.profile.unregistered if format_value(value) == "never" else "flood",
        )
    keys = setting.replace("querier_defaults", "querier").split(".")
    switches = (
        name for name, switch in variant.scenario.network.switches.items() if switch.profile == other.key
    )
    return variations.failing_command(
        {("network", "switches", name, *keys): format_value(value) for name in switches}
    )

"""Find the guess about snooping that keeps the multicast of OLD in the model from behaving as it should."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.sensitivity import unknown_of
from _mcast_site.ingest.load import Site
from ..catalogue import multicast_connections
from ..multicast import MulticastDelivery
from ..start_state.start_comparison import observed_pattern
from ..state import SiteState
from ..unknown_queriers import describe_unknown_querier, switch_queriers
from .stated_multicast import (
    lost_connections,
    multicast_members,
    new_obstacle_to_unknown_querier,
    untested_condition,
    vlans_to_flood,
)


class SnoopingQuestion(NamedTuple):
    """A guess that may be the only reason why OLD loses multicast, and the step that settles it."""

    text: str
    remedy: str
    code: AssumptionCode


def question_about_snooping(
    states: Sequence[SiteState], site: Site, *, is_harmful: bool
) -> SnoopingQuestion | None:
    """Return the question whether OLD really loses its multicast, or None if the profiles decide that.

    ``states`` begins with OLD, and ``site`` is its input. ``is_harmful`` is the result with the profiles. A
    failure stands unless the input suggests that OLD works, whereas a pass must not depend on a guess.
    """
    old = states[0]
    remedy = advice_for_working_site(old)
    if not remedy:
        return None
    # A user who configures a querier has seen that the switches do not flood without one.
    changes_querier = any(_queriers(state) != _queriers(old) for state in states)
    if changes_querier and is_harmful:
        return None
    question = "does the cluster lose multicast today?"
    remedy += "; if it is lost, add --multicast lost"
    if hint := describe_unknown_querier(old, multicast_members(old)):
        return SnoopingQuestion(
            f"{question} The input has no querier: {hint}", remedy, AssumptionCode.QUERIER
        )

    was_seen_working = bool(observed_pattern(old, site).holds)
    if changes_querier or (is_harmful and not was_seen_working):
        return None
    default = deciding_default(old)
    if default is None:
        return None
    profile, setting = unknown_of(default)
    text = f'{question} It does unless the unverified default "{setting}" of {profile} is wrong'
    return SnoopingQuestion(text, remedy, AssumptionCode.PROFILE_VALUE)


def advice_for_working_site(old: SiteState) -> str:
    """Return the step for a user whose multicast works although snooping breaks it in the model, or ""."""
    if vlans_to_flood(old):
        return "if multicast works today, add --multicast works"
    if deciding_default(old) is not None:
        return "if multicast works today, measure the switch with mcast calibrate and add --profile"
    return ""


def deciding_default(state: SiteState) -> Assumption | None:
    """Return an unverified vendor default with whose alternative snooping loses no multicast, or None."""
    lost = lost_connections(state)
    return MulticastDelivery(state).deciding_default(lost[0]) if lost else None


def question_about_flooding(old: SiteState, states: Iterable[SiteState]) -> SnoopingQuestion | None:
    """Return a question if multicast works in a state only through flooding that OLD has not tested."""
    old_delivery, old_connection = MulticastDelivery(old), next(iter(multicast_connections(old)), None)
    for state in states:
        connections = multicast_connections(state)
        if not connections or not state.setting.simulates_snooping:
            continue
        if condition := untested_condition(old, state):
            return SnoopingQuestion(
                f"the input does not show why multicast works today, and the change affects {condition}",
                "add the configuration of the querier, or measure the switch with mcast calibrate and "
                "add --profile",
                AssumptionCode.QUERIER,
            )
        if state.lasts_s is not None:
            continue
        delivery = MulticastDelivery(state)
        if lapse := delivery.lapsed_memberships(connections[0], old_delivery, old_connection):
            return SnoopingQuestion(
                f"the cluster's multicast begins to depend on flooding: {lapse}",
                "keep a querier, and permit its queries and the nodes' reports",
                AssumptionCode.PROFILE_VALUE,
            )
        obstacle = "" if delivery.has_querier(connections[0]) else new_obstacle_to_unknown_querier(old, state)
        if obstacle:
            return SnoopingQuestion(
                f"{obstacle} begins to drop queries or reports, and the input may lack a querier",
                "permit the queries and the reports, or add the configuration of the querier",
                AssumptionCode.QUERIER,
            )
        default = delivery.untested_default(connections[0], old_delivery, old_connection)
        if default is not None:
            profile, setting = unknown_of(default)
            return SnoopingQuestion(
                "the cluster's multicast begins to depend on flooding, and is lost if the unverified default "
                f"{setting} of {profile} is wrong",
                "keep a querier and the nodes' memberships, or measure the switch with mcast calibrate and "
                "add --profile",
                AssumptionCode.PROFILE_VALUE,
            )
    return None


def _queriers(state: SiteState) -> set[tuple[str, object]]:
    """Return the devices that have a querier, each with its VLAN or bridge."""
    queriers: set[tuple[str, object]] = set(switch_queriers(state))
    for name, host in state.hosts.items():
        queriers.update((name, bridge) for bridge in host.querier_bridges)
    return queriers

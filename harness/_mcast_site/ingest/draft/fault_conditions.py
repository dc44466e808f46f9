"""Give the switches of a scenario the behaviour under which a fault appears."""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.model.changes import FaultConditions, UnknownNetwork
from .measured_profiles import with_selected_default

_SNOOPING: dict[str, object] = {"profile": "class-c", "snooping": True}
_SETTINGS: dict[UnknownNetwork, dict[str, object]] = {
    UnknownNetwork.SNOOPS: _SNOOPING,
    UnknownNetwork.QUERIES: _SNOOPING | {"querier": True, "mld": {"snooping": True, "querier": True}},
}
_REASONS = {
    UnknownNetwork.SNOOPS: (
        "the unknown switch is assumed to snoop without a querier, and to drop unregistered groups"
    ),
    UnknownNetwork.QUERIES: "the unknown switch is assumed to snoop, with a querier",
    UnknownNetwork.DROPS: "the network is assumed to drop only multicast, which omping would confirm",
}


def with_switch_conditions(
    switches: Mapping[str, Mapping[str, Any]], conditions: FaultConditions, unknown: Collection[str]
) -> dict[str, Any]:
    """Return the ``switches`` section under some conditions. The ``unknown`` switches have no files."""
    entries = with_selected_default(switches, conditions.default)
    for name in entries.keys() & unknown:
        entries[name] = {**entries[name], **_SETTINGS.get(conditions.network, {"snooping": False})}
    return entries


def condition_assumptions(
    conditions: FaultConditions, file: str, *, withholds_pass: bool = False
) -> Iterator[Assumption]:
    """Yield the assumptions about the switches. ``withholds_pass`` applies to the unknown network."""
    if default := conditions.default:
        reason = f"the observed fault appears only if {default.text}, so that value is used"
        yield AssumptionCode.PROFILE_VALUE.assumption(file=file, reason=reason, selected=default.key)
    if conditions.network is not UnknownNetwork.FORWARDS:
        assumption = AssumptionCode.SNOOPING_STATE.assumption(file=file, reason=_REASONS[conditions.network])
        yield assumption.with_parameters(reversed_by="another-cause") if withholds_pass else assumption

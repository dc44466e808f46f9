"""The serialised keys of a plan, as used in a run's ``plan.json`` and by ``mcast plan --json``.

Keys have the same names as the dataclass fields. A per-protocol field is split into an IGMP key and an MLD
key, each of which is null if that protocol has no value.
"""

import re
from dataclasses import fields
from functools import cache
from typing import Any

from _mcast.assumptions import Assumption
from _mcast.net.protocols.dialect import Dialect
lazy from _mcast.secrets import HIDDEN, redact_command, redact_file
from ..types.by_protocol import ByProtocol
from ..types.model import Action, ExpectTables, HostQuerier, Plan, PlanHost, PlanSwitch
from ..types.optional import optional_defaults
from ..types.programs import PlanProgram

_FORMER_FAILOVER = re.compile(r"fails over to (\S+), whose switch port does not carry the VLAN")
"""The text of an action in plans that were stored before ``Action.stranded_on`` existed."""


def to_keys(part: Any) -> dict[str, Any]:
    """Return the fields of a plan dataclass as a dictionary with the keys used in ``plan.json``."""
    found = {name: getattr(part, name) for name in _names(part.__class__)}
    for name, default in optional_defaults(part.__class__):
        if found[name] == default:
            del found[name]
    if isinstance(part, PlanHost | Action) and part.files:
        found["files"] = tuple((path, redact_file(path, text)) for path, text in part.files)
    match part:
        case PlanSwitch():
            found |= _two_keys(part.behaviour, "behaviour", "mld")
            found |= _two_keys(part.querier_ready, "querier_ready", "mld_querier_ready")
        case PlanHost():
            found |= _two_keys(found.pop("forced_version"), "igmp_version", "mld_version")
            found |= _two_keys(part.emulated, "emulated", "emulated_mld")
            found |= _two_keys(part.querier.each(lambda querier: querier.config), "querier", "mld_querier")
            runs = part.querier.each(lambda querier: querier.on)
            found |= _two_keys(runs, "querier_on", "mld_querier_on", missing=False)
        case Action():
            found |= _two_keys(part.behaviour, "behaviour", "mld")
        case ExpectTables():
            found |= _two_keys(part.router_ports, "router_ports", "mld_router_ports")
            found |= _two_keys(part.querier, "querier", "mld_querier")
            judged = part.querier.each(lambda _: True)
            found |= _two_keys(judged, "querier_judged", "mld_querier_judged", missing=False)
        case PlanProgram():
            found["argv"] = tuple(redact_command(part.argv))
            found.pop("substitutions", None)
            found["environment"] = tuple((name, HIDDEN) for name, _ in part.environment)
        case Assumption():
            del found["topic"]
        case Plan():
            found = {key: value for key, value in found.items() if value or not key.endswith("assumptions")}
        case _:
            pass
    return found


@cache
def _names(kind: type) -> tuple[str, ...]:
    return tuple(field.name for field in fields(kind))


def from_keys(kind: type, found: dict[str, Any]) -> dict[str, Any]:
    """Convert a dictionary produced by :func:`to_keys` back to the fields of the dataclass ``kind``.

    The dictionary ``found`` is modified in place.
    """
    if kind is PlanSwitch:
        found["behaviour"] = _one_field(found, "behaviour", "mld")
        found["querier_ready"] = _one_field(found, "querier_ready", "mld_querier_ready")
    elif kind is PlanHost:
        found["forced_version"] = _one_field(found, "igmp_version", "mld_version")
        found["emulated"] = _one_field(found, "emulated", "emulated_mld")
        runs = _one_field(found, "querier_on", "mld_querier_on")
        queriers = _one_field(found, "querier", "mld_querier")
        found["querier"] = ByProtocol(
            {dialect: HostQuerier(config=config, on=runs[dialect]) for dialect, config in queriers.items()}
        )
    elif kind is Assumption and "code" not in found:
        found = to_keys(Assumption.from_data(found))
    elif kind is Action:
        found["behaviour"] = _one_field(found, "behaviour", "mld")
        if former := _FORMER_FAILOVER.search(found["text"]):
            found.setdefault("stranded_on", former[1])
    elif kind is ExpectTables:
        found["router_ports"] = _one_field(found, "router_ports", "mld_router_ports")
        judged = _one_field(found, "querier_judged", "mld_querier_judged")
        queriers = _one_field(found, "querier", "mld_querier")
        found["querier"] = ByProtocol(
            {dialect: queriers.get(dialect) for dialect, is_judged in judged.items() if is_judged}
        )
    return found


def _two_keys(field: ByProtocol[Any], igmp: str, mld: str, missing: object = None) -> dict[str, Any]:
    return {igmp: field.get(Dialect.IGMP, missing), mld: field.get(Dialect.MLD, missing)}


def _one_field(found: dict[str, Any], igmp: str, mld: str) -> ByProtocol[Any]:
    """Remove a field's IGMP and MLD keys from the serialised data ``found``, and return the values by
    protocol.
    """
    values = {Dialect.IGMP: found.pop(igmp, None), Dialect.MLD: found.pop(mld, None)}
    return ByProtocol({dialect: value for dialect, value in values.items() if value is not None})

"""Find the unverified default values from vendor profiles that the switches in a plan rely on.

``analysis.verdicts.defaults`` later selects the values that a verdict depends on.
"""

from collections.abc import Iterable, Iterator
from functools import lru_cache

from pydantic import BaseModel

from ..assumptions import Assumption, AssumptionCode
from ..net.protocols.dialect import Dialect
from ..scenario.loader import LoadedVariant
from ..scenario.profiles import Profile, load
from ..scenario.profiles.alternatives import format_value
from ..scenario.profiles.descriptions import describe_value
from ..scenario.profiles.model import TIMEOUTS
from ..scenario.sections.switches import Switch
from .assumed_delays import assumed_delays
from .resolve.names import Names
from .settings.mld import shares_settings
from .topology.vlans import settings_of
from .types.conditional import AssumptionCondition, ConditionalAssumption
from .types.model import Plan, PlanSwitch

_TOPICS = {
    "the default state of snooping": ("snooping", "mld_snooping"),
    "the default state of the querier": ("querier",),
    "the precondition for sending queries": ("querier_needs_address", "querier_yields_to_router_port"),
    "the forwarding of groups without members": ("unregistered",),
    "flooding without a querier": ("flood_until",),
    "the membership timeout": ("membership_interval",),
    "the handling of leaves": ("last_member_interval", "last_member_count", "fast_leave"),
    "the group table limit": ("most_groups", "most_groups_per_port", "above_most_groups"),
    "the learning of router ports": (
        "router_port_interval",
        "learn_router_from_zero",
        "learn_router_from_pim",
    ),
    "the relaying of reports": ("relay_reports_to", "relay_records_to", "report_suppression"),
    "the reaction to a topology change": ("on_topology_change", "topology_change_queries"),
    "the validation of IGMP and MLD headers": ("checks",),
    "whether groups are looked up by IP or MAC address": ("lookup",),
    "the filtering of multicast by source": ("source_filtering",),
    "the handling of any-source joins in the source-specific range": ("any_source_in_ssm",),
    "the flooding of link-local groups": ("floods_link_groups",),
    "the source address of queries": ("queries_from_zero",),
    "the newest supported IGMP version": ("newest_version",),
}
_TOPIC_OF = {setting: topic for topic, settings in _TOPICS.items() for setting in settings}
_QUERIER = "querier_defaults."
_EXPLICIT_RULE = "explicit_unregistered"
_UNMODELLED = {
    "floods_ttl_1": (
        "aruba-cx",
        (
            "is assumed to snoop IPv4 multicast with a TTL of 1, but the AOS-CX 10.06 Multicast Guide states "
            "that it is flooded in the VLAN"
        ),
    ),
    "queries_on_link_up": (
        "juniper-ex",
        (
            "is assumed to query a port after link-up only if it is the querier, but Juniper's guide to MLD "
            "snooping describes such a query without a querier"
        ),
    ),
    "yields_to_any_querier": (
        "netgear-m4300",
        (
            "is assumed to win the querier election with the lower address, but the FASTPATH switching MIB "
            "states that it yields to any querier unless election participation is enabled"
        ),
    ),
}
"""The documented behaviours that no setting expresses, each with its profile and a description."""


def unverified_defaults(
    variant: LoadedVariant, names: Names, plan: Plan
) -> Iterator[Assumption | ConditionalAssumption]:
    """Yield an assumption for each unverified vendor profile value, naming the switches that use it.

    A switch does not use the value if the scenario overrides it. The assumed spanning tree settings of an
    imported switch are included, and so is the documented behaviour that a profile cannot express.
    """
    yield from assumed_delays(variant, plan)
    entries = {
        chassis: entry
        for _, name, entry in variant.scenario.network.switch_entries()
        for chassis in names.several.get(name, (name,))
    }
    users: dict[tuple[Assumption, str, Dialect], list[str]] = {}
    for switch in plan.switches:
        entry = entries.get(switch.chassis)
        if entry is None or switch.is_bond:
            continue
        own = variant.profiles.get(switch.profile)
        candidates = _shipped_candidates(switch.profile) if own is None else _candidates(own)
        for dialect in switch.behaviour if candidates else ():
            overridden = _overridden(entry, switch, dialect)
            if "unregistered" not in overridden:
                overridden.add(_EXPLICIT_RULE)
            for setting, assumption in candidates:
                if setting not in overridden:
                    users.setdefault((assumption, setting, dialect), []).append(switch.name)
    for (assumption, setting, dialect), switches in users.items():
        yield ConditionalAssumption(
            assumption=assumption,
            condition=AssumptionCondition.DEFAULT_USED,
            subjects=tuple(switches),
            setting=setting,
            protocol=dialect.name.lower(),
        )


@lru_cache
def _shipped_candidates(name: str) -> tuple[tuple[str, Assumption], ...]:
    profile = load(name)
    # A profile without a vendor defines a behaviour. It makes no claim about a real platform.
    return () if profile.vendor == "none" else _candidates(profile)


def _candidates(profile: Profile) -> tuple[tuple[str, Assumption], ...]:
    found = []
    for origin in profile.provenance:
        # A querier that needs an address cannot send from 0.0.0.0, so one assumption covers both values.
        if origin.verified or (origin.setting == "queries_from_zero" and profile.querier_needs_address):
            continue
        topic = _TOPIC_OF.get(origin.setting) or (
            "the default configuration of the querier"
            if origin.setting.startswith(_QUERIER)
            else f"the default value of {origin.setting}"
        )
        value = profile.value_of(origin.setting)
        assumption = AssumptionCode.PROFILE_VALUE.assumption(
            file=origin.file,
            line=origin.line,
            text=f"{origin.setting.removeprefix(_QUERIER)}: {format_value(value)}",
            reason=f"{profile.name} is assumed to {describe_value(origin.setting, value)}",
        )
        parameters = {"profile": profile.name, "behaviour": topic, "setting": origin.setting}
        if origin.setting in TIMEOUTS and isinstance(value, float):
            parameters["timeout_s"] = f"{value:g}"
        found.append((origin.setting, assumption.with_parameters(**parameters)))
    found += _explicit_rule(profile)
    for behaviour, (name, description) in _UNMODELLED.items():
        if name in (profile.name, profile.platform, *profile.bases()):
            reason = f"{profile.name} {description}; test this on your switch"
            file = f"profiles/{name}.yaml"
            found.append((behaviour, AssumptionCode.MULTICAST_SETTING.assumption(file=file, reason=reason)))
    return tuple(found)


def _explicit_rule(profile: Profile) -> Iterator[tuple[str, Assumption]]:
    """Yield the assumption of an explicit ``unregistered``, unless the platform never floods at first."""
    for origin in profile.provenance:
        is_known = origin.verified and profile.value_of("flood_until") == "never"
        if origin.setting != "flood_until" or is_known:
            continue
        reason = (
            "the rule for unregistered groups is assumed to apply before a querier is known, but "
            f"{profile.name} may flood them until then"
        )
        code = AssumptionCode.MULTICAST_SETTING
        yield _EXPLICIT_RULE, code.assumption(file=origin.file, line=origin.line, reason=reason)


def _overridden(entry: Switch, switch: PlanSwitch, dialect: Dialect) -> set[str]:
    """Return the names of the vendor profile settings that have no effect on a switch.

    These are the settings that the scenario overrides or that do not apply to the protocol (IGMP or MLD).
    """
    layers = [settings for settings, _ in settings_of(entry, switch.vlan, ())]
    if dialect is Dialect.IGMP or shares_settings(switch):
        return {"mld_snooping", *_keys(layers)}
    keys = set(_keys(layer.mld for layer in layers if layer.mld is not None))
    return keys | {"snooping", "querier"} | ({"mld_snooping"} if "snooping" in keys else set())


def _keys(layers: Iterable[BaseModel]) -> Iterator[str]:
    for layer in layers:
        for key in layer.model_fields_set:
            value = getattr(layer, key)
            if value is None:
                continue
            yield key
            if key == "unregistered":  # An explicit rule applies whether or not a querier is known.
                yield "flood_until"
            elif key == "querier" and isinstance(value, BaseModel):
                yield from (_QUERIER + name for name in value.model_fields_set)
                if "address" in value.model_fields_set:
                    yield "queries_from_zero"

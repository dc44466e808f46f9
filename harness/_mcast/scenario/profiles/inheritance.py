"""Profile inheritance: a profile takes every value that its file omits from its base.

Values that the RFCs derive from other settings are recomputed when the derived profile changes those
settings, just as when a scenario changes them (see ``update_derived``).

An inherited value is normally not verified, because the base describes another platform. A measured profile
describes a switch of the same platform as its base, so the values that it omits keep their status.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from ipaddress import IPv4Address
from typing import Any

from _mcast.net.protocols.querier_times import update_derived
from .model import DERIVED, Profile, Provenance

_NO_ADDRESS = IPv4Address(0)


def derive_profile(
    base: Profile, own: Mapping[str, Any], querier: Mapping[str, Any], provenance: Sequence[Provenance]
) -> Profile:
    """Return ``base`` with the fields in ``own`` and the querier fields in ``querier`` overridden.

    Raises ValueError if the resulting querier configuration is invalid.
    """
    written = {origin.setting: origin for origin in provenance}
    origins = {origin.setting: _inherited(origin, base.name) for origin in base.provenance} | written
    defaults = replace(base.querier_defaults, **querier)
    profile = replace(base, **own, querier_defaults=defaults, provenance=tuple(origins.values()))
    fixed = profile.fixed | {DERIVED[setting] for setting in written if setting in DERIVED}
    before, after = (source.querier_config(address=_NO_ADDRESS, mac=b"") for source in (base, profile))
    followed = update_derived(before, after, fixed)
    profile = replace(
        profile,
        last_member_count=followed.last_member_count,
        querier_defaults=replace(
            defaults,
            startup_interval_s=followed.startup_query_interval_s,
            startup_count=followed.startup_query_count,
            other_querier_interval_s=followed.other_querier_present_interval_s,
        ),
    )
    # A built-in profile without a vendor makes no claim about a real platform.
    if any(origin.measured for origin in provenance) and (base.vendor != "none" or base.platform):
        for origin in base.provenance:
            is_recomputed = profile.value_of(origin.setting) != base.value_of(origin.setting)
            if origin.setting not in written and not is_recomputed:
                origins[origin.setting] = origin
    return replace(profile, provenance=tuple(origins.values()))


def _inherited(origin: Provenance, base: str) -> Provenance:
    return replace(origin, verified=False, measured="", inherited_from=origin.inherited_from or base)

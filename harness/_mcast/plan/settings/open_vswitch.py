"""Detect switch settings that Open vSwitch does not support.

The checks apply to both native and emulated Open vSwitch, and are based on ovs-vswitchd.conf.db(5) and
lib/mcast-snooping.h.
"""

from collections.abc import Iterator

from _mcast.scenario.sections.switches import MldSettings, SwitchSettings, UnregisteredRule
from _mcast.scenario.source.duration import text as duration_text

NO_QUERIER = (
    "Open vSwitch has no querier; run the querier on a router, another switch or a node's bridge instead"
)
_AGEING_S = (15.0, 3600.0)
"""The minimum and maximum ageing time of an Open vSwitch snooping entry, in seconds.

The limits are MCAST_ENTRY_MIN_IDLE_TIME and the corresponding maximum. Open vSwitch silently clamps values
outside this range.
"""

_UNSUPPORTED_KEYS = (
    "no_unregistered_ports",
    "static_groups",
    "refused_groups",
    "group_queries",
    "newest_version",
    "lookup",
    "source_filtering",
    "any_source_in_ssm",
    "checks",
    "fast_leave_ports",
    "floods_link_groups",
    "most_groups",
    "most_groups_per_port",
    "above_most_groups",
    "learn_router_from_pim",
    "relay_reports_to",
    "relay_records_to",
    "report_suppression",
    "topology_change_queries",
)


def find_unsupported_settings(settings: SwitchSettings | MldSettings) -> Iterator[tuple[str, str]]:
    """Yield (key, error message) for each setting that Open vSwitch does not support."""
    if settings.querier not in (None, False):
        yield "querier", NO_QUERIER
    if settings.fast_leave is False:
        yield (
            "fast_leave",
            (
                "fast leave cannot be disabled on Open vSwitch, which always removes a member port as soon "
                "as it receives a leave message"
            ),
        )
    if settings.unregistered is UnregisteredRule.DROP:
        yield "unregistered", "Open vSwitch cannot drop unregistered groups; use flood or router-ports"
    ageing_s = settings.membership_interval
    if ageing_s is not None and not _AGEING_S[0] <= ageing_s <= _AGEING_S[1]:
        given = "0 (never expire)" if ageing_s == 0 else duration_text(ageing_s)
        yield (
            "membership_interval",
            (
                "the Open vSwitch ageing time (mcast-snooping-aging-time) must be between 15 s and 1 h, got "
                f"{given}"
            ),
        )
    if settings.on_topology_change not in {None, "nothing", "flush"}:
        yield "on_topology_change", "Open vSwitch supports only flush (with STP) and nothing (with RSTP)"
    if settings.router_port_interval is not None:
        yield "router_port_interval", "Open vSwitch has a fixed router port timeout of 180 s"
    for key in ("last_member_interval", "last_member_count"):
        if getattr(settings, key) is not None:
            yield (
                key,
                "this setting is unsupported because Open vSwitch sends no queries after a leave message",
            )
    if isinstance(settings, SwitchSettings) and settings.storm_control:
        yield "storm_control", "Open vSwitch does not support storm_control"
    for key in _UNSUPPORTED_KEYS:
        if getattr(settings, key) is not None:
            yield key, f"Open vSwitch does not support {key}"

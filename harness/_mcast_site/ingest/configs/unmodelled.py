"""Settings that the switch parsers store but that the simulation does not use.

Such a setting stays in the ``Device``, so that ``mcast import --json`` can print it, but its configuration
line does not count as used. Every settings key must be listed in one of this module's tables. An unlisted key
is reported with a generic reason.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from _mcast.assumptions import AssumptionTopic
from _mcast_site.model.devices import Device, Groups, Settings, State
from .base.line_coverage import Clause, LineCoverage, LineStatus, topic_of_keyword
from .base.line_rules import Impact

_FREE_TEXT = re.compile(r"(?:^| )(?:description|name|port-name|comment|hostname|sysname)[ =].*")
CONSUMED = {
    "snooping": frozenset(
        (
            "fast_leave",
            "fast_leave_ports",
            "router_ports",
            "membership_interval",
            "router_port_interval",
            "flood_unregistered",
            "drop_unknown",
            "report_suppression",
            "lookup",
            "version",
            "on_topology_change",
            "topology_change_queries",
        )
    ),
    "querier": frozenset(
        (
            "address",
            "interval",
            "max_response",
            "startup_interval",
            "startup_count",
            "other_querier_interval",
            "robustness",
            "version",
        )
    ),
    "routed": frozenset(("igmp", "igmp_version", "igmp_interval", "igmp_max_response")),
}
"""The keys of the parsed settings that are converted into settings of a draft scenario.

The keys are grouped by the kind of object that has the setting, such as snooping or querier.
"""

DERIVED = {
    "snooping": frozenset(("feature",)),
    "querier": frozenset(("lacks",)),
    "routed": frozenset(("other_addresses",)),
    "port": frozenset(("name", "trunk_groups")),
    "bridge": frozenset(
        (
            "igmp_version",
            "mld_version",
            "query_interval",
            "max_response",
            "other_querier_interval",
            "startup_interval",
            "startup_count",
            "membership_interval",
        )
    ),
}
"""The keys of the parsed switch settings that need no conversion when a draft scenario is generated.

Each of these settings is either purely descriptive, or has already been translated by the parser into fields
that the draft uses.
"""

PER_PORT = {
    "native_tagged": "tagging of the native VLAN is not modelled",
    "negotiated_mode": "the port has trunk settings but no mode, and trunk negotiation is not modelled",
    "separate_bridge": "the switch has several bridges, but they are modelled as one",
    "untagged_vlans": "several untagged VLANs on one port are not modelled",
}
"""Unsupported port settings that result from a combination of several configuration lines.

A draft scenario reports these settings for the ports that it uses.
"""


@dataclass(frozen=True, slots=True)
class _Setting:
    syntax: str
    """A regular expression that matches the configuration lines for this setting on any platform."""
    feature: str
    impact: Impact = Impact.UNMODELLED
    topic: AssumptionTopic | None = None


CONTROL = AssumptionTopic.MULTICAST_CONTROL
_LEAVE_TIMERS = _Setting(r"last-?(?:member|listener)|leave-wait", "leave timing", Impact.ON_CHANGE)
_RESTART = _Setting(r"restart", "querying after a restart", Impact.ON_CHANGE)
UNMODELLED = {
    "multicast_limit": _Setting(
        r"(?:storm|rate-limit|suppression|limit).*(?:multicast|mcast|all\b)|multicast[- ](?:supp|limit)"
        r"|(?:switching|bridge|options) storm-control",
        "multicast storm control",
    ),
    "multicast_limit_action": _Setting(r"storm-control action", "the storm control action", Impact.ON_CHANGE),
    "multi_chassis": _Setting(
        r"^(?:vpc|mlag|vlt-|dfs-group)| (?:mc-ae|multi-chassis)", "the protocol between MLAG peers"
    ),
    "voice_vlan": _Setting(r"voice vlan", "the voice VLAN", Impact.ON_CHANGE),
    "fast_leave": _Setting(r"fast-leave(?!=no)|prompt-leave", "fast leave on a single port"),
    "forced_fast_leave_ports": _Setting(r"forced-?fastleave", "forced fast leave"),
    "forward_ports": _Setting(r"(?:igmp|mld|snooping) forward", "unconditional forwarding to a port"),
    "blocked_ports": _Setting(r"blocked", "blocking multicast on a port", topic=CONTROL),
    "fast_learn": _Setting(r"fastlearn", "fast learning", Impact.ON_CHANGE),
    "fast_convergence": _Setting(r"fast-convergence", "fast convergence", Impact.ON_CHANGE),
    "max_groups": _Setting(r"max-groups|group-limit", "the group limit"),
    "proxy": _Setting(r"proxy(?!-arp)", "the IGMP proxy", topic=CONTROL),
    "report_flooding": _Setting(
        r"report-flooding|flood-report|igmp-plus", "report flooding", Impact.ON_CHANGE
    ),
    "exclude_router_ports": _Setting(
        r"exclude-mrouter|igmp-plus", "blocking multicast on router ports", topic=CONTROL
    ),
    "tracking": _Setting(r"tracking", "explicit host tracking", Impact.ON_CHANGE),
    "robustness": _Setting(r"robust\S* (?!2$)", "the snooping robustness variable"),
    "max_response": _Setting(r"maxresponse", "the snooping max response time"),
    "group_query_source": _Setting(
        r"special-query", "the source address of group-specific queries", Impact.ON_CHANGE
    ),
    "priority": _Setting(r"dot1p-priority", "the priority of IGMP messages", Impact.ON_CHANGE),
    "election": _Setting(r"election", "querier election", Impact.ON_CHANGE),
    "header_validation": _Setting(r"header-validation", "header validation"),
    "router_alert_check": _Setting(r"router-alert", "the Router Alert check"),
    "asks_after_topology_change": _Setting(
        r"send-query enable", "querying after a topology change", Impact.ON_CHANGE
    ),
    "router": _Setting(r"multicast-router=disabled", "disabling router port discovery"),
    "flood_unknown": _Setting(
        r"unknown-multicast-flood=no", "blocking unknown multicast on a port", topic=CONTROL
    ),
    "mtu": _Setting(r"^mtu=\d", "the MTU of the bridge interface", Impact.ON_CHANGE),
    "last_member_interval": _LEAVE_TIMERS,
    "last_member_interval_ms": _LEAVE_TIMERS,
    "last_member_count": _LEAVE_TIMERS,
    "leave_wait": _LEAVE_TIMERS,
    "restart_query_interval": _RESTART,
    "interface_restart_query_ms": _RESTART,
    "suspended": _Setting(r"^state suspend", "a suspended VLAN"),
}
"""The parsed switch settings that the simulation does not model, keyed by setting name.

If a ProCurve configuration negates a setting for a list of ports, the key has the prefix ``no_``.
"""


def report_unmodelled(device: Device, coverage: LineCoverage) -> None:
    """Stop counting configuration lines as "used" if the simulation ignores their settings."""
    keys = dict.fromkeys(unmodelled_keys(device))
    used = [line for line in coverage.lines if coverage.fate(line) is LineStatus.USED] if keys else []
    for key in keys:
        setting = UNMODELLED.get(key.removeprefix("no_"))
        if setting is None:
            pattern = re.escape(key).replace("_", "[-_ ]?")
            setting = _Setting(pattern, f'the setting "{key}"', topic=topic_of_keyword(key))
        syntax = re.compile(setting.syntax, re.IGNORECASE)
        lines = [line for line in used if any(_sets(clause, syntax) for clause in coverage.clauses(line))]
        if not lines and key not in UNMODELLED:
            lines = used[:1]
        for line in lines:
            is_off = line.text.split()[0] in {"no", "undo"}
            impact = Impact.ON_CHANGE if is_off else setting.impact
            is_shared = len(coverage.clauses(line)) > 1  # the line's other settings are still used
            if impact is Impact.UNMODELLED or (not is_shared and coverage.fate(line) is LineStatus.USED):
                coverage.assess(line, impact, f"{setting.feature} is not modelled")
                coverage.set_topic(line, setting.topic)


def _sets(clause: Clause, syntax: re.Pattern[str]) -> bool:
    is_in_vlan = bool(clause.context) and clause.context[-1].startswith("vlan ")
    text = "state suspend" if is_in_vlan and clause.text == "shutdown" else clause.text
    return syntax.search(_FREE_TEXT.sub("", text)) is not None


def unmodelled_keys(device: Device) -> Iterator[str]:
    """Yield the keys of the switch settings that the simulation ignores.

    These are the keys that are not listed in ``CONSUMED``, ``DERIVED`` or ``PER_PORT``.
    """
    for owner, settings in all_settings(device):
        known = CONSUMED.get(owner, frozenset()) | DERIVED.get(owner, frozenset())
        yield from (key for key in settings if key not in known and key not in PER_PORT)
    if any(vlan.is_down for vlan in device.vlans.values()):
        yield "suspended"


def all_settings(device: Device) -> Iterator[tuple[str, Settings]]:
    """Yield every settings dictionary of a switch, with the kind of object it belongs to, such as
    "snooping".
    """
    groups: Groups
    for groups in (device, device.mld):
        for owner, feature in (("snooping", groups.snooping), ("querier", groups.querier)):
            for scope in (feature, *feature.vlans.values()):
                if scope.settings and (owner == "querier" or scope.state is not State.DISABLED):
                    yield owner, scope.settings
    yield from (("routed", routed.settings) for routed in device.routed.values())
    yield from (("port", port.settings) for port in (*device.ports.values(), *device.lags.values()))
    for bridge in device.bridges.values():
        yield "bridge", bridge.settings
        yield from (("bridge port", options) for options in bridge.port_options.values())

"""The behaviour that each value of a profile setting stands for, in the words that assumptions use."""

from .alternatives import format_value

_ANY = "*"
_PHRASES: dict[str, dict[str, str]] = {
    "snooping": {"on": "snoop IGMP by default", "off": "leave IGMP snooping off by default"},
    "mld_snooping": {"on": "snoop MLD by default", "off": "leave MLD snooping off by default"},
    "newest_version": {_ANY: "understand IGMP up to version {}"},
    "querier": {"on": "run a querier by default", "off": "run no querier by default"},
    "querier_needs_address": {
        "on": "send queries only if it has an IP address",
        "off": "send queries even without an IP address",
    },
    "queries_from_zero": {"on": "send its queries from 0.0.0.0", "off": "send queries from its own address"},
    "querier_yields_to_router_port": {
        "on": "stop querying while it has a static router port",
        "off": "keep querying while it has a static router port",
    },
    "unregistered": {
        "flood": "flood unregistered groups",
        "router-ports": "send unregistered groups only to router ports",
        "drop": "drop unregistered groups",
    },
    "flood_until": {
        "never": "filter multicast even without a querier",
        "querier": "flood all multicast until it knows a querier",
        "router-port": "flood unregistered groups until it has a router port",
    },
    "membership_interval": {"0s": "keep memberships indefinitely", _ANY: "expire memberships after {}"},
    "last_member_interval": {_ANY: "wait {} for the answer to each query after a leave"},
    "last_member_count": {
        "0": "keep a membership after a leave",
        "1": "end a membership after a leave and one unanswered query",
        _ANY: "end a membership after a leave and {} unanswered queries",
    },
    "fast_leave": {"on": "remove a port immediately after a leave", "off": "keep fast leave off by default"},
    "lookup": {"ip": "look up groups by IP address", "mac": "look up groups by MAC address"},
    "source_filtering": {"on": "filter multicast by source", "off": "forward a group from all sources"},
    "any_source_in_ssm": {
        "on": "accept joins without a source in the source-specific range",
        "off": "ignore joins without a source in the source-specific range",
    },
    "floods_link_groups": {"on": "flood link-local IPv6 groups", "off": "snoop link-local IPv6 groups"},
    "most_groups": {"0": "learn any number of groups", _ANY: "limit its groups to {}"},
    "most_groups_per_port": {"0": "learn any number of groups per port", _ANY: "limit a port's groups to {}"},
    "above_most_groups": {
        "refuse": "ignore joins above its group limit",
        "snooping-off": "stop snooping above its group limit",
        "all-to-port": "treat a port above its group limit like a router port",
    },
    "checks": {
        "[]": "accept IGMP and MLD without checking their headers",
        _ANY: "ignore IGMP and MLD messages that fail the header checks {}",
    },
    "router_port_interval": {"0s": "keep router ports indefinitely", _ANY: "expire router ports after {}"},
    "learn_router_from_zero": {
        "on": "learn router ports from queries from 0.0.0.0",
        "off": "learn no router ports from queries from 0.0.0.0",
    },
    "learn_router_from_pim": {
        "on": "learn router ports from PIM hellos",
        "off": "learn no router ports from PIM hellos",
    },
    "relay_reports_to": {
        "router-ports": "forward IGMPv1, IGMPv2 and MLDv1 reports only to router ports",
        "all": "flood IGMPv1, IGMPv2 and MLDv1 reports",
    },
    "relay_records_to": {
        "router-ports": "forward leaves and IGMPv3 and MLDv2 reports only to router ports",
        "all": "flood leaves and IGMPv3 and MLDv2 reports",
    },
    "report_suppression": {"on": "filter out duplicate reports", "off": "forward duplicate reports"},
    "on_topology_change": {
        "nothing": "ignore spanning tree topology changes",
        "flush": "forget its members and router ports after a topology change",
        "flood": "flood multicast after a topology change",
        "query": "send a query after a topology change",
        "solicit": "flood multicast after a topology change, while soliciting a query",
        "solicit-at-root": "flood multicast after a topology change, while the root solicits a query",
    },
    "topology_change_queries": {_ANY: "flood after a topology change until general query number {}"},
    "querier_defaults.version": {_ANY: "send IGMPv{} queries"},
    "querier_defaults.query_interval": {_ANY: "send a query every {}"},
    "querier_defaults.max_response": {_ANY: "give hosts {} to answer a query"},
    "querier_defaults.robustness": {_ANY: "run its querier with a robustness variable of {}"},
    "querier_defaults.startup_interval": {_ANY: "send its start-up queries {} apart"},
    "querier_defaults.startup_count": {"1": "send one start-up query", _ANY: "send {} start-up queries"},
    "querier_defaults.other_querier_interval": {_ANY: "take over {} after another querier's last query"},
    "querier_defaults.zero_address_wins": {
        "on": "lose the querier election to queries from 0.0.0.0",
        "off": "ignore queries from 0.0.0.0 in the querier election",
    },
    "querier_defaults.start_delay": {"0s": "start querying at once", _ANY: "wait {} before its first query"},
}
"""The phrases for each setting, keyed by the value as ``format_value`` writes it.

Each phrase starts with a verb whose third person is formed by appending an "s".
"""


def describe_value(setting: str, value: object, *, third_person: bool = False) -> str:
    """Return the behaviour of a switch with a value as a verb phrase, such as "drop unregistered groups"."""
    phrases, written = _PHRASES[setting], format_value(value)
    phrase = phrases.get(written) or phrases[_ANY]
    phrase = phrase.format(f"{value:g} s" if isinstance(value, float) else written)
    return phrase.replace(" ", "s ", 1) if third_person else phrase

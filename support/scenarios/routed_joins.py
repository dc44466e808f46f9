"""Scenarios in which a router is between a sender and the hosts that join its group."""

from typing import Any

GROUP, SSM_GROUP = "239.0.9.1", "232.0.9.1"
DROP_QUERIES, DROP_REPORTS = "-A INPUT -p igmp -j DROP", "-A OUTPUT -p igmp -j DROP"
Section = dict[str, Any]


def routed_scenario(
    *,
    router: Section | None = None,
    receiver: Section | None = None,
    switch: Section | None = None,
    stream: Section | None = None,
    **sections: Any,
) -> Section:
    """Return a scenario in which r1 routes a stream from "encoder" to "tv", with some keys replaced."""
    nics = {
        "eth0": {"on": "headend", "address": "10.1.0.1/24"},
        "eth1": {"on": "lan", "address": "10.2.0.5/24"},
    }
    channel = {"group": GROUP, "senders": "encoder", "receivers": "tv", "ttl": 16, "rate": "1/s"}
    return {
        "scenario": "A routed stream",
        "source": "RFC 7761",
        "duration": "400s",
        "network": {
            "switches": {"headend": {"profile": "class-d"}, "lan": switch or {"profile": "class-d"}},
            "routers": {"r1": {"nics": nics, "routes": True, **(router or {})}},
            "nodes": {
                "encoder": {"on": "headend", "address": "10.1.0.10/24"},
                "tv": {"on": "lan", "address": "10.2.0.10/24", **(receiver or {})},
                "radio": {"on": "lan", "address": "10.2.0.11/24"},
            },
        },
        "traffic": {"channel": channel | (stream or {})},
        "expect": [{"deliver": "channel", "result": "all"}],
        **sections,
    }

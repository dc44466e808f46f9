"""A node on which the collector can run."""

from datetime import UTC, datetime

from _mcast_site.collect.node import Node

NOW = datetime(2027, 1, 1, 12, tzinfo=UTC)
DEBIAN = {
    "iptables-nft-save": "/sbin/xtables-nft-multi",
    "iptables-legacy-save": "/sbin/xtables-legacy-multi",
}


def make_node(*, modules="", programs=DEBIAN, files=None, **properties):
    description = {"root": True, "epoch_s": NOW.timestamp(), "utc_offset_s": 0, "python": [3, 9, 2]}
    defaults = {
        "clock_offset_s": 0.0,
        "denied": frozenset(),
        "daemons": frozenset(),
        "built_in_modules": "",
        "adapters": (),
        "has_persistent_journal": False,
        "has_volatile_journal": False,
    }
    loaded = "".join(f"{name} 4096 0 - Live\n" for name in modules.split())
    return Node(
        description={**description, "programs": programs},
        files={"/proc/modules": loaded, **(files or {})},
        **defaults | properties,
    )

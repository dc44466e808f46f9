"""A scenario whose switch has no querier, for tests that vary its expectations and variants."""

from pathlib import Path

import yaml

DELIVERS = {"deliver": "totem", "result": "all"}
STOPS = {"stops": "totem", "between": ["250s", "270s"]}
FAULT = {"role": "fault", "expect": [STOPS]}
STREAM = {"group": "239.192.3.20", "rate": "1/s"}


def network(**settings) -> dict:
    """Return a network of three nodes on a switch with the given settings."""
    switch = {"profile": "juniper-ex", **settings}
    return {"switches": {"sw1": switch}, "nodes": {"n": {"count": 3, "on": "sw1"}}}


def fix(*expectations: dict, **keys) -> dict:
    """Return a fix variant, which by default enables the querier and expects delivery."""
    return {
        "role": "fix",
        "network": network(querier=True),
        "expect": list(expectations or [DELIVERS]),
        **keys,
    }


def write_scenario(folder: Path, name: str = "site.scenario.yaml", **keys) -> Path:
    """Write the scenario with other top-level keys, and return its path."""
    data = {"scenario": "A cluster", "speed": 100, "network": network(), "traffic": {"totem": STREAM}, **keys}
    dumper = type("Dumper", (yaml.SafeDumper,), {"ignore_aliases": lambda *_: True})
    path = folder / name
    path.write_text(yaml.dump(data, Dumper=dumper, sort_keys=False), encoding="utf-8")
    return path

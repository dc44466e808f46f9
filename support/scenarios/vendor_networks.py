"""Small random scenarios whose verdicts can depend on unverified vendor defaults."""

from random import Random

from .random_networks.generator import flow

_PROFILES = (
    "arista",
    "aruba-cx",
    "brocade-icx",
    "cisco-catalyst",
    "cisco-nxos",
    "comware",
    "dell-n",
    "huawei",
    "hp-procurve",
    "juniper-ex",
    "mikrotik",
    "netgear-m4300",
    "unifi",
)
_QUERIERS = (
    "off",
    "on",
    {"address": "10.77.0.250"},
    {"address": "10.77.0.250", "query_interval": "10s", "max_response": "2s"},
)


def scenario(seed: int) -> str:
    """Return a scenario with one sender, two receivers, at most one fault and one expectation."""
    rng = Random(seed)
    profile = rng.choice(_PROFILES)
    duration_s = rng.choice((40, 58, 100, 125, 300))
    at_s = rng.randrange(5, duration_s // 2)
    later_s = rng.randrange(at_s + 2, duration_s - 5)
    switches: dict[str, dict[str, object]] = {
        "core": {"profile": profile, "snooping": "on", "querier": rng.choice(_QUERIERS)},
        "edge": {"profile": rng.choice((profile, profile, "class-b", "unmanaged"))},
    }
    sender, receiver = rng.choice((("core", "edge"), ("edge", "core"), ("core", "edge"), ("edge", "edge")))
    nodes = {"src": {"on": sender}, "far": {"on": receiver}, "near": {"on": sender}}
    down = {"at": f"{at_s}s", "link_down": ["core", "edge"]}
    timeline = rng.choice(
        (
            [],
            [down],
            [down, {"at": f"{later_s}s", "link_up": ["core", "edge"]}],
            [{"at": f"{at_s}s", "link_down": "far"}],
            [{"at": f"{at_s}s", "power_off": receiver}],
            [{"at": f"{at_s}s", "restart_switch": rng.choice(("core", "edge"))}],
        )
    )
    window = rng.choice(
        (
            {"deliver": "data", "result": "all", "until": f"{at_s}s"},
            {"deliver": "data", "result": "all", "from": f"{later_s + 3}s"},
            {"deliver": "data", "result": "none", "from": f"{at_s + 1}s"},
            {"deliver": "data", "result": "none", "from": f"{at_s + 1}s", "until": f"{later_s}s"},
            {"stops": "data", "between": [f"{at_s - 2}s", f"{at_s + 2}s"]},
        )
    )
    receivers = rng.choice((["far"], ["far"], ["far", "near"]))
    document = {
        "scenario": f"Generated from seed {seed}",
        "duration": f"{duration_s}s",
        "speed": rng.choice((1, 10, 100)),
        "network": {"switches": switches, "links": [["core", "edge"]], "nodes": nodes},
        "traffic": {"data": {"group": "239.1.1.1", "senders": "src", "receivers": receivers, "rate": "1/s"}},
        "timeline": timeline,
        "expect": [window],
    }
    return "".join(f"{key}: {flow(value)}\n" for key, value in document.items())

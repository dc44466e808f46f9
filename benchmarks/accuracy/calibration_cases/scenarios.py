"""A scenario that exercises the measured values, and the comparison of its prediction with a real run."""

from collections import Counter
from pathlib import Path

from benchmarks.accuracy.calibration_cases.switches import RandomSwitch
from multicast_harness import predict, run_scenario, scenario_from_data

HOSTS = ("r1", "n1", "n2", "n3")
"""The hosts on the ports 1 to 4."""
WINDOW_S = 10
FLOWS = (("joined", "n2"), ("joined", "n3"), ("joined", "r1"), ("left", "n2"), ("unjoined", "n3"))
"""The streams and receivers that are compared in each window."""


def scenario(switch: RandomSwitch, profile: str) -> dict:
    """Return a scenario without an external querier, then with one and a leave, and then without it again."""
    phase_s = round(switch.max_timer_s / WINDOW_S + 2) * WINDOW_S
    windows = range(WINDOW_S, 2 * phase_s + 60, WINDOW_S)
    settings = {"router_ports": [HOSTS[switch.router_port - 1]]} if switch.router_port else {}
    stream = {"senders": "n1", "receivers": "n2", "rate": "1/s"}
    return {
        "speed": 1,
        "network": {
            "switches": {"sw1": {"profile": profile, **settings}},
            "routers": {"r1": {"on": "sw1", "querier": False}},
            "nodes": {"n": {"count": 3, "on": "sw1"}},
        },
        "traffic": {
            "joined": {"group": "239.1.1.1", **stream},
            "left": {"group": "239.1.1.2", **stream},
            "unjoined": {"group": "239.1.1.3", **stream, "receivers": "none"},
        },
        "timeline": [
            {"at": f"{phase_s + 2}s", "start_querier": "r1"},
            {"at": f"{phase_s + 32}s", "leave": {"node": "n2", "stream": "left"}},
            {"at": f"{phase_s + 52}s", "stop_querier": "r1"},
        ],
        "expect": [
            {"deliver": name, "to": host, "from": f"{at}s", "until": f"{at + WINDOW_S}s", "result": "all"}
            for name, host in FLOWS
            for at in windows
        ],
    }


def run_through(switch: RandomSwitch, folder: Path) -> list[str]:
    """Run the scenario through the switch in the current namespace, and return the status of each window."""
    mapping = "sw1:" + ",".join(f"{host}=e{number}" for number, host in enumerate(HOSTS, 1))
    variant = scenario_from_data(scenario(switch, switch.base), path=folder / "real.scenario.yaml")
    outcome = run_scenario(variant, real_switch=mapping, listen_s=1, folder=folder / "runs")
    return [verdict.status.value for verdict in outcome.verdicts]


def compare(switch: RandomSwitch, profile: str, real: list[str], folder: Path) -> Counter[str]:
    """Count the windows in which a prediction agrees with the real run.

    A difference is "shifted" if the prediction changes within two windows, which covers the rounding of the
    kernel's timers.
    """
    variant = scenario_from_data(scenario(switch, profile), path=folder / "predicted.scenario.yaml")
    predicted = [verdict.status.value for verdict in predict(variant).outcome.verdicts]
    per_flow = len(predicted) // len(FLOWS)
    counts = Counter[str]()
    for index, (expected, found) in enumerate(zip(predicted, real, strict=True)):
        first = index - index % per_flow
        nearby = predicted[max(first, index - 2) : min(first + per_flow, index + 3)]
        if found == "inconclusive":
            counts["inconclusive"] += 1
        else:
            counts["agree" if found == expected else "shifted" if found in nearby else "differ"] += 1
    return counts

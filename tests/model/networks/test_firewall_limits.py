"""The model rejects a firewall that it cannot evaluate, instead of letting the packets pass."""

import json

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode

NICS = {"eth0": {"on": "sw1", "address": "10.77.0.1/24"}, "eth1": {"on": "sw2", "address": "10.78.0.1/24"}}
RANDOM_DROP = "-A INPUT -i {} -m statistic --mode random --probability 0.9 -j DROP"
EXPONENTIAL = [
    *(f"-N c{depth}" for depth in range(7)),
    *(f"-A c{depth} -j c{depth + 1}" for depth in range(6) for _ in range(10)),
    "-A INPUT -j c0",
]


@pytest.mark.parametrize(
    ("rules", "code"),
    [
        ([RANDOM_DROP.format("eth1")], ExitCode.BAD_INPUT),
        ([RANDOM_DROP.format("eth9")], ExitCode.PASSED),
        (EXPONENTIAL, ExitCode.BAD_INPUT),
    ],
)
def test_prediction_needs_every_reachable_rule(tmp_path, monkeypatch, rules, code):
    scenario = {
        "scenario": "Two interfaces",
        "source": "a test",
        "duration": "2s",
        "network": {
            "switches": {"sw": {"count": 2, "profile": "class-d"}},
            "nodes": {"n": {"count": 2, "nics": NICS, "firewall": {"iptables": rules}}},
        },
        "traffic": {"data": {"group": "239.1.2.3", "rate": "5/s"}},
        "expect": [{"deliver": "data", "result": "all"}],
    }
    monkeypatch.chdir(tmp_path)
    (tmp_path / "a.scenario.yaml").write_text(json.dumps(scenario))
    assert execute(["predict", "a.scenario.yaml"]) == code

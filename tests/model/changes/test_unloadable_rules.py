"""A prediction does not pass with firewall rules that the real tools may reject."""

import json

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.errors import ExitCode


def table(declaration, rule=""):
    return f"table ip t {{\n chain c {{ type {declaration};\n {rule}\n }}\n}}\n"


def predict_strictly(folder, rules, *, on_router):
    nics = {"lan": {"on": "sw1", "address": "10.0.1.1/24"}, "dmz": {"on": "sw2", "address": "10.0.2.1/24"}}
    router = {"nics": nics, "routes": True}
    nodes = {"a": {"on": "sw1", "address": "10.0.1.2/24"}, "b": {"on": "sw2", "address": "10.0.2.2/24"}}
    if on_router:
        router["linux"] = {"commands": [{"run": "nft -f -", "input": rules}]}
    else:
        nodes["b"]["firewall"] = {"nft": rules}
    scenario = {
        "scenario": "Rules that may not load",
        "source": "a test",
        "duration": "5s",
        "network": {
            "switches": {"sw": {"count": 2, "profile": "class-d"}},
            "nodes": nodes,
            "routers": {"gw": router},
        },
        "traffic": {"video": {"group": "239.1.1.1", "senders": "a", "ttl": 8}},
        "expect": [{"deliver": "video", "from": "2s", "result": "all"}],
    }
    path = folder / "rules.scenario.yaml"
    path.write_text(json.dumps(scenario))
    return execute(["predict", "--strict", "--json", str(path)])


@pytest.mark.parametrize("on_router", [True, False], ids=["router", "node"])
@pytest.mark.parametrize(
    ("rules", "code"),
    [
        (table("nat hook output priority -100", "tcp dport 80 redirect"), ExitCode.PASSED),
        (table("nat hook output priority dstnat", "tcp dport 80 redirect"), ExitCode.UNVERIFIED),
        (table("filter hook input priority 0", "tcp dport 99999 accept"), ExitCode.UNVERIFIED),
        (table("filter hook input priority 0", "iif lo accept"), ExitCode.PASSED),
        (table("filter hook input priority 0", "iif eth7 accept"), ExitCode.UNVERIFIED),
        (table("filter hook input priority 0", "tcp dport 80 redirect"), ExitCode.BAD_INPUT),
        (table("filter hook forward priority dstnat"), ExitCode.BAD_INPUT),
    ],
    ids=[
        "valid",
        "later-release",
        "unrecognised",
        "loopback",
        "missing-interface",
        "misplaced",
        "invalid-priority",
    ],
)
def test_rules_that_no_packet_reaches_must_still_load(tmp_path, capsys, rules, code, on_router):
    assert predict_strictly(tmp_path, rules, on_router=on_router) == code
    if code == ExitCode.UNVERIFIED:
        (assumption,) = json.loads(capsys.readouterr().out)["assumptions"]
        assert assumption["code"] == AssumptionCode.RULES_NOT_LOADED


@pytest.mark.parametrize(("interface", "code"), [("dmz", ExitCode.PASSED), ("eth0", ExitCode.UNVERIFIED)])
def test_interface_index_requires_an_interface_of_the_router(tmp_path, interface, code):
    rules = table("filter hook input priority 0", f"iif {interface} accept")
    assert predict_strictly(tmp_path, rules, on_router=True) == code

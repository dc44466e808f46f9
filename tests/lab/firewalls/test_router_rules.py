"""Routers apply their rules: in the kernel for virtual time, in the host's kernel or its substitute, and in
the model.
"""

import json
import sys
from pathlib import Path
from random import Random

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from _mcast.errors import ExitCode, HostError
from multicast_harness import explain, open_lab, predict, run_scenario

pytestmark = pytest.mark.lab

KERNEL_ROUTES = Path("/proc/net/ip_mr_vif").exists()
IPTABLES_MATCHES = (
    "-i lan",
    "-o dmz",
    "! -o iot",
    "-p udp",
    "-p udp --dport 5004",
    "-s 10.0.1.0/24",
    "-d 224.0.0.0/4",
    "-d 239.1.1.2",
    "-m pkttype --pkt-type multicast",
    "-m addrtype --dst-type MULTICAST",
    "-m conntrack --ctstate NEW",
    "-m conntrack --ctstate ESTABLISHED",
    "-m ttl --ttl-eq 7",
    "-m ttl --ttl-gt 3",
    "-m length --length 1000:",
    "-m mark --mark 1",
)
NFT_MATCHES = (
    "iifname iot",
    "oifname lan",
    "udp dport 5006",
    "ip daddr 239.1.1.1",
    "ip ttl 8",
    "ip ttl < 4",
    "ct state new",
    "meta pkttype multicast",
    "ip6 daddr ff15::1",
    "ip6 hoplimit 7",
)
EXPECTED_TRAFFIC = ("video", "near", "large", "six", "mesh")


def scenario(commands, **sections):
    names = ("lan", "dmz", "iot")
    nodes, nics = {}, {}
    for number, name in enumerate(names, 1):
        nodes[f"{name}-host"] = {"on": f"{name}-switch", "address": f"10.0.{number}.2/24"}
        nics[name] = {"on": f"{name}-switch", "address": f"10.0.{number}.1/24"}
    router = {"nics": nics, "routes": True, **({"linux": {"commands": commands}} if commands else {})}
    return {
        "scenario": "A router with rules",
        "source": "a test",
        "speed": 5,
        "duration": "5s",
        "network": {
            "switches": {f"{name}-switch": {"profile": "class-d"} for name in names},
            "nodes": nodes,
            "routers": {"gw": router},
        },
        "traffic": {"video": {"group": "239.1.1.1", "port": 5004, "ttl": 8}},
        "expect": [{"deliver": "video", "from": "2s", "result": "all"}],
        **sections,
    }


def run(folder, written, backend):
    path = folder / "router.scenario.yaml"
    path.write_text(json.dumps(written), encoding="utf-8")
    return run_scenario(path, backend=backend, folder=folder)


def random_commands(rng):
    commands = [f"iptables -P FORWARD {rng.choice(('ACCEPT', 'DROP'))}"]
    if rng.random() < 0.5:
        commands.append("iptables -t mangle -A PREROUTING -i dmz -j MARK --set-mark 1")
    for match in rng.sample(IPTABLES_MATCHES, 3):
        target = rng.choice(("ACCEPT", "ACCEPT", "DROP"))
        commands.append(f"iptables -A FORWARD {match} -j {target}")
    hook = rng.choice(("prerouting", "forward", "postrouting"))
    # Linux 6.1 reports the outgoing interface of forwarded IPv6 multicast as the incoming interface.
    rule = f"{rng.choice(NFT_MATCHES)} drop".replace("iifname", "meta nfproto ipv4 iifname")
    ruleset = f"table inet f {{\nchain c {{\ntype filter hook {hook} priority 0\n{rule}\n}}\n}}\n"
    return [*commands, {"run": "nft -f -", "input": ruleset}]


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("seed", [*(pytest.param(seed, marks=pytest.mark.sweep(2)) for seed in range(7)), 32])
def test_evaluator_agrees_with_the_forwarding_kernel(seed, tmp_path):
    written = scenario(random_commands(Random(seed)))
    written["traffic"] |= {
        "near": {"group": "239.1.1.2", "port": 5006, "ttl": 4},
        "large": {"group": "239.1.1.3", "port": 5004, "ttl": 8, "size": 8000},
        "six": {"group": "ff15::1", "ttl": 8},
        "mesh": {"mesh": "all", "group": "239.1.1.4", "ttl": 2},
    }
    written["expect"] = [{"deliver": name, "from": "2s", "result": "all"} for name in EXPECTED_TRAFFIC]
    written["expect"].append({"deliver": "mesh", "by": "unicast", "from": "2s", "result": "all"})

    matrices = {}
    for backend in ("virtual", "netns", "model"):
        outcome = run(tmp_path, written, backend)
        assert outcome.error is None, outcome.error
        matrices[backend] = [verdict.matrix.rows for verdict in outcome.verdicts]

    assert matrices["model"] == matrices["virtual"]
    assert matrices["netns"] == matrices["virtual"]


@pytest.mark.parametrize("backend", [pytest.param("netns", marks=pytest.mark.quick), "virtual", "model"])
def test_rules_of_steps_apply_until_the_router_boots(backend, tmp_path, request):
    if backend == "virtual":
        request.getfixturevalue("kernel")
    timeline = [
        {"at": "3s", "linux": {"node": "gw", "commands": ["iptables -I FORWARD -d 224.0.0.0/4 -j ACCEPT"]}},
        {"at": "8s", "crash": "gw"},
        {"at": "9s", "boot": "gw"},
        {"at": "16s", "linux": {"node": "gw", "commands": ["iptables -P FORWARD ACCEPT"]}},
    ]
    windows = (("0s", "3s", "none"), ("5s", "7s", "all"), ("12s", "15s", "none"), ("18s", "20s", "all"))
    expect = [
        {"deliver": "video", "from": start, "until": end, "result": result} for start, end, result in windows
    ]
    written = scenario(["iptables -P FORWARD DROP"], duration="20s", timeline=timeline, expect=expect)

    outcome = run(tmp_path, written, backend)

    assert [verdict.status for verdict in outcome.verdicts] == [Status.PASSED] * 4
    assert outcome.assumptions == ()
    for at_s, device in ((2, "gw"), (6, None), (14, "gw")):
        stop = explain(outcome, "lan-host", "dmz-host", at=at_s).stopped_at
        assert (stop and stop.device) == device


@pytest.mark.parametrize("backend", ["netns", "model"])
def test_output_rule_of_a_router_drops_its_queries(backend, tmp_path):
    expect = [{"queries": "lan-host", "count": 0}, {"queries": "dmz-host", "count": {"at_least": 1}}]
    written = scenario(["iptables -A OUTPUT -o lan -p igmp -j DROP"], speed=20, duration="40s", expect=expect)

    assert run(tmp_path, written, backend).exit_code is ExitCode.PASSED


UNSUPPORTED = {
    "ttl": ("iptables -t mangle -A PREROUTING -j TTL --ttl-set 1", ExitCode.FAILED),
    "limit": ("iptables -A FORWARD -m limit --limit 100/s -j DROP", ExitCode.FAILED),
    "tc": ("tc filter add dev lan parent 1: protocol ip u32 match u32 0 0 classid 1:1", ExitCode.PASSED),
    "rp_filter": ("sysctl -w net.ipv4.conf.all.rp_filter=1", ExitCode.PASSED),
}


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize(("command", "in_kernel"), UNSUPPORTED.values(), ids=UNSUPPORTED)
def test_rule_that_only_a_kernel_can_apply_never_passes_elsewhere(command, in_kernel, tmp_path):
    preparation = ["tc qdisc add dev lan root handle 1: htb"] if command.startswith("tc") else []
    written = scenario([*preparation, command])

    assert run(tmp_path, written, "virtual").exit_code is in_kernel
    assert predict(tmp_path / "router.scenario.yaml").outcome.exit_code is ExitCode.BAD_INPUT
    if KERNEL_ROUTES:
        assert run(tmp_path, written, "netns").exit_code is in_kernel
    else:
        with pytest.raises(HostError):
            run(tmp_path, written, "netns")


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize(("mode", "result"), [(1, "none"), (0, "all")])
def test_reverse_path_filter_drops_a_source_outside_the_subnets_of_the_router(mode, result, tmp_path):
    written = scenario([f"sysctl -w net.ipv4.conf.lan.rp_filter={mode}"])
    written["network"]["nodes"]["lan-host"]["address"] = "10.9.9.9/24"
    written["expect"] = [{"deliver": "video", "senders": "lan-host", "result": result}]

    assert run(tmp_path, written, "virtual").exit_code is ExitCode.PASSED


@pytest.mark.parametrize("backend", ["netns", "model"])
@pytest.mark.parametrize("sources", ["172.17.0.0/16", "10.0.1.1"], ids=["other hosts", "own queries"])
def test_masquerading_of_other_traffic_is_harmless(sources, backend, tmp_path):
    written = scenario([f"iptables -t nat -A POSTROUTING -s {sources} -j MASQUERADE"])

    outcome = run(tmp_path, written, backend)

    assert (outcome.exit_code, outcome.assumptions) == (ExitCode.PASSED, ())


def test_other_state_of_a_router_is_an_assumption_unless_its_kernel_forwards(tmp_path):
    outcome = run(tmp_path, scenario(["ip link set lan allmulticast off"]), "netns")

    assert outcome.exit_code is ExitCode.PASSED
    codes = [assumption.code for assumption in outcome.assumptions]
    assert codes == ([] if KERNEL_ROUTES else [AssumptionCode.USERSPACE_ROUTER])


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_rule_that_a_program_loads_is_not_bypassed(backend, tmp_path, request):
    if backend == "virtual":
        request.getfixturevalue("kernel")
    path = tmp_path / "router.scenario.yaml"
    path.write_text(json.dumps(scenario([])), encoding="utf-8")
    send = (
        "import socket; sock = socket.socket(type=socket.SOCK_DGRAM); "
        "sock.setsockopt(0, socket.IP_MULTICAST_TTL, 8); sock.sendto(b'tick', ('239.9.9.9', 7000))"
    )
    receiver = str(Path(__file__).parents[1] / "ordinary_receiver.py")
    received = []

    def send_before_and_after_the_rule():
        with open_lab(path, backend=backend, folder=tmp_path) as lab:
            program = lab.nodes["dmz-host"].start(
                sys.executable, "-S", receiver, "239.9.9.9", 7000, "10.0.2.2"
            )
            program.wait_for("ready", within=20)
            lab.nodes["lan-host"].run(sys.executable, "-S", "-c", send)
            received.append(program.wait_for("received", within=20))
            lab.routers["gw"].run("iptables", "-P", "FORWARD", "DROP")
            lab.nodes["lan-host"].run(sys.executable, "-S", "-c", send)
            lab.sleep(1)
            assert program.lines("received") == received

    if backend == "virtual" or KERNEL_ROUTES:
        send_before_and_after_the_rule()
    else:
        with pytest.raises(HostError):
            send_before_and_after_the_rule()
    assert len(received) == 1

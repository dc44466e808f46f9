"""The lab's own sockets behave like those of an ordinary program, and do not help the program under test."""

import json
import signal
import sys
from pathlib import Path
from random import Random

import pytest

from _mcast.analysis.verdicts.model import Status
from multicast_harness import open_lab, run_scenario
from tests.lab.node_files import read_text

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("user-programs")]

GROUP, PORT, ADDRESS = "239.1.2.3", 7000, "10.0.0.2"
SLOT_S, STEPS = 6, 25
SETTLED_S = 3
"""The time after a step at which the reports have been sent and the switch has processed a leave."""
CREATE = "ip link add link eth0 name {0} type macvlan", "ip link set {0} up"
PYTHON = (sys.executable, "-S")
RECEIVER = str(Path(__file__).parents[1] / "ordinary_receiver.py")
SENDER = f"""\
import socket, time
sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
while True:
    sock.sendto(b"tick", ("{GROUP}", {PORT}))
    time.sleep(0.5)
"""


def network(**sections):
    """Return a scenario in which the receiver gets the group only if its kernel has reported a membership."""
    commands = ["ip link set eth0 up", *(command.format("eth1") for command in CREATE)]
    commands.append(f"ip address add {ADDRESS}/24 dev eth1")
    receiver = {"on": "sw1", "address": f"{ADDRESS}/24", "linux": {"managed": False, "commands": commands}}
    return {
        "scenario": "A receiver whose interfaces change",
        "source": "a test",
        "network": {
            "switches": {"sw1": {"profile": "class-b", "unregistered": "drop"}},
            "nodes": {"source": {"on": "sw1", "address": "10.0.0.1/24"}, "receiver": receiver},
        },
        "traffic": {
            "feed": {
                "group": GROUP,
                "port": PORT,
                "rate": "2/s",
                "senders": "source",
                "receivers": "receiver",
            }
        },
        **sections,
    }


def write(folder, name, scenario):
    path = folder / f"{name}.scenario.yaml"
    path.write_text(json.dumps(scenario), encoding="utf-8")
    return path


def random_steps(rng):
    """Yield joins, leaves, and changes of links, interfaces and addresses that are valid in this order."""
    is_member, is_linked, holder, interfaces = True, True, "eth1", {"eth1"}
    for _ in range(STEPS):
        name = rng.choice(("eth1", "eth2"))
        kind = rng.choices(("membership", "link", "interface", "address", "flap"), (6, 1, 2, 3, 1))[0]
        if kind == "membership":
            is_member = not is_member
            yield {"join" if is_member else "leave": {"node": "receiver", "stream": "feed"}}
            continue
        if kind == "link" or not is_linked:
            is_linked = not is_linked
            yield {"link_up" if is_linked else "link_down": "receiver"}
            continue
        commands = []
        if name not in interfaces:
            interfaces.add(name)
            commands += [command.format(name) for command in CREATE]
        elif kind == "interface":
            interfaces.remove(name)
            holder = None if holder == name else holder
            commands.append(f"ip link del {name}")
        elif kind == "flap":
            commands += [f"ip link set {name} down", f"ip link set {name} up"]
        if name in interfaces and (kind == "address" or holder is None):
            if holder is not None:
                commands.append(f"ip address del {ADDRESS}/24 dev {holder}")
            holder = None if holder == name else name
            if holder is not None:
                commands.append(f"ip address add {ADDRESS}/24 dev {holder}")
        yield {"linux": {"node": "receiver", "commands": commands}}


def built_in_deliveries(folder, steps):
    """Return whether the built-in receiver gets all datagrams once each step has taken effect."""
    timeline, expect = [], []
    for number, step in enumerate(steps, 1):
        at_s = number * SLOT_S
        timeline.append({"at": f"{at_s}s", **step})
        window = {"from": f"{at_s + SETTLED_S}s", "until": f"{at_s + SLOT_S - 1}s"}
        expect.append({"deliver": "feed", "to": "receiver", "result": "all", **window})
    path = write(folder, "built-in", network(timeline=timeline, expect=expect))
    outcome = run_scenario(path, backend="virtual", folder=folder)
    assert outcome.error is None, outcome.error
    assert outcome.assumptions == ()
    return [verdict.status is Status.PASSED for verdict in outcome.verdicts]


def ordinary_deliveries(folder, steps):
    """Return whether an ordinary program receives datagrams once each step has taken effect."""
    deliveries = []
    with open_lab(write(folder, "ordinary", network()), backend="virtual", folder=folder) as lab:
        program = lab.nodes["receiver"].start(*PYTHON, RECEIVER, GROUP, PORT, ADDRESS)
        program.wait_for("ready", within=SLOT_S)
        lab.nodes["source"].start(*PYTHON, "-c", SENDER)
        lab.sleep(SLOT_S)
        for step in steps:
            if "join" in step or "leave" in step:
                program.signal(signal.SIGUSR1 if "join" in step else signal.SIGUSR2)
            else:
                lab.do(**step)
            lab.sleep(SETTLED_S)
            since_s = lab.now
            lab.sleep(SLOT_S - SETTLED_S)
            deliveries.append(bool(program.lines("received", since=since_s)))
    return deliveries


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("seed", range(6))
@pytest.mark.sweep(2)
def test_built_in_receiver_agrees_with_an_ordinary_socket(seed, tmp_path):
    steps = list(random_steps(Random(seed)))

    built_in, ordinary = built_in_deliveries(tmp_path, steps), ordinary_deliveries(tmp_path, steps)

    assert list(zip(steps, built_in, strict=True)) == list(zip(steps, ordinary, strict=True))
    assert set(ordinary) == {True, False}


@pytest.mark.quick
def test_fixture_joins_and_binds_only_when_the_test_requests_it(tmp_path):
    scenario = network()
    scenario["traffic"]["ping"] = {"mesh": ["source", "receiver"], "group": GROUP}
    reversed_group = bytes(map(int, reversed(GROUP.split(".")))).hex().upper()

    def state(node):
        ports = read_text(node, "/proc/net/udp").splitlines()[1:]
        return reversed_group in read_text(node, "/proc/net/igmp"), len(ports)

    with open_lab(write(tmp_path, "idle", scenario), backend="netns", folder=tmp_path) as lab:
        assert [state(node) for node in lab.nodes.values()] == [(False, 0), (False, 0)]
        lab.do(join={"node": "receiver", "stream": "feed"})
        assert [state(node) for node in lab.nodes.values()] == [(False, 0), (True, 1)]


@pytest.mark.parametrize(
    ("repair", "result"),
    [
        ([], "none"),
        ([{"restart_node": "receiver"}], "all"),
        ([{action: {"node": "receiver", "stream": "feed"}} for action in ("leave", "join")], "all"),
    ],
    ids=["nothing", "restart", "join"],
)
def test_sockets_use_a_recreated_interface_only_after_a_restart_or_a_join(repair, result, tmp_path):
    commands = ["ip link del eth1", *(command.format("eth1") for command in CREATE)]
    commands.append(f"ip address add {ADDRESS}/24 dev eth1")
    timeline = [{"at": "2s", "linux": {"node": "receiver", "commands": commands}}]
    timeline += [{"at": f"{4 + number}s", **step} for number, step in enumerate(repair)]
    directions = ("source", "receiver")
    expect = [{"deliver": "feed", "senders": name, "from": "9s", "result": result} for name in directions]
    scenario = network(speed=5, timeline=timeline, expect=expect)
    scenario["network"]["switches"]["sw1"] = {"profile": "class-d"}
    scenario["traffic"]["feed"] |= {"senders": "all", "receivers": "all"}

    outcome = run_scenario(write(tmp_path, "recreated", scenario), backend="netns", folder=tmp_path)

    assert [verdict.status for verdict in outcome.verdicts] == [Status.PASSED] * 2


@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("destination", ["224.0.1.129", "10.77.0.2"])
def test_datagram_has_one_transmit_timestamp_in_virtual_time(destination, tmp_path):
    program = f"""\
import contextlib, socket, time
SO_TIMESTAMPING, TX_SOFTWARE, SOFTWARE = 37, 2, 16
sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sock.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPING, TX_SOFTWARE | SOFTWARE)
sock.sendto(b"sync", ("{destination}", 319))
time.sleep(1)
with contextlib.suppress(BlockingIOError):
    while sock.recvmsg(200, 200, socket.MSG_ERRQUEUE | socket.MSG_DONTWAIT):
        print("timestamp")
"""
    devices = {"switches": {"sw1": {"profile": "class-d"}}, "nodes": {"n": {"count": 3, "on": "sw1"}}}
    path = write(tmp_path, "clocks", {"scenario": "Clocks", "source": "a test", "network": devices})

    with open_lab(path, backend="virtual", folder=tmp_path) as lab:
        assert lab.nodes["n1"].run(*PYTHON, "-c", program).stdout.split() == ["timestamp"]

"""The watchdog and the fence agent reset the nodes of a lab."""

import shutil
import sys

import pytest

from multicast_harness import LabFailure, open_lab, run_scenario

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("kernel"), pytest.mark.xdist_group("user-programs")]
needs_pacemaker = pytest.mark.skipif(
    not shutil.which("pacemakerd", path="/usr/sbin"),
    reason="Pacemaker is not installed; fix: sudo .ci/install pacemaker",
)

NETWORK = """\
scenario: Two nodes
source: a test
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
"""
LACP = """\
scenario: A node with an LACP bond
source: a test
network:
  switches: {sw1: {profile: linux-bridge}}
  nodes:
    n1: {on: sw1}
    n2: {bond: {mode: 802.3ad, on: [sw1, sw1]}}
"""
CLIENT = """\
import fcntl, os, struct, time
def control(command, value=0):
    return struct.unpack("i", fcntl.ioctl(device, command, struct.pack("i", value)))[0]
def feed(seconds):
    for _ in range(seconds):
        time.sleep(1)
        fcntl.ioctl(device, 0x80045705, 0)
device = os.open("/dev/watchdog", os.O_WRONLY)
assert control(0x80045707) == 60
assert control(0xC0045706, 5) == 5
"""
AGENT = "/usr/sbin/fence_mcast"
PING = """\
import errno, socket, sys
socket.setdefaulttimeout(3)
sys.exit(socket.socket().connect_ex((sys.argv[1], 1)) != errno.ECONNREFUSED)
"""


@pytest.fixture
def lab(request, tmp_path):
    (tmp_path / "a.scenario.yaml").write_text(getattr(request, "param", NETWORK))
    with open_lab("a.scenario.yaml", backend="virtual", directory=tmp_path, folder=tmp_path) as opened:
        yield opened


def start_client(node, code, **options):
    return node.start(sys.executable, "-IS", "-c", CLIENT + code, **options)


def is_reachable(lab, name):
    address = lab.nodes[name].address
    return lab.nodes["n1"].run(sys.executable, "-IS", "-c", PING, address, check=False).returncode == 0


@pytest.mark.parametrize(
    ("code", "reset_s"),
    [
        ("time.sleep(100)", 5),
        ("feed(10); time.sleep(100)", 15),
        ("feed(10)", 15),
        ("feed(10); os.write(device, b'V')", None),
        ("os.write(device, b'V'); os.write(device, b'0')", 5),
        ("control(0x80045704, 1); time.sleep(100)", None),
        ("control(0x80045704, 1); time.sleep(10); control(0x80045704, 2); time.sleep(100)", 15),
    ],
)
def test_watchdog_resets_its_node_unless_it_is_fed_or_disabled(lab, code, reset_s):
    start_client(lab.nodes["n1"], "feed(100)")
    client = start_client(lab.nodes["n2"], code, may_exit=True)
    lab.sleep(30)
    assert not client.lines()
    expected = [] if reset_s is None else [("n2", "watchdog", reset_s)]
    assert [(reset.host, reset.cause, round(reset.at_s)) for reset in lab.resets] == expected


def test_watchdog_can_be_opened_only_once_per_node(lab):
    start_client(lab.nodes["n1"], "feed(100)")
    lab.sleep(1)
    second = lab.nodes["n1"].run("sh", "-c", "echo >/dev/watchdog", check=False)
    assert "busy" in second.stderr


def test_unexpected_reset_fails_the_test(lab):
    start_client(lab.nodes["n2"], "feed(100)")
    lab.sleep(1)
    lab.do(pause="n2")
    with pytest.raises(LabFailure, match="reset"):
        lab.sleep(10)
    lab._session.dismiss_failures()


def test_crash_step_stops_the_watchdog(lab):
    start_client(lab.nodes["n2"], "feed(100)")
    lab.sleep(1)
    lab.do(crash="n2")
    lab.do(boot="n2")
    lab.sleep(70)
    assert lab.resets == []


@pytest.mark.parametrize("lab", [NETWORK, LACP], ids=["plain", "lacp"], indirect=True)
def test_reset_node_is_unreachable_until_it_boots(lab):
    for count in (1, 2):
        start_client(lab.nodes["n2"], "", may_exit=True)
        lab.wait_until(lambda count=count: len(lab.resets) == count, within=10)
        assert not is_reachable(lab, "n2")
        lab.sleep(65)
        assert is_reachable(lab, "n2")


@needs_pacemaker
def test_fence_agent_switches_the_power(lab):
    def agent(*arguments, stdin=""):
        return lab.nodes["n1"].run(AGENT, *arguments, input=stdin, check=False)

    assert agent("-o", "list").stdout.split() == ["n1,", "n2,"]
    assert agent("-o", "off", "-n", "n7").returncode == 1
    assert agent(stdin="action=off\nport=n2\n").returncode == 0
    lab.sleep(100)
    assert (agent("-o", "status", "-n", "n2").returncode, is_reachable(lab, "n2")) == (2, False)
    assert agent("--action=on", "--plug=n2").returncode == 0
    lab.sleep(61)
    assert (agent("-o", "status", "-n", "n2").returncode, is_reachable(lab, "n2")) == (0, True)
    assert [(reset.host, reset.cause, reset.by) for reset in lab.resets] == [("n2", "fence-agent", "n1")]


def test_program_of_a_scenario_starts_again_after_a_reset(tmp_path):
    programs = """\
duration: 130s
programs:
  app: {on: n2, may_exit: true, run: [sh, -c, "echo started; exec sleep 999 3>/dev/watchdog"]}
expect:
  - {prints: app, on: n2, line: started, after: 100s, within: 29s}
"""
    (tmp_path / "a.scenario.yaml").write_text(NETWORK + programs)
    outcome = run_scenario(
        tmp_path / "a.scenario.yaml", backend="virtual", folder=tmp_path, allow_programs=True
    )
    assert outcome.exit_code == 0

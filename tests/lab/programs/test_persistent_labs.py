"""Persistent labs: their use from a terminal, from programs and by several users, and their cleanup."""

import json
import os
import pty
import re
import select
import shutil
import signal
import subprocess
import sys
import termios
import time
from contextlib import closing, nullcontext
from pathlib import Path

import pytest

from _mcast.engine.kernels import cache
from _mcast.engine.netns.linux.namespaces import create_namespace, inside
from _mcast.engine.runner import backends
from _mcast.errors import ExitCode, HostError
from _mcast.net.wire import pcap
from tests.lab.killed_lab_daemons import two_users

pytestmark = pytest.mark.lab

LIMIT_S = 120.0
SIZES = """\
import os, signal
signal.signal(signal.SIGINT, signal.SIG_DFL)
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGWINCH})
print("running", flush=True)
while signal.sigwait({signal.SIGWINCH}):
    size = os.get_terminal_size()
    print(size.lines, size.columns, flush=True)
"""
"""Prints each new size of its terminal, and starts no programs: a shell that is stopped in vfork(2) hangs."""
SCENARIO = """\
scenario: Three nodes on a switch that queries
source: a test
speed: 100
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 3, on: sw1}}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
  noise: {group: 239.1.1.1, senders: n1, receivers: n2, rate: 1/s}
timeline:
  - {at: 20s, name: pulled, link_down: n3}
expect:
  - {deliver: totem, until: 10s, result: all}
"""
ROUTERS = """\
scenario: Two subnets behind two routers
network:
  switches: {sw: {count: 3, profile: unmanaged}}
  nodes: {a: {on: sw1, address: 10.1.0.10/24}, b: {on: sw3, address: 10.3.0.10/24}}
  routers:
    r1: {nics: {eth0: {on: sw1, address: 10.1.0.1/24}, eth1: {on: sw2, address: 10.2.0.1/24}}}
    r2: {nics: {eth0: {on: sw2, address: 10.2.0.2/24}, eth1: {on: sw3, address: 10.3.0.1/24}}}
"""
ROUTING_DAEMON = """\
import os, signal, socket
routing = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE)
routing.bind((0, 0))
if not os.fork():
    os.closerange(0, 3)
    signal.pause()
"""
COROSYNC = """\
totem {
  version: 2
  cluster_name: test
  transport: udp
  interface {
    ringnumber: 0
    bindnetaddr: 10.77.0.0
    mcastaddr: 239.192.3.20
    mcastport: 5405
  }
}
nodelist {
%s}
quorum {
  provider: corosync_votequorum
}
logging {
  to_stderr: yes
}
"""
NODE = """\
  node {
    ring0_addr: n%d
    nodeid: %d
  }
"""


class Place:
    """A folder with a scenario, in a network of its own: labs of other tests are not seen from here."""

    def __init__(self, folder: Path, backend: str) -> None:
        self.folder = folder
        self.backend = backend
        (folder / "small.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
        command = folder / "bin" / "mcast"
        command.parent.mkdir()
        command.write_text(f'#!/bin/sh\nexec {sys.executable} -m multicast_harness "$@"\n', encoding="utf-8")
        command.chmod(0o755)
        path = os.pathsep.join((str(command.parent), os.environ["PATH"]))
        self.environment = {
            **os.environ,
            "PATH": path,
            "HOME": str(folder),
            "XDG_CACHE_HOME": str(cache.folder().parents[1]),  # where kernels are
            "SHELL": shutil.which("bash") or "sh",
        }
        self._network = create_namespace() if os.geteuid() == 0 else os.open("/proc/self/ns/net", os.O_RDONLY)

    def start(self, *arguments: str, **more: object) -> subprocess.Popen[str]:
        """Begin a command of mcast."""
        with inside(self._network) if os.geteuid() == 0 else nullcontext():
            return subprocess.Popen(
                ("mcast", *arguments),
                cwd=self.folder,
                env=self.environment,
                text=True,
                **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **more},
            )

    def run(self, *arguments: str, code: int = 0, given: str = "") -> str:
        """Run a command to its end; return what it printed on both streams."""
        process = self.start(*arguments, stdin=subprocess.PIPE)
        out, err = process.communicate(given, timeout=LIMIT_S)
        assert process.returncode == code, (arguments, process.returncode, out, err)
        return out + err

    def up(self, *arguments: str) -> str:
        """Build a lab of the scenario."""
        return self.run("up", "--backend", self.backend, "small.scenario.yaml", *arguments)

    def wait_for(self, pattern: str, *arguments: str) -> str:
        """Run a command again and again until it says something."""
        end_s = time.monotonic() + LIMIT_S
        while not re.search(pattern, said := self.run(*arguments)):
            assert time.monotonic() < end_s, said
        return said

    def terminal(self) -> Terminal:
        """Return a shell on a terminal."""
        with inside(self._network) if os.geteuid() == 0 else nullcontext():
            return Terminal(self)

    def close(self) -> None:
        """End all labs."""
        self.run("down", "--all")
        os.close(self._network)


class Terminal:
    """A shell on a pseudo-terminal, and what is typed there."""

    def __init__(self, place: Place) -> None:
        self._process, self._terminal = pty.fork()
        if not self._process:
            os.chdir(place.folder)
            os.execvpe("sh", ["sh", "-i"], {**place.environment, "PS1": "$ ", "TERM": "dumb", "ENV": ""})
        self.resize(24, 80)
        self.read(r"\$ $")

    def type(self, text: str, until: str = r"\$ $") -> str:
        """Type a line, and return what is shown until something comes."""
        os.write(self._terminal, f"{text}\n".encode())
        return self.read(until)

    def bring_to_foreground(self) -> None:
        """Type ``fg``, and wait until the terminal is the job's: the shell says so before it is."""
        shell = os.tcgetpgrp(self._terminal)
        self.type("fg", "mcast exec.*\n")
        end_s = time.monotonic() + LIMIT_S
        while os.tcgetpgrp(self._terminal) == shell:
            assert time.monotonic() < end_s
            time.sleep(0.01)

    def press(self, key: bytes, until: str = r"\$ $") -> str:
        """Press a key, such as Ctrl-C."""
        os.write(self._terminal, key)
        return self.read(until)

    def resize(self, rows: int, columns: int) -> None:
        """Change the size of the window."""
        termios.tcsetwinsize(self._terminal, (rows, columns))

    def read(self, until: str) -> str:
        """Return what is shown until a pattern comes."""
        shown, end_s = "", time.monotonic() + LIMIT_S
        while not re.search(until, shown):
            ready, _, _ = select.select([self._terminal], [], [], max(0.0, end_s - time.monotonic()))
            assert ready, f"waited for {until!r}: {shown!r}"
            shown += os.read(self._terminal, 1 << 16).decode().replace("\r\n", "\n")
        return shown

    def close(self) -> None:
        """Hang up, as a lost connection does."""
        os.close(self._terminal)
        os.waitpid(self._process, 0)


in_every_kernel = pytest.mark.parametrize("backend", ["netns", "virtual"], indirect=True)
"""In this machine's, and in one of the lab's own."""


def skip_if_unsupported(backend: str) -> None:
    try:
        backends.create(backend).check_host()
    except HostError as error:
        pytest.skip(str(error))


@pytest.fixture
def backend(request):
    name = getattr(request, "param", backends.NETNS)
    skip_if_unsupported(name)
    return name


@pytest.fixture
def place(tmp_path, backend):
    made = Place(tmp_path, backend)
    yield made
    made.close()


@pytest.fixture
def lab(place):
    place.up()
    return place


@in_every_kernel
def test_routing_daemon_from_exec_withdraws_the_static_routes(place: Place) -> None:
    (place.folder / "small.scenario.yaml").write_text(ROUTERS, encoding="utf-8")
    place.up()
    assert "10.3.0." in place.run("exec", "r1", "--", "ip", "route")
    place.run("exec", "r1", "--", sys.executable, "-IS", "-c", ROUTING_DAEMON)
    assert "10.3.0." not in place.run("exec", "r1", "--", "ip", "route")
    assert "10.1.0." in place.run("exec", "r2", "--", "ip", "route")


def test_restart_of_a_node_reopens_its_sockets_as_in_a_run(lab: Place) -> None:
    move = (
        "ip link add br0 type bridge mcast_snooping 0, ip address flush dev eth0, "
        "ip link set eth0 master br0, ip link set br0 up, ip address add 10.77.0.2/16 dev br0"
    )
    lab.run("traffic", "start", "noise")
    lab.run("set", f"linux: {{node: n2, commands: [{move}]}}")
    lab.wait_for(r"n1 +\.", "traffic", "show", "noise")
    lab.run("set", "restart_node=n2")
    lab.wait_for(r"n1 +#", "traffic", "show", "noise")


@pytest.mark.parametrize(
    "backend", [pytest.param("netns", marks=pytest.mark.quick), "virtual"], indirect=True
)
def test_interactive_troubleshooting_session(place: Place) -> None:
    here = place.terminal()
    shown = here.type(f"mcast up --backend {place.backend} small.scenario.yaml")
    assert "small is up: n1, n2, n3 on sw1" in shown
    assert "mcast set 'link_down: n3'" in shown
    here.type("mcast traffic start totem")
    heard = r"n1     #  #\n  n2  #     #\n  n3  #  #"
    place.wait_for(heard, "traffic", "show", "totem")

    assert "link n3 - sw1:p3 down" in here.type("mcast set link_down=n3")
    assert "\n0\n" in here.type("mcast exec n3 -- cat /sys/class/net/eth0/carrier")
    place.wait_for(r"n1     #  \.\n  n2  #     \.\n  n3  \.  \.", "traffic", "show", "totem")

    # The port also carries IGMP queries and reports, so the capture must be long enough for both senders.
    shown = here.type("mcast capture sw1:p1 --count 20")
    assert len(re.findall(r"^[0-9:.]{15} ", shown, re.MULTILINE)) == 20
    senders = re.findall(r"IP (10\.77\.0\.\d)\.\d+ > 239\.192\.3\.20\.5405: UDP, length 64", shown)
    assert set(senders) == {"10.77.0.1", "10.77.0.2"}

    assert "link n3 - sw1:p3 up" in here.type("mcast set link_up=n3")
    place.wait_for(heard, "traffic", "show", "totem")
    assert re.search(r"at: [0-9.]+s, link_down: n3\}\n .*link_up: n3", here.type("mcast set"))
    assert "small is down" in here.type("mcast down")
    here.close()


@pytest.mark.xdist_group("a shared persistent lab")
class TestSharedLab:
    """These tests do not change the network, so they share one lab per backend."""

    @pytest.fixture(scope="class", params=["netns", "virtual"])
    @staticmethod
    def lab(request, tmp_path_factory):
        skip_if_unsupported(request.param)
        with closing(Place(tmp_path_factory.mktemp("shared"), request.param)) as place:
            place.up()
            yield place

    def test_shell_has_node_name_job_control_and_all_commands(self, lab: Place) -> None:
        here = lab.terminal()
        prompt = r"n1:\S* ?[#$] $" if shutil.which("bash") else r"n1\$ $"
        here.type("mcast shell n1", prompt)
        assert "\nn1\n" in here.type("hostname", prompt)
        assert "\n10.77.0.3" in here.type("getent hosts n3", prompt)
        assert "\nn2\n" in here.type("mcast exec n2 -- hostname", prompt)
        here.type("sh -c 'echo run\"\"ning; exec sleep 600'", "running\n")
        here.press(b"\x03", prompt)
        assert "code 7" in here.type("exit 7") + here.type("echo code $?")
        here.close()

    def test_exec_on_terminal_supports_job_control(self, lab: Place) -> None:
        here = lab.terminal()
        before = here.type("stty -a").partition("speed")[2]
        here.resize(31, 97)
        assert "\n31 97\n" in here.type("mcast exec n1 -- stty size")
        (lab.folder / "sizes.py").write_text(SIZES, encoding="utf-8")
        here.type(f"mcast exec n1 -- {sys.executable} sizes.py", "running\n")
        here.resize(32, 98)
        here.read("32 98\n")
        here.press(b"\x1a")
        assert "topped" in here.type("jobs")
        here.bring_to_foreground()
        here.resize(33, 99)
        here.read("33 99\n")
        here.press(b"\x03")
        here.type("mcast exec n2 -- sh -c 'sleep 1; hostname' > name &")
        here.type("read -r line; echo got $line", "line\n")
        assert "\ngot this\n" in here.type("this")
        assert "\nn2\n" in here.type("wait; cat name")
        assert "n3\n" in here.type("mcast exec n3 -- hostname & wait")
        here.resize(24, 80)
        # A shell that is about to start its last program can miss Ctrl-C; in a loop it notices.
        here.type("mcast exec n1 -- sh -c 'echo run\"\"ning; while :; do sleep 0.1; done' | cat", "running\n")
        here.press(b"\x03")
        assert here.type("stty -a").partition("speed")[2] == before
        here.close()

    def test_exec_forwards_streams_signals_and_exit_status_like_ssh(self, lab: Place) -> None:
        assert (
            lab.run("exec", "n1", "--", "sh", "-c", "cat; echo no >&2; exit 7", given="text", code=7)
            == "textno\n"
        )
        assert "nothing-such: not found" in lab.run("exec", "n1", "--", "nothing-such", code=127)
        assert "Permission denied" in lab.run("exec", "n1", "--", "/etc/passwd", code=126)
        waiting = lab.start(
            "exec", "n1", "--", "sh", "-c", "trap 'exit 9' TERM; echo ready; while :; do sleep 0.1; done"
        )
        assert waiting.stdout is not None
        assert waiting.stdout.readline() == "ready\n"
        waiting.terminate()
        waiting.communicate(timeout=LIMIT_S)
        assert waiting.returncode == 9
        killed = lab.start("exec", "n1", "--", "sh", "-c", "trap '' HUP; echo ready; exec sleep 654")
        assert killed.stdout is not None
        assert killed.stdout.readline() == "ready\n"
        killed.kill()
        killed.communicate(timeout=LIMIT_S)
        lab.wait_for(
            "gone", "exec", "n2", "--", "sh", "-c", "grep -qs 'sleep.65[4]' /proc/[0-9]*/cmdline || echo gone"
        )

    def test_capture_writes_valid_pcap_file(self, lab: Place) -> None:
        lab.run("traffic", "start")
        lab.run("capture", "n1", "--write", "n1.pcap", "--count", "1")
        lab.run("capture", "n1", "--write", "n1.pcap", "--count", "5")
        with (lab.folder / "other.pcap").open("wb") as other:
            pcap.PcapWriter(other)
        lab.run("capture", "n1", "--write", "other.pcap", "--count", "1", code=ExitCode.BAD_INPUT)
        with (lab.folder / "n1.pcap").open("rb") as file:
            assert len(list(pcap.read(file))) == 5


def test_name_prefixes_are_resolved_and_errors_list_alternatives(lab: Place) -> None:
    assert lab.run("exec", "sw", "--", "hostname") == "sw1\n"
    assert '"n" is ambiguous and matches n1, n2, n3' in lab.run(
        "exec", "n", "--", "true", code=ExitCode.BAD_INPUT
    )
    assert 'did you mean "sw1"?' in lab.run("set", "sw2.querier=on", code=ExitCode.BAD_INPUT)
    assert 'did you mean "querier"?' in lab.run("set", "sw1.querrier=on", code=ExitCode.BAD_INPUT)
    assert "specify one of: sw1:p1, sw1:p2, sw1:p3" in lab.run("capture", "sw1", code=ExitCode.BAD_INPUT)
    assert "no changes have been applied yet" in lab.run("set")


def test_multiple_labs_are_selected_by_name(lab: Place) -> None:
    lab.run("up", "small.scenario.yaml")  # whose name is taken
    labs = json.loads(lab.run("ps", "--json"))
    assert [one["name"] for one in labs] == ["small", "small-2"]
    assert "select one with --lab NAME: small, small-2" in lab.run("down", code=ExitCode.BAD_INPUT)
    assert 'a lab named "small" already exists' in lab.run(
        "up", "small.scenario.yaml", "--name", "small", code=ExitCode.BAD_INPUT
    )
    lab.run("down", "--lab", "small-2")
    assert lab.run("exec", "n2", "--", "hostname") == "n2\n"


def test_link_delay_requires_lab_started_with_delays_option(lab: Place) -> None:
    delay = "impair: {between: [n1, sw1], delay: 1s}"
    assert "mcast up --delays" in lab.run("set", delay, code=ExitCode.BAD_INPUT)
    assert "impair n1 <-> sw1: loss 50%" in lab.run("set", "impair: {between: [n1, sw1], loss: 50%}")
    lab.run("up", "small.scenario.yaml", "--delays", "--name", "slow")
    assert "impair n1 <-> sw1: delay 1 s" in lab.run("set", "--lab", "slow", delay)


@pytest.mark.parametrize("name", [one for one in backends.names() if one in {"netns", "mininet"}])
def test_every_lab_backend_supports_persistent_labs(place: Place, name: str) -> None:
    skip_if_unsupported(name)
    place.run("up", "small.scenario.yaml", "--backend", name)
    assert place.run("exec", "n1", "--", "hostname") == "n1\n"
    assert "link n3 - sw1:p3 down" in place.run("set", "link_down=n3")
    place.run("traffic", "start", "totem")
    place.wait_for(r"n1     #  \.\n  n2  #     \.\n  n3  \.  \.", "traffic", "show", "totem")


@in_every_kernel
def test_a_lab_outlives_its_terminal_and_ends_with_its_process(place: Place) -> None:
    here = place.terminal()
    here.type(f"mcast up --backend {place.backend} small.scenario.yaml")
    here.close()
    (lab,) = json.loads(place.run("ps", "--json"))
    inside_it = place.start("exec", "n1", "--", "sleep", "600")
    place.wait_for("sleep.600", "exec", "n2", "--", "sh", "-c", "cat /proc/[0-9]*/cmdline; true")
    os.kill(lab["process"], signal.SIGKILL)
    inside_it.communicate(timeout=LIMIT_S)
    assert inside_it.returncode == 128 + signal.SIGKILL
    assert "no persistent labs are running" in place.run("ps")


@in_every_kernel
def test_an_attached_lab_ends_with_ctrl_c(place: Place) -> None:
    here = place.terminal()
    here.type(f"mcast up --attached --backend {place.backend} small.scenario.yaml", "Ctrl-C to stop the lab")
    assert place.run("exec", "n1", "--", "hostname") == "n1\n"
    here.press(b"\x03")
    assert "no persistent labs are running" in place.run("ps")
    here.close()


@in_every_kernel
def test_run_is_evaluated_and_lab_persists_in_final_state(place: Place) -> None:
    here = place.terminal()
    shown = here.type(f"mcast run --hold --backend {place.backend} small.scenario.yaml", "Ctrl-C to stop it")
    assert re.search(rf"small::base \[{place.backend} seed=1\] .*PASSED", shown)
    assert place.run("exec", "n3", "--", "cat", "/sys/class/net/eth0/carrier") == "0\n"
    here.press(b"\x03")
    assert "no persistent labs are running" in place.run("ps")
    here.close()


@pytest.mark.skipif(shutil.which("corosync") is None, reason="apt-get install corosync")
@pytest.mark.skipif(os.geteuid() != 0, reason="corosync wants to be root")
def test_user_corosync_forms_ring(place: Place) -> None:
    nodes = "".join(NODE % (number, number) for number in (1, 2, 3))
    (place.folder / "corosync.conf").write_text(COROSYNC % nodes, encoding="utf-8")
    place.up("--speed", "1")
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    corosync = ("corosync", "-f", "-c", f"{place.folder}/corosync.conf")
    running = []
    for number in (1, 2, 3):  # corosync can abort if a node joins while two others are forming a ring
        running.append(place.start("exec", f"n{number}", "--", *corosync, **quiet))
        place.wait_for(rf"Nodes: +{number}", "exec", "n1", "--", "sh", "-c", "corosync-quorumtool 2>&1; true")
    place.run("down")
    for process in running:
        process.wait(LIMIT_S)


def test_killing_lab_daemon_does_not_affect_other_users(tmp_path: Path) -> None:
    with two_users(tmp_path, seed=time.time_ns()) as both:
        for _ in range(4):
            both.round()

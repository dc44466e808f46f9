"""On a simulated macOS and Windows, commands without a lab work as on Linux, and the others exit with 6."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from ipaddress import IPv4Address
from pathlib import Path

import pytest
from scapy.layers.inet import IP
from scapy.layers.l2 import Ether
from scapy.utils import checksum

from _mcast.cli import _COMMANDS
from _mcast.errors import ExitCode
from _mcast.net.wire.pcap import PcapWriter
from support.fakes.simulated_system import missing_names

ROOT = Path(__file__).parents[3]
NAMES = {"darwin": "macOS", "win32": "Windows"}
on_other_systems = pytest.mark.parametrize("platform", NAMES)

SCENARIO = """\
scenario: A switch without a querier → multicast stops
source: a test
speed: 100
network:
  switches: {sw1: {profile: juniper-ex, querier: off}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {totem: {group: 239.192.3.20, rate: 1/s}}
expect: [{deliver: totem, until: 300s, result: all}]
variants:
  broken: {}
  fixed: {network: {switches: {sw1: {querier: on}}}}
"""
TOOLS = """\
scenario: Tools and a cluster
source: a test
duration: 20s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 3, on: sw1}}
traffic:
  test: {asmping: [n2], server: n1, group: 224.0.2.1, count: 3}
  mesh: {omping: all, count: 3, port: 4322}
  ring: {corosync: all, cluster_name: pve}
expect: [{reports: test, by: unicast, loss: {at_most: 0%}}]
"""
PAIR = """\
scenario: Two nodes
source: a test
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
traffic: {ring: {corosync: all, transport: udpu}}
"""
SWITCH = """\
version 15.2
hostname sw1
snmp-server location {}
ip igmp snooping vlan 44 querier address 10.44.0.2
ip igmp snooping vlan 44 querier
vlan 44
interface GigabitEthernet1/0/1
 description pve1
 switchport access vlan 44
 switchport mode access
interface GigabitEthernet1/0/2
 description pve2
 switchport access vlan 44
 switchport mode access
end
"""
RUN = "runs/net-fixed-model-1"
WITHOUT_LAB = {
    "--help": 0,
    "examples querier": 0,
    "examples --copy juniper-ex": 0,
    "check net.scenario.yaml tools.scenario.yaml": 0,
    "plan net.scenario.yaml": 0,
    "draw net.scenario.yaml -o net.svg": 0,
    "predict net.scenario.yaml": 1,
    "predict tools.scenario.yaml": 0,
    "what-if net.scenario.yaml::fixed --vary seed=1..4 --jobs 2 --format csv": 0,
    "audit pair.scenario.yaml --html audit.html": 1,
    "search net.scenario.yaml::broken": 1,
    "fix net.scenario.yaml::broken --no-lab": 0,
    "emit net.scenario.yaml::fixed": 0,
    "explain net.scenario.yaml::fixed --from n1 --to n2 --at 100s": 0,
    "run net.scenario.yaml --backend model --folder runs --durations durations.json": 1,
    "run net.scenario.yaml::fixed --backend model --folder runs --html run.html": 0,
    "run net.scenario.yaml::fixed --backend model --folder shards --shard 1/1": 0,
    "report merge shards": 0,
    f"judge {RUN}": 0,
    f"watch {RUN}": 0,
    "watch net.scenario.yaml::fixed --backend model": 0,
    f"report {RUN} --mask -o report.html": 0,
    "import today/sw1.cfg -o draft.scenario.yaml": 0,
    "check draft.scenario.yaml": 0,
    "check-change today planned": 0,
    "rehearse site --step 'restart hv1' --no-lab": 7,
    "read omping.txt": 1,
    "diagnose omping.txt today": 1,
    "schema --json": 0,
    "profiles juniper-ex": 0,
    "kernel list": 5,
    "image list": 5,
    "tools tools.pyz": 0,
    "listen --read query.pcap": 0,
    **{f"{name} --help": 0 for name in _COMMANDS},
}
ONLY_ON_LINUX = (
    "run net.scenario.yaml",
    "run net.scenario.yaml --backend virtual",
    "run net.scenario.yaml --backend mininet",
    "run net.scenario.yaml::fixed --compare model",
    "watch net.scenario.yaml::fixed",
    "platforms juniper-ex",
    "calibrate test1 test2 test3 --model a --firmware 1",
    "up net.scenario.yaml::fixed",
    "ps",
    "exec n1 -- true",
    "shell --lab net n1",
    "set sw1.querier=on",
    "traffic start",
    "capture n1",
    "down",
    "doctor",
    "mininet",
    "kernel build",
    "image prepare folder:today",
    "collect",
    "listen lo",
    "omping 127.0.0.1",
    "ssmpingd",
    "ssmping 127.0.0.1",
    "asmping 224.0.2.1 127.0.0.1",
    "mcfirst 239.192.3.20 4321",
)
EXECUTE = """\
import contextlib, io, json, shlex, traceback
from _mcast.engine.batch import processes
from _mcast.cli import execute
processes.PARALLEL_AFTER_S = -1.0
results = {}
for command in sys.argv[1:]:
    out, err = (io.TextIOWrapper(io.BytesIO(), encoding="utf-8", write_through=True) for _ in range(2))
    with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
        try:
            code = execute(shlex.split(command))
        except SystemExit as ended:
            code = ended.code
        except Exception:
            code = traceback.format_exc()
    results[command] = (code, out.buffer.getvalue().decode(), err.buffer.getvalue().decode())
print(json.dumps(results))
"""


def python(platform, folder, code, *arguments):
    """Run Python code on a simulated system."""
    prelude = (
        "import atexit, gc; gc.set_threshold(100_000); atexit.register(gc.freeze)\n"  # for speed, like mcast
        f"import sys; sys.path.append({str(ROOT)!r})\n"
        "sys.modules['multicast_harness_kernel'] = None\n"  # pip installs the kernel wheel only on Linux
        f"from support.fakes.simulated_system import simulate; simulate({platform!r})\n"
    )
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    return subprocess.run(
        [sys.executable, "-X", "warn_default_encoding", "-c", prelude + code, *arguments],
        cwd=folder,
        env=inherited | {"XDG_CACHE_HOME": str(folder / "cache")},
        capture_output=True,
        encoding="utf-8",
        check=False,
    )


def write_inputs(folder):
    files = {
        "net.scenario.yaml": SCENARIO,
        "tools.scenario.yaml": TOOLS,
        "pair.scenario.yaml": PAIR,
        "today/sw1.cfg": SWITCH.format("Büro"),
        "planned/sw1.cfg": SWITCH.format("Küche"),
        "omping.txt": (
            "n2 :   unicast, xmt/rcv/%loss = 600/600/0%, min/avg/max/std-dev = 0.1/0.2/0.3/0.1\n"
            "n2 : multicast, xmt/rcv/%loss = 600/260/56%, min/avg/max/std-dev = 0.1/0.2/0.3/0.1\n"
        ),
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    shutil.copytree(ROOT / "examples/rollout/running", folder / "site", dirs_exist_ok=True)
    query = b"\x11\x64" + checksum(b"\x11\x64" + bytes(6)).to_bytes(2) + IPv4Address(0).packed
    frame = Ether(src="02:00:00:00:00:01", dst="01:00:5e:00:00:01") / IP(
        src="10.0.0.1", dst="224.0.0.1", ttl=1, proto=2
    )
    with (folder / "query.pcap").open("wb") as file:
        PcapWriter(file).write(bytes(frame / query), 1.0)
    return folder


def execute_all(platform, folder, commands):
    done = python(platform, write_inputs(folder), EXECUTE, *commands)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def without_durations(text):
    return re.sub(r"\b\d+(\.\d+)? m?s\b", "TIME", text)


@pytest.fixture(scope="module")
def on_linux(tmp_path_factory):
    return execute_all("linux", tmp_path_factory.mktemp("linux"), WITHOUT_LAB)


def test_simulation_hides_apis_documented_as_unavailable():
    assert {"sched_getaffinity", "pidfd_open", "pipe2"} <= missing_names("os", "darwin")
    assert {"fork", "getuid", "O_CLOEXEC", "O_DIRECTORY", "uname"} <= missing_names("os", "win32")
    assert {"SIGKILL", "SIGHUP", "SIGUSR1", "pthread_sigmask"} <= missing_names("signal", "win32")
    assert {"AF_PACKET", "AF_NETLINK"} <= missing_names("socket", "darwin")
    assert [missing_names(name, "win32") for name in ("fcntl", "termios", "resource", "pwd")] == [None] * 4


def test_every_command_is_tested():
    commands = [shlex.split(command) for command in (*WITHOUT_LAB, *ONLY_ON_LINUX)]
    assert {words[0] for words in commands if "--help" not in words} == set(_COMMANDS)


@on_other_systems
@pytest.mark.slow
def test_commands_without_a_lab_give_the_same_results_as_on_linux(platform, on_linux, tmp_path):
    results = execute_all(platform, tmp_path, WITHOUT_LAB)

    for command, (code, out, err) in results.items():
        assert code == WITHOUT_LAB[command], f"{command}\n{code}\n{out}{err}"
        assert without_durations(out) == without_durations(on_linux[command][1]), command


@pytest.mark.slow
@on_other_systems
def test_linux_only_commands_report_unsupported_platform(platform, tmp_path):
    results = execute_all(platform, tmp_path, (*ONLY_ON_LINUX, "fix net.scenario.yaml::broken"))

    for command, (code, out, err) in results.items():
        assert f"this host runs {NAMES[platform]}" in out + err, f"{command}\n{code}\n{out}{err}"
        assert code == ExitCode.HOST_CANNOT or command.startswith("fix"), command
        assert "kernel build" not in out + err, command
    assert not (tmp_path / ".harness").exists()
    assert not (tmp_path / "cache" / "multicast-harness" / "kernels").exists()


@pytest.mark.slow
@on_other_systems
@pytest.mark.parametrize(
    ("options", "summary"),
    [
        (
            "--harness-backend model --harness-backend netns --harness-allow-skips",
            "1 failed, 2 passed, 2 skipped",
        ),
        ("", "2 failed, 1 passed"),
    ],
)
def test_pytest_runs_predictions_and_other_tests_but_no_labs(platform, options, summary, tmp_path):
    (write_inputs(tmp_path) / "test_own.py").write_text("def test_own(): pass\n", encoding="utf-8")
    arguments = ("-rs", "--harness-html=report.html", *options.split(), "net.scenario.yaml", "test_own.py")

    done = python(platform, tmp_path, "import pytest; sys.exit(pytest.main())", *arguments)

    assert f" {summary} in " in re.sub(r", \d+ warnings?", "", done.stdout), done.stdout + done.stderr
    assert f"a lab requires Linux, but this host runs {NAMES[platform]}" in done.stdout
    assert (tmp_path / "report.html").exists()


@pytest.mark.slow
@pytest.mark.parametrize(("platform", "arrow"), [("win32", "→"), ("linux", r"\u2192")])
def test_output_survives_a_legacy_code_page(platform, arrow, tmp_path):
    code = "sys.stdout.reconfigure(encoding='cp1252', errors='strict')\nfrom _mcast.cli import main; main()"
    done = python(platform, write_inputs(tmp_path), code, "draw", "net.scenario.yaml", "--format", "svg")

    assert done.returncode == 0, done.stderr
    assert f"querier {arrow} multicast" in done.stdout


@pytest.mark.parametrize("platform", ["linux", *NAMES])
def test_a_folder_has_one_lock_at_a_time(platform, tmp_path):
    (tmp_path / "run").mkdir()
    code = """\
import os, pathlib
from _mcast.engine.locks import try_lock
folder = pathlib.Path("run")
first = try_lock(folder)
second = try_lock(folder.absolute())
os.close(first)
print(second, try_lock(folder) is not None, try_lock(folder / "missing"), os.listdir(folder))
"""
    done = python(platform, tmp_path, code)

    assert done.stdout == "None True None []\n", done.stderr


@pytest.mark.slow
@pytest.mark.parametrize("module", ["_mcast.streams", "_mcast_site.probes.__main__"])
def test_simulation_applies_to_each_private_package(module, tmp_path):
    ran = python("darwin", tmp_path, f"import {module} as module; print(module.sys.platform)")
    assert ran.stdout == "darwin\n", ran.stderr

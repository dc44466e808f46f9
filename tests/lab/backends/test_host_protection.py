"""Programs in a lab lack the access to the host's clock, reboot and watchdog.

These tests only read capabilities and mounts. Harmless files stand in for the devices.
"""

import os
import subprocess
import sys
import uuid
from pathlib import Path

import pytest

from _mcast.engine.control import host_protection
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.errors import ScenarioError
from multicast_harness import open_lab, run_scenario

pytestmark = pytest.mark.lab
privileged = pytest.mark.skipif(not has_capabilities(), reason="needs CAP_SYS_ADMIN; fix: run as root")

NETWORK = """\
scenario: Two nodes
source: a test
duration: 2s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}}
"""
PROGRAM = """\
programs:
  app: {on: n1, run: [sh, -c, 'cat /proc/self/status > status; echo done'], may_exit: true}
expect: [{prints: app, line: done}]
"""
DANGEROUS = sum(1 << number for number in (16, 17, 22, 25, 35))
"""CAP_SYS_MODULE, CAP_SYS_RAWIO, CAP_SYS_BOOT, CAP_SYS_TIME and CAP_WAKE_ALARM (linux/capability.h)."""
NET_ADMIN = 1 << 12
OWN_STATUS = ("cat", "/proc/self/status")


def capabilities(status: str) -> dict[str, int]:
    lines = (line.split(":") for line in status.splitlines() if line.startswith("Cap"))
    return {name: int(value, 16) for name, value in lines}


def assert_protection(status: str, *, allowed: bool = False) -> None:
    sets = capabilities(status)
    assert sets["CapEff"] & NET_ADMIN
    if allowed:
        available = capabilities(Path("/proc/self/status").read_text())["CapBnd"] & DANGEROUS
        assert sets["CapEff"] & available == available
    else:
        assert [value & DANGEROUS for value in sets.values()] == [0] * 5


def covered(mountinfo: str) -> set[str]:
    """Return the paths whose topmost mount is a /dev/null that cannot be opened."""
    mounts = {fields[4]: fields for fields in map(str.split, mountinfo.splitlines())}
    return {path for path, fields in mounts.items() if fields[3].endswith("/null") and "nodev" in fields[5]}


@pytest.fixture
def scenario(tmp_path):
    file = tmp_path / "two.scenario.yaml"
    file.write_text(NETWORK)
    return file


@pytest.mark.parametrize("allowed", [False, True])
def test_programs_of_a_test_are_restricted_unless_allowed(scenario, tmp_path, monkeypatch, allowed):
    # /proc is mounted again for each node, and /dev is not.
    monkeypatch.setattr(host_protection, "HOST_FILES", ("proc/version", "dev/full"))
    with open_lab(scenario, backend="netns", folder=tmp_path, allow_host_control=allowed) as lab:
        n1 = lab.nodes["n1"]
        assert_protection(n1.run(*OWN_STATUS).stdout, allowed=allowed)
        kinds = n1.run("stat", "-c", "%t:%T", "/proc/version", "/dev/full").stdout.split()
        assert kinds == (["0:0", "1:7"] if allowed else ["1:3", "1:3"])
        hidden = covered(n1.run("cat", "/proc/self/mountinfo").stdout)
        assert hidden.issuperset({"/proc/version", "/dev/full"}) is not allowed
        assert "/dev/full" not in covered(Path("/proc/self/mountinfo").read_text())
        lab.do("crash=n1", "boot=n1")
        assert n1.run("stat", "-c", "%t:%T", "/proc/version", "/dev/full").stdout.split() == kinds


@pytest.mark.parametrize("allowed", [False, True])
def test_programs_in_virtual_time_are_restricted_unless_allowed(scenario, tmp_path, kernel, allowed):
    with open_lab(scenario, backend="virtual", folder=tmp_path, allow_host_control=allowed) as lab:
        assert_protection(lab.nodes["n1"].run(*OWN_STATUS).stdout, allowed=allowed)


@pytest.mark.parametrize("allowed", [False, True])
def test_programs_of_a_scenario_are_restricted_unless_allowed(scenario, tmp_path, allowed):
    scenario.write_text(NETWORK + PROGRAM)
    run_scenario(scenario, backend="netns", folder=tmp_path, allow_programs=True, allow_host_control=allowed)
    assert_protection((tmp_path / "status").read_text(), allowed=allowed)


def test_a_scenario_file_cannot_allow_host_control(scenario):
    scenario.write_text(f"{NETWORK}allow_host_control: true\n")
    with pytest.raises(ScenarioError, match="allow_host_control"):
        run_scenario(scenario)


@pytest.mark.parametrize(
    "options",
    [pytest.param((), marks=pytest.mark.quick), ("--allow-host-control",)],
    ids=["default", "allowed"],
)
def test_exec_and_shell_follow_the_option_of_the_lab(scenario, options):
    def mcast(*arguments: str, text: str = "") -> str:
        command = (sys.executable, "-m", "multicast_harness", *arguments)
        environment = os.environ | {"SHELL": "/bin/sh"}
        return subprocess.check_output(command, input=text, text=True, env=environment, timeout=120)

    name = f"protection-{uuid.uuid4().hex[:8]}"
    mcast("up", str(scenario), "--name", name, *options)
    try:
        assert_protection(mcast("exec", "--lab", name, "sw1", *OWN_STATUS), allowed=bool(options))
        status = mcast("shell", "--lab", name, "n1", text=" ".join(OWN_STATUS))
        assert_protection(status, allowed=bool(options))
    finally:
        mcast("down", "--lab", name)


PROTECT = """
import subprocess
from _mcast.engine.control.host_protection import protect_host
print(protect_host(), flush=True)
subprocess.run(("cat", "/proc/self/status", "/proc/self/mountinfo"))
"""
FAKE_DEVICES = """
touch "$0" && mount --bind /dev/null "$0" && mount -t tmpfs tmpfs /dev && cd /dev &&
touch null watchdog watchdog0 rtc0 ptp0 ipmi0 ptmx && ln -s rtc0 rtc && mount --bind "$0" null && exec "$@"
"""


def protect(tmp_path: Path, *privileges: str) -> tuple[str, str, str]:
    """Protect a process that has a fake /dev. Return the warning, and the status and mounts of its child."""
    isolated = ("unshare", "--mount", "sh", "-c", FAKE_DEVICES, str(tmp_path / "null"))
    command = (*isolated, "setpriv", *privileges, sys.executable, "-c", PROTECT)
    warning, *lines = subprocess.check_output(command, text=True, timeout=120).splitlines()
    mounts = [line for line in lines if line[:1].isdigit()]
    return warning, "\n".join(lines), "\n".join(mounts)


@privileged
def test_watchdog_and_clock_devices_are_hidden(tmp_path):
    own = capabilities(Path("/proc/self/status").read_text())["CapPrm"]
    inherited = "+net_admin,+sys_time" if own >> 25 & 1 else "+net_admin"  # a container may lack CAP_SYS_TIME
    warning, status, mounts = protect(tmp_path, "--inh-caps", inherited, "--ambient-caps", inherited)
    assert_protection(status)
    devices = {path.removeprefix("/dev/") for path in covered(mounts) if path.startswith("/dev/")}
    assert (warning, devices) == ("", {"watchdog", "watchdog0", "rtc0", "ptp0", "ipmi0"})
    assert ("/proc/sysrq-trigger" in covered(mounts)) is Path("/proc/sysrq-trigger").exists()


@privileged
def test_exec_does_not_restore_capabilities_if_the_bounding_set_is_read_only(tmp_path):
    _, status, _ = protect(tmp_path, "--bounding-set", "-setpcap")
    sets = capabilities(status)
    assert sets["CapEff"] & NET_ADMIN
    assert not (sets["CapEff"] | sets["CapPrm"]) & DANGEROUS


@privileged
def test_a_host_that_forbids_mounts_gets_a_warning(tmp_path):
    warning, status, _ = protect(tmp_path, "--bounding-set", "-sys_admin")
    assert_protection(status)
    assert warning.startswith("cannot hide /dev/ipmi0, /dev/ptp0, /dev/rtc0, /dev/watchdog, ")

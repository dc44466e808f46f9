"""What a user sees of a kernel that refuses part of a lab: a reason, a cure, and everything else goes on.

This kernel is made to refuse by asking it for a hook that it does not have, as Linux before 5.16 has none for
frames that leave.
"""

import errno
import os
import socket
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from _mcast import cli
from _mcast.engine.child_process import call_in_child
from _mcast.engine.netns.linux import messages, namespaces, nft, userns
from _mcast.engine.netns.workloads import stream_senders
from _mcast.errors import ExitCode

pytest_plugins = "pytester"
pytestmark = pytest.mark.lab

NO_SUCH_HOOK = 7
FIX = "fix: use Linux 5.16 or newer with CONFIG_NETFILTER_EGRESS"
SCENARIO = """\
scenario: a kernel that cannot do all of it
source: a test
speed: 50
duration: 20s
network: {switches: {sw1: {profile: class-c}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {one: {group: 239.192.0.1}}
expect: [{deliver: one, result: all, until: 10s}]
variants:
  own-host: {network: {nodes: {m: {on: sw1, host: {}}}}}
  loss-at-the-end: {timeline: [{at: 19s, impair: {between: [n1, sw1], loss: 50%}}]}
  plain: {}
"""


@pytest.fixture
def scenario(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.chdir(tmp_path)
    Path("old.scenario.yaml").write_text(SCENARIO, encoding="utf-8")
    return "old.scenario.yaml"


@pytest.fixture
def without_egress_hook(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        nft, "Hook", SimpleNamespace(**dict(nft.Hook.__members__, NETDEV_EGRESS=NO_SUCH_HOOK))
    )


@pytest.mark.usefixtures("without_egress_hook")
def test_unsupported_variants_are_reported_with_hint_and_others_run(
    scenario: str, capsys: pytest.CaptureFixture[str]
) -> None:
    code = cli.execute(["run", "--backend=netns", scenario])

    told = capsys.readouterr()
    assert code is ExitCode.HOST_CANNOT
    assert told.out.count(FIX) == 2
    assert "block the kernel's membership reports on eth0" in told.out
    assert "set the packet loss rules on " in told.out
    assert "old::plain [netns seed=1]  PASSED" in told.out
    assert "1 passed, 2 unsupported on this host" in told.err
    assert "internal error" not in told.err


@pytest.mark.usefixtures("without_egress_hook")
def test_unsupported_late_loss_step_is_rejected_before_run_starts(scenario: str) -> None:
    assert cli.execute(["run", "--backend=netns", f"{scenario}::loss-at-the-end"]) is ExitCode.HOST_CANNOT
    records = Path(".harness/old-loss-at-the-end-netns-1/run.jsonl").read_text(encoding="utf-8")
    assert '"name":"build"' in records
    assert '"name":"run"' not in records


@pytest.mark.quick
@pytest.mark.usefixtures("without_egress_hook")
def test_doctor_lists_features_unavailable_on_kernel(capsys: pytest.CaptureFixture[str]) -> None:
    cli.execute(["doctor"])

    told = capsys.readouterr().out
    assert "NO   nftables egress hook (frame loss on links): the kernel rejected" in told
    assert FIX in told
    assert "CONFIG_NF_TABLES_NETDEV" in told
    assert "nodes cannot use the 'host' key" in told


@pytest.mark.usefixtures("without_egress_hook")
def test_pytest_skips_unsupported_scenario_with_hint(pytester: pytest.Pytester) -> None:
    (pytester.path / "old.scenario.yaml").write_text(SCENARIO, encoding="utf-8")

    result = pytester.runpytest_inprocess("-rs", "--harness-allow-skips", "old.scenario.yaml")

    result.assert_outcomes(passed=1, skipped=2)
    result.stdout.fnmatch_lines(["SKIPPED*Linux 5.16 or newer*"])


def test_missing_device_type_error_suggests_modprobe(
    scenario: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def new_bridge(*arguments: Any) -> bytes:
        return real(*arguments).replace(b"bridge\0", b"brigde\0")

    real = messages.new_bridge
    monkeypatch.setattr(messages, "new_bridge", new_bridge)

    assert cli.execute(["run", "--backend=netns", f"{scenario}::plain"]) is ExitCode.HOST_CANNOT
    told = capsys.readouterr().out
    assert "(create the bridge of sw1): Operation not supported" in told
    assert "fix: use a kernel with CONFIG_NET_NS" in told
    assert cli.execute(["doctor"]) is ExitCode.HOST_CANNOT
    assert "modprobe veth bridge" in capsys.readouterr().out


@pytest.mark.quick
def test_new_namespaces_do_not_keep_inherited_settings(monkeypatch: pytest.MonkeyPatch) -> None:
    # A test must not change the host's settings, so it changes the default to a value that no host has.
    monkeypatch.setitem(namespaces._KERNEL_DEFAULTS, "arp_ignore", "7")

    def read_settings() -> list[str]:
        namespaces._find_inherited_settings.cache_clear()
        userns.isolate()
        values = []
        for scope in ("all", "default"):
            with namespaces.inside(namespaces.create_namespace()):
                values.append(Path(f"/proc/sys/net/ipv4/conf/{scope}/arp_ignore").read_text("ascii"))
        return values

    assert call_in_child(read_settings) == ["7\n", "7\n"]


def test_missing_pidfd_support_is_reported_before_build(
    scenario: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def pidfd_open(pid: int, flags: int = 0) -> int:
        raise OSError(errno.ENOSYS, os.strerror(errno.ENOSYS))

    monkeypatch.setattr(os, "pidfd_open", pidfd_open, raising=False)

    assert cli.execute(["run", "--backend=netns", f"{scenario}::plain"]) is ExitCode.HOST_CANNOT
    assert "Function not implemented; fix: use Linux 5.4 or newer" in capsys.readouterr().out
    assert not Path(".harness").exists()
    assert cli.execute(["doctor"]) is ExitCode.HOST_CANNOT


def test_unsupported_system_call_is_reported_as_host_error(
    scenario: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def open_sender(*_: object) -> socket.socket:
        return socket.socket(socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_TCP)

    monkeypatch.setattr(stream_senders, "open_sender", open_sender)

    assert cli.execute(["run", "--backend=netns", f"{scenario}::plain"]) is ExitCode.HOST_CANNOT

    assert "a system call failed in the lab: Protocol not supported; fix: " in capsys.readouterr().out
    log = Path(".harness/old-plain-netns-1/lab.log").read_text(encoding="utf-8")
    assert "in open_sender" in log

"""Labs run on hosts where the modules sit, ipip or gre add devices to every new network namespace."""

import os
from pathlib import Path

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.netns.linux import messages
from _mcast.engine.netns.linux.netlink import NetlinkSocket
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.errors import HostError
from _mcast.plan.build import build_all

pytestmark = pytest.mark.lab

NAMES = ("tunl0", "gre0", "gretap0", "erspan0", "ip_vti0", "ip6_vti0", "sit0", "ip6tnl0", "ip6gre0")
SCENARIO = """\
scenario: namespaces that begin with devices
source: a test
speed: 50
duration: 20s
network:
  ipv6: on
  switches: {{sw1: {{profile: {profile}}}, sw2: {{profile: linux-bridge}}}}
  links: [{{between: [sw1, sw2], impair: {{delay: 400ms}}}}]
  nodes: {{a: {{on: sw1}}, b: {{on: sw2}}, c: {{on: sw2, host: {{}}}}}}
traffic: {{four: {{group: 239.192.0.1}}, six: {{group: "ff15::1"}}}}
expect: [{{deliver: four, result: all, until: 10s}}, {{deliver: six, result: all, until: 10s}}]
"""


@pytest.fixture
def _devices_everywhere(monkeypatch: pytest.MonkeyPatch) -> None:
    unshare = os.unshare

    def unshare_and_fill(flags: int) -> None:
        unshare(flags)
        if flags != os.CLONE_NEWNET:
            return
        with NetlinkSocket() as netlink:
            for number, name in enumerate(NAMES, 1):
                # Index 0 lets the kernel choose, as it does for a module's devices.
                netlink.request((messages.new_bridge(0, name, f"02:00:00:00:77:{number:02x}", 1500, {}),))

    monkeypatch.setattr(os, "unshare", unshare_and_fill)


@pytest.mark.usefixtures("_devices_everywhere")
@pytest.mark.parametrize("profile", ["class-c", "ovs"])
def test_lab_runs_when_new_namespaces_contain_tunnel_devices(tmp_path: Path, profile: str) -> None:
    file = tmp_path / "full.scenario.yaml"
    file.write_text(SCENARIO.format(profile=profile), encoding="utf-8")
    (plan,) = build_all(file)
    with Pool(jobs=1) as pool:
        pool.submit("full", RunRequest(plan=plan, backend="netns", parent=tmp_path / "runs"))
        outcome = pool.wait("full")
    if isinstance(outcome.error, HostError) and "not installed" in outcome.error.missing:
        pytest.skip(str(outcome.error))
    assert outcome.error is None
    assert outcome.status is Status.PASSED, [verdict.got for verdict in outcome.verdicts]

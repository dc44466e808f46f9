"""A change is checked by booting its hosts."""

import pytest

from _mcast.engine.runner import backends
from _mcast.errors import ExitCode, HostError
from _mcast.plan.build import build_all
from multicast_harness import rehearse
from support.changes.booted_changes import FIX, write_cluster
from support.scenarios.booted_sites import write_site

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.xdist_group("booted")]
QUORUM_DEVICE = "device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.0.0.9\n}\n}\n"
PIN = "[Match]\nMACAddress=02:5e:00:00:01:00\n[Link]\nName=eth0\n"
SIDE_EFFECTS = """\
sysctl -w net.ipv4.ip_default_ttl=2
ip neighbour add 10.0.0.77 lladdr 02:00:00:00:00:77 dev vmbr0
"""


@pytest.mark.sweep(0)  # CI boots the change in the README instead.
def test_fix_in_rc_local_needs_a_reboot_and_is_undone_by_a_reload(tmp_path):
    try:
        backends.create("virtual").check_tools(build_all(write_site(tmp_path, "", {}))[0])
    except HostError as error:
        pytest.skip(str(error))
    removed = {"etc/network/if-up.d/block": "#!/bin/sh\niptables -t raw -A PREROUTING -p tcp -j DROP\n"}
    old = write_cluster(tmp_path / "old", removed)
    new = write_cluster(tmp_path / "new", {"etc/rc.local": FIX, "usr/local/sbin/unused": FIX})
    for site in (old, new):  # The card has no name until udev applies this file.
        (site / "n1/etc/systemd/network").mkdir(parents=True)
        (site / "n1/etc/systemd/network/50-eth0.link").write_text(PIN)
    (new / "n2/etc/rc.local").write_text(FIX + SIDE_EFFECTS)
    for file in tmp_path.glob("*/*/etc/corosync/corosync.conf"):
        file.write_text(file.read_text().replace("quorum {\n", f"quorum {{\n{QUORUM_DEVICE}"))

    unused = [f"{new}/{node}/usr/local/sbin/unused" for node in ("n1", "n2")]

    result = rehearse(old, new, boot=True, allow_programs=True, accept=["host-setting", *unused])

    assert result.exit_code is ExitCode.PASSED, result.verdict
    accepted = result.as_data()["end_state"]["accepted"]
    side_effects = [doubt for doubt in accepted if doubt["file"] not in unused]
    assert [doubt["code"] for doubt in side_effects] == ["host-setting"] * len(SIDE_EFFECTS.splitlines())
    assert {doubt["file"] for doubt in accepted}.issuperset(unused)
    boot = result.as_data()["end_state"]["boot"]
    assert {"quorum", "qdevice", "ssh"} <= boot["faults"]["old"].keys()
    assert boot["faults"]["rebooted"] == {}
    assert boot["needs_reboot"]
    assert boot["is_undone_by_reload"]
    assert boot["unread"] == unused

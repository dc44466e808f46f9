"""A second corosync link on hosts whose network files lack a line."""

import pytest

from multicast_harness import check_change, rehearse
from support.changes.rollouts.rollouts import ROLLOUTS

pytestmark = pytest.mark.slow

KEYFILE = "heartbeat-second-link", "db1/etc/NetworkManager/system-connections/eno3.nmconnection"
NETPLAN = "arista-second-link", "db1/etc/netplan/00-installer-config.yaml"
IFUPDOWN = "homelab-second-link", "pve1/etc/network/interfaces"


def write_without(folder, site, line, *, versions=("new",)):
    """Write a rollout in which the given versions have the new file without a line. Return OLD and NEW."""
    rollout, path = site
    ROLLOUTS[rollout].write(folder)
    text = (folder / "new" / path).read_text()
    assert line in text
    for version in versions:
        (folder / version / path).write_text(text.replace(line, "", 1))
    return folder / "old", folder / "new"


@pytest.mark.parametrize(
    ("site", "line", "status"),
    [
        (KEYFILE, "method=manual", "unverified"),
        (KEYFILE, "method=disabled", "unverified"),
        (KEYFILE, "interface-name=eno3", "unverified"),
        (KEYFILE, "type=ethernet", "passed"),
        (KEYFILE, "id=eno3", "passed"),
        (NETPLAN, "network:", "failed"),
        (NETPLAN, "link: bond0", "unverified"),
        (NETPLAN, "version: 2", "passed"),
    ],
)
def test_new_file_passes_only_without_an_optional_line(tmp_path, site, line, status):
    old, new = write_without(tmp_path, site, line)

    assert check_change(old, new, lab=False).status == status


@pytest.mark.parametrize(
    ("site", "line", "is_doubted"),
    [
        (IFUPDOWN, "auto eno2", True),
        (IFUPDOWN, "auto vmbr0", False),
        (KEYFILE, "method=manual", True),
        (KEYFILE, "id=eno3", False),
    ],
)
def test_interface_that_may_not_start_is_doubted_only_if_newly_used(tmp_path, site, line, is_doubted):
    old, new = write_without(tmp_path, site, line, versions=("old", "new"))

    assert check_change(old, new, lab=False).status == ("unverified" if is_doubted else "passed")
    codes = {doubt.code for doubt in rehearse(old, new, lab=False).open_doubts}
    assert ("interface-start" in codes) is is_doubted

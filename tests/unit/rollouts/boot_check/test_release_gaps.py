"""A change whose effect depends on the release of Debian is a gap, unless the user selects the image."""

import pytest

from _mcast_site.rollouts.boot_check.control import Scope
from _mcast_site.rollouts.boot_check.image_choice import release_gaps
from support.tables import row
from tests.unit.rollouts.boot_check.booted_runs import host_disks, read_cluster

SYSCTLS = {"/etc/sysctl.conf": "net.ipv4.ip_forward = 1\n"}


@pytest.mark.parametrize(
    ("releases", "edits", "image", "scopes"),
    [
        row("upgrade", ("12.9\n", "13.1\n"), {}, "", [Scope.VERDICT]),
        row("upgrade with an image", ("12.9\n", "13.1\n"), {}, "debian:trixie", []),
        row("point release", ("12.9\n", "12.11\n"), {}, "", []),
        row("sysctl.conf of an unknown release", (None, None), SYSCTLS, "", [Scope.FILES]),
        row("sysctl.conf of a known release", ("12.9\n", "12.9\n"), SYSCTLS, "", []),
        row("other file of an unknown release", (None, None), {"/etc/motd": "Welcome\n"}, "", []),
    ],
)
def test_change_that_depends_on_the_release_is_a_gap(tmp_path, releases, edits, image, scopes):
    sites, _ = read_cluster(tmp_path, *({"etc/debian_version": release} for release in releases))

    gaps = release_gaps(image, {"n2": host_disks({}, edits)}, sites)

    assert [gap.scope for gap in gaps] == scopes

"""Why a host forbids labs, and the cure, told from other hosts' files."""

import errno
from collections.abc import Mapping

import pytest

from _mcast.engine.netns.linux.userns import Read, explain_refusal, has_capabilities

SWITCHED_OFF = {"/proc/sys/user/max_user_namespaces": "0\n"}
DEBIAN = {"/proc/sys/kernel/unprivileged_userns_clone": "0\n"}
UBUNTU = {"/proc/sys/kernel/apparmor_restrict_unprivileged_userns": "1\n"}
PLAIN = {"/proc/self/status": "Name:\tpython\nSeccomp:\t0\n"}
CONTAINER = {"/proc/self/status": "Name:\tpython\nSeccomp:\t2\n"}


def files(texts: Mapping[str, str]) -> Read:
    return texts.get


@pytest.mark.parametrize(
    ("texts", "number", "cure"),
    [
        (PLAIN | SWITCHED_OFF, errno.ENOSPC, "sysctl -w user.max_user_namespaces=15000"),
        (PLAIN | DEBIAN, errno.EPERM, "sysctl -w kernel.unprivileged_userns_clone=1"),
        (PLAIN | UBUNTU, errno.EPERM, "sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"),
        (PLAIN, errno.ENOSPC, "user.max_net_namespaces=65536"),
        (CONTAINER, errno.EPERM, "--cap-add SYS_ADMIN"),
        (CONTAINER | UBUNTU, errno.EPERM, "--cap-add SYS_ADMIN"),
        (PLAIN, errno.EPERM, "run as root"),
        ({}, errno.ENOENT, "mount -t proc proc /proc"),
    ],
)
def test_most_specific_reason_determines_hint(texts: Mapping[str, str], number: int, cure: str) -> None:
    assert cure in explain_refusal(number, files(texts)).cure


@pytest.mark.parametrize(
    ("effective", "capable"),
    [("000001ffffffffff", True), ("0000000000203000", True), ("0000000000003000", False), ("0", False)],
)
def test_capabilities_are_read_from_the_status(effective: str, capable: bool) -> None:
    assert has_capabilities(files({"/proc/self/status": f"CapEff:\t{effective}\n"})) is capable


def test_missing_status_file_means_no_capabilities() -> None:
    assert not has_capabilities(files({}))

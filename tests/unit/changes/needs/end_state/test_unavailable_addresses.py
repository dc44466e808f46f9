"""A change must not rely on an interface that may be down, or on IPv6 where a sysctl disables it."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.end_state.disabled_ipv6 import disabled_ipv6_limits
from _mcast_site.changes.needs.end_state.unstarted_interfaces import unstarted_interface_limits
from _mcast_site.model.host_files import HostFile
from _mcast_site.model.scripts.kernel_commands import parse_shell_line, sysctl_assignment
from support.sites.editing import sub, write
from support.tables import row
from tests.unit.changes.needs.end_state.site_edits import ALL, N3, N3_JOINS, ipv6, stanza, static_keyfile
from tests.unit.changes.needs.three_nodes import SECOND_LINK, WITHOUT_N3, combined, remove


def key(scope: str) -> str:
    return f"net.ipv6.conf.{scope}.disable_ipv6"


def sysctl_file(*assignments: tuple[str, int]):
    return write("n3/etc/sysctl.conf", "".join(f"{key(scope)}={value}\n" for scope, value in assignments))


DISABLED = sysctl_file(("all", 1))
ADDRESS = ipv6(N3, "eno2", "fd00::13/64")
ADDRESSES = sub(ALL, r" address 10.0.20.(\d+)/24\n", r"\g<0>iface eno2 inet6 static\n address fd00::\1/64\n")
IPV6_LINK = sub("corosync.conf", r"ring0_addr: 10.0.10.(\d+)\n", r"\g<0>ring1_addr: fd00::\1\n")


@pytest.mark.parametrize(
    ("old", "new", "count"),
    [
        row("a new IPv4 address is not affected", [DISABLED], [sub(N3, "20.13", "20.33")], 0),
        row("the address stays unused", [DISABLED, ADDRESSES], [], 0),
        row("a new link uses the address", [DISABLED, ADDRESSES], [IPV6_LINK], 1),
        row("the link already uses it", [DISABLED, ADDRESSES, IPV6_LINK], [], 0),
        row("a joining node has the address", [WITHOUT_N3], [N3_JOINS, DISABLED, ADDRESS], 1),
        row("a pattern matches the card", [sysctl_file(("eno1", 0), ("eno*", 1))], [ADDRESS], 1),
    ],
)
def test_sysctl_file_may_prevent_an_ipv6_address_that_a_change_needs(shared_cluster, old, new, count):
    codes = [code for code, _ in disabled_ipv6_limits(*shared_cluster.change(old, new))]
    assert codes == ["disabled-ipv6"] * count


@pytest.fixture(scope="module")
def new_address(shared_cluster):
    return shared_cluster.change([], [ADDRESS])


@pytest.mark.parametrize(
    ("recorded", "command", "count"),
    [
        row("nothing is recorded", {}, "", 0),
        row("IPv6 is disabled on the card", {"default": 0, "eno2": 1}, "", 1),
        row("the card overrides the default", {"default": 1, "eno2": 0}, "", 0),
        row("a new interface inherits the default", {"default": 1}, "", 1),
        row("the recorded value of all has no effect", {"all": 1}, "", 0),
        row("a fix enables IPv6", {"eno2": 1}, f"sysctl -w {key('all')}=0", 0),
        row("the fix concerns another card", {"eno2": 1}, f"sysctl -w {key('eno1')}=0", 1),
        row("a fix disables IPv6", {}, f"sysctl -w net.ipv4.ip_forward=1 {key('eno2')}=1", 1),
    ],
)
def test_running_kernel_may_reject_a_new_ipv6_address(new_address, recorded, command, count):
    old, new = new_address
    sysctls = tuple(sysctl_assignment(key(scope), str(value)) for scope, value in recorded.items())
    fix = HostFile(path="", name="commands", text=command, commands=tuple(parse_shell_line(command)))
    host = replace(new.state.hosts["n3"], recorded_sysctls=sysctls, files=(fix,))
    assert len(list(disabled_ipv6_limits(old, Assessment(new.state.with_host(host))))) == count


NO_AUTO = sub(N3, "auto eno2\n", "")
UNSTARTED_STACK = combined(
    sub(N3, "auto eno2\niface eno2", "iface br0"),
    sub(N3, "iface br0.*\n", "\\g<0> bridge-ports bond0\n"),
    stanza(N3, "bond0", "inet manual", "bond-slaves eno2 eno3", "bond-mode active-backup"),
    sub(N3, "auto bond0\n", ""),
)
NETWORK_MANAGER = combined(remove(N3), static_keyfile("eno1", "10.0.10.13/24"))
STATIC = static_keyfile("eno2", "10.0.20.13/24")
FIRST_NEEDS_LEASE = static_keyfile("eno1", "10.0.10.13/24", "method=auto\nmay-fail=false")
NEEDS_LEASE = static_keyfile("eno2", "10.0.20.13/24", "method=auto\nmay-fail=false")


@pytest.mark.parametrize(
    ("old", "new", "names"),
    [
        row("a link already uses it", [NO_AUTO, SECOND_LINK], [], []),
        row("it uses a bridge and a bond that do not", [UNSTARTED_STACK], [SECOND_LINK], ["bond0", "br0"]),
        row(
            "its card may be deactivated",
            [NETWORK_MANAGER, NEEDS_LEASE, FIRST_NEEDS_LEASE],
            [SECOND_LINK],
            ["eno2"],
        ),
        row(
            "the comparison of the files reports a new setting",
            [NETWORK_MANAGER, STATIC],
            [NEEDS_LEASE, SECOND_LINK],
            [],
        ),
        row(
            "the card of a joining node may be deactivated",
            [WITHOUT_N3],
            [N3_JOINS, NETWORK_MANAGER, NEEDS_LEASE, SECOND_LINK],
            ["eno2"],
        ),
    ],
)
def test_newly_used_interface_must_start_at_boot(shared_cluster, old, new, names):
    reasons = [reason for _, reason in unstarted_interface_limits(*shared_cluster.change(old, new))]
    assert len(reasons) == len(names)
    for name, reason in zip(names, reasons, strict=True):
        assert f"{name} of n3" in reason

"""The boot files that may revert a command with which a fix has corrected the running network."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from _mcast_site.changes.needs.hooks.returning_faults import returning_faults
from _mcast_site.collect.boot_scripts import BOOT_SCRIPTS
from _mcast_site.ingest.live_commands import LIVE_NETWORK, parse_live_commands
from _mcast_site.model.host_files import HostFile
from support.tables import row

INTERFACES = "/etc/network/interfaces"
BLACKHOLE, REPAIR = "ip route add blackhole 10.0.10.11", "ip route del blackhole 10.0.10.11"
SCRIPT = "/usr/local/bin/tune"


def with_hooks(state, commands, live=()):
    """Give n3 some hooks, of which the first is on line 2, and some live commands."""
    text = "iface eno1 inet manual\n" + "".join(f" post-up {command}\n" for command in commands)
    files = (
        HostFile(path=INTERFACES, name="interfaces", text=text),
        HostFile(path=LIVE_NETWORK, name="live", text="", commands=parse_live_commands(live)),
    )
    return replace(state, hosts={**state.hosts, "n3": replace(state.hosts["n3"], files=files)})


@pytest.fixture(scope="module")
def state(cached_cluster):
    return cached_cluster.state()


@pytest.fixture
def find_faults(cached_cluster, state):
    """Return a function that lists the lines which may revert ``REPAIR``, given a summary of the scripts."""

    def find(old_hooks, new_hooks, summary=""):
        member = SimpleNamespace(name="summary", item=BOOT_SCRIPTS, host="n3", text=lambda: summary)
        inputs = replace(cached_cluster.site().inputs, kernel_state=(member,))
        site = SimpleNamespace(inputs=inputs, aliases={}, live_commands=(), edited_rule_files=())
        old, new = with_hooks(state, old_hooks), with_hooks(state, new_hooks, [REPAIR])
        return [
            f"{fault.file}:{fault.line}" for fault in returning_faults(old, new, [site, site], lambda _: ())
        ]

    return find


@pytest.mark.parametrize(
    ("hooks", "lines"),
    [
        row("no hook creates the route", ["ip route add blackhole 10.9.9.9"], []),
        row("a hook creates it again", [BLACKHOLE, "ip link set eno1 promisc on"], ["interfaces:2"]),
        row("a later hook deletes it", [BLACKHOLE, REPAIR], []),
        row("an earlier hook cannot delete it", [REPAIR, BLACKHOLE], ["interfaces:3"]),
        row(
            "the later hook has a condition", [BLACKHOLE, f"test -e /run/open && {REPAIR}"], ["interfaces:2"]
        ),
        row("an unknown script may create it", ["ip link set eno1 promisc on", SCRIPT], ["interfaces:3"]),
    ],
)
def test_unchanged_hook_may_revert_a_live_command(find_faults, hooks, lines):
    assert find_faults(hooks, hooks) == lines


def test_scripts_are_not_suspected_if_the_change_removes_the_responsible_hook(find_faults):
    assert find_faults([BLACKHOLE, SCRIPT], [SCRIPT], "/etc/rc.local 0: route") == []


@pytest.mark.parametrize(
    ("summary", "lines"),
    [
        row("the hook's script changes routes", f"{INTERFACES} 2: route", ["interfaces:2"]),
        row("it changes only the firewall", f"{INTERFACES} 2: firewall", []),
        row("it runs an unknown program", f"{INTERFACES} 2: firewall unknown", ["interfaces:2"]),
        row("another script changes routes", f"{INTERFACES} 2:\n/etc/rc.local 0: route", ["summary:2"]),
        row("another script changes other state", f"{INTERFACES} 2:\n/etc/rc.local 0: firewall", []),
    ],
)
def test_collected_summary_shows_which_script_may_create_the_fault(find_faults, summary, lines):
    assert find_faults([SCRIPT], [SCRIPT], summary) == lines

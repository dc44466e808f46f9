"""The hooks, sysctl files and scripts that may revert a command with which a fix corrects a running host."""

from dataclasses import replace

import pytest

from _mcast_site.changes.needs.crossings import traced_routes
from _mcast_site.changes.needs.hooks.returning_faults import returning_faults
from _mcast_site.collect.boot_scripts import BOOT_SCRIPTS
from _mcast_site.ingest.live_commands import LIVE_NETWORK, parse_live_commands
from _mcast_site.model.host_files import HostFile
from support.tables import row
from tests.unit.changes.needs.collected_nodes import archive, state_of

COLLECTED_SYSCTLS = "/etc/sysctl.d/local.conf"
SUMMARY = "/etc/network/if-up.d/ip 0: neighbour\n/etc/rc.local 0: neighbour\n/etc/cron.d/arp 0: neighbour\n"


@pytest.fixture(scope="module")
def find_faults(cached_cluster):
    """Return a function that lists the lines which may revert some live commands. Hooks start on line 1."""
    collected = archive("n3", {BOOT_SCRIPTS: SUMMARY, COLLECTED_SYSCTLS: "net.core.somaxconn = 4096\n"})
    site = cached_cluster.site([collected])
    state = state_of(site)

    def with_files(*files: HostFile):
        return state.with_host(replace(state.hosts["n3"], files=files))

    def find(hooks: list[str], commands: list[str]) -> list[str]:
        text = "".join(f"post-up {hook}\n" for hook in hooks)
        startup = HostFile(path="/etc/network/interfaces", name="interfaces", text=text)
        live = HostFile(path=LIVE_NETWORK, name="live", text="", commands=parse_live_commands(commands))
        faults = returning_faults(with_files(startup), with_files(startup, live), [site, site], traced_routes)
        return [f"{fault.file.rpartition('/')[2]}:{fault.line}" for fault in faults]

    return find


BLACKHOLE, DELETE_BLACKHOLE = (f"ip route {verb} blackhole 10.0.10.11" for verb in ("add", "del"))
POLICY = "ip rule add to 10.0.0.0/16 table 7 priority 200"
EXCEPTION = "ip rule add to 10.0.10.0/24 table main priority 100"
STRICT, LOOSE = (f"sysctl -w net.ipv4.conf.eno1.rp_filter={value}" for value in (1, 2))


@pytest.mark.parametrize(
    ("hooks", "commands", "lines"),
    [
        row("a hook sets the sysctl again", [STRICT], [LOOSE], ["interfaces:1"]),
        row("a later hook sets the corrected value", [STRICT, LOOSE], [LOOSE], []),
        row("the last of two hooks decides", [STRICT, LOOSE, STRICT], [LOOSE], ["interfaces:3"]),
        row(
            "a later hook deletes another route",
            [BLACKHOLE, "ip route del blackhole 10.9.9.9"],
            [DELETE_BLACKHOLE],
            ["interfaces:1"],
        ),
        row(
            "a flush keeps a permanent neighbour entry",
            [
                "ip neigh add 10.0.10.11 dev eno1 lladdr 02:00:00:00:99:01",
                "ip neigh flush 10.0.10.11 dev eno1",
            ],
            ["ip neigh del 10.0.10.11 dev eno1"],
            ["interfaces:1"],
        ),
        row(
            "each command has its own hook",
            [STRICT, BLACKHOLE],
            [DELETE_BLACKHOLE, LOOSE],
            ["interfaces:2", "interfaces:1"],
        ),
        row("the exception to a routing rule is lost at boot", [POLICY], [EXCEPTION], ["interfaces:1"]),
        row("a later hook adds the exception", [POLICY, EXCEPTION], [EXCEPTION], []),
        row("the rule concerns other destinations", [POLICY.replace("10.0.", "10.9.")], [EXCEPTION], []),
        row("the fix has no live commands", [STRICT, "/usr/local/bin/tune"], [], []),
    ],
)
def test_last_opposing_hook_is_cited(find_faults, hooks, commands, lines):
    assert find_faults(hooks, commands) == lines


@pytest.mark.parametrize(
    ("hooks", "commands", "lines"),
    [
        row(
            "a hook loads an uncollected sysctl file",
            ["sysctl -p /root/tuning.conf"],
            [LOOSE],
            ["interfaces:1"],
        ),
        row("the loaded file is collected", [f"sysctl -p {COLLECTED_SYSCTLS}"], [LOOSE], []),
        row("a sysctl file cannot add routes", ["sysctl -p /root/tuning.conf"], [DELETE_BLACKHOLE], []),
        row(
            "a known hook explains the fault",
            ["/usr/local/bin/tune", BLACKHOLE],
            [DELETE_BLACKHOLE],
            ["interfaces:2"],
        ),
        row(
            "local scripts are suspected, but not those of packages",
            [],
            ["ip neigh del 10.0.10.11 dev eno1"],
            ["boot-scripts.txt:2", "boot-scripts.txt:3"],
        ),
    ],
)
def test_unknown_file_may_contain_a_fault_that_no_hook_explains(find_faults, hooks, commands, lines):
    assert find_faults(hooks, commands) == lines

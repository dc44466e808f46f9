"""The state that the hooks and the boot scripts of a host can change."""

import pytest

from _mcast_site.changes.needs.hooks.effects import hook_effects, keeps_paths, script_summaries
from _mcast_site.collect.boot_scripts import BOOT_SCRIPTS
from _mcast_site.model.scripts.kernel_commands import Subject, parse_kernel_command
from support.sites.editing import append, write
from support.tables import row
from tests.unit.changes.needs.collected_nodes import archive, state_of
from tests.unit.changes.needs.three_nodes import interfaces


@pytest.mark.parametrize(
    ("command", "keeps"),
    [
        row("a fair queue with its default limits", "tc qdisc replace dev eno1 root fq_codel", True),
        row("a fair queue with a limit", "tc qdisc replace dev eno1 root fq_codel limit 1", False),
        row("a queue that emulates a network", "tc qdisc replace dev eno1 root netem", False),
        row("loose reverse path filtering", "sysctl -w net.ipv4.conf.all.rp_filter=2", True),
        row("strict reverse path filtering", "sysctl -w net.ipv4.conf.all.rp_filter=1", False),
        row(
            "ARP replies for the addresses of the interface",
            "sysctl -w net.ipv4.conf.eno1.arp_ignore=1",
            True,
        ),
        row("no ARP replies at all", "sysctl -w net.ipv4.conf.eno1.arp_ignore=8", False),
        row("no redirects", "sysctl -w net.ipv4.conf.all.accept_redirects=0", True),
        row("another sysctl", "sysctl -w net.ipv4.conf.all.arp_filter=1", False),
        row("a script", "/usr/local/bin/tune fq", False),
    ],
)
def test_command_cannot_block_a_traced_path(command, keeps):
    assert keeps_paths(parse_kernel_command(command.split())) is keeps


def test_line_without_a_single_command_may_block_a_path():
    assert not keeps_paths(None)


HOOKS = ("/usr/local/bin/notify", "/usr/local/bin/tune", "ip link set eno2 promisc on", "/usr/local/bin/tune")
SUMMARY = "/etc/network/interfaces 8:\n/etc/network/interfaces 9: route\n/etc/network/interfaces 11: rule\n"


@pytest.fixture(scope="module")
def site(cached_cluster):
    """All nodes have the same hooks from line 8 on. The archive of n3 has a summary of their scripts."""
    edits = [
        append(interfaces("n?"), "".join(f" post-up {hook}\n" for hook in HOOKS)),
        archive("n2"),
        write("n2/state/sysfs.txt", SUMMARY),
        archive("n3", {BOOT_SCRIPTS: SUMMARY}),
    ]
    return cached_cluster.site(edits)


@pytest.mark.parametrize(
    ("host", "summaries"),
    [
        row("the host has no archive", "n1", []),
        row("the archive records only other state", "n2", []),
        row("the archive has a summary", "n3", [SUMMARY]),
    ],
)
def test_summary_belongs_to_the_host_of_its_archive(site, host, summaries):
    assert [member.text() for member in script_summaries(host, site)] == summaries


@pytest.mark.parametrize(
    ("host", "notify", "tune"),
    [
        row("without a summary, a script may change anything", "n2", {Subject.UNKNOWN}, {Subject.UNKNOWN}),
        row("the summary lists the effects of each call", "n3", set(), {Subject.ROUTE, Subject.RULE}),
    ],
)
def test_effects_of_a_script_come_from_the_summary(site, host, notify, tune):
    effects = hook_effects(state_of(site).hosts[host], site)
    assert {str(command): subjects for command, subjects in effects.items()} == {
        "notify": notify,
        "tune": tune,
        "ip link set eno2 promisc on": {Subject.LINK},
    }

"""The runbook and the replica revert the entry of a removed hook without restarting its interface."""

from dataclasses import replace
from ipaddress import ip_address

import pytest

from _mcast.config.linux_commands import parse_command
from _mcast_site.changes.change_check.line_diff import changed_settings
from _mcast_site.changes.needs.hooks.effects import keeps_paths
from _mcast_site.ingest.live_commands import LIVE_NETWORK, parse_live_commands
from _mcast_site.ingest.site_network.hosts import RecordedFault, RecordedState
from _mcast_site.model.host_files import HostFile
from _mcast_site.model.scripts.startup_lines import parse_startup_file
from _mcast_site.rollouts.procedures.instructions.live_commands import live_network_instructions
from _mcast_site.rollouts.procedures.ordering.kernel_state import NetworkChange
from _mcast_site.rollouts.rehearsal.host_coverage import applied_changes
from _mcast_site.rollouts.rehearsal.host_links import host_table
from _mcast_site.rollouts.rehearsal.links import reconcile
from support.sites.rehearsed_hosts import parse_host

FILE = "auto eno1\niface eno1 inet static\n address 10.0.0.3/24\n"
DROP = "iptables -I INPUT -p udp -j DROP"


def host(*hooks):
    return parse_host(FILE + "".join(f" post-up {hook}\n" for hook in hooks))


def test_last_firewall_hook_changes_without_a_restart():
    removal = NetworkChange(before=host(DROP), after=host())
    undo = NetworkChange(before=host(), after=host(DROP))
    assert removal.opaque == undo.opaque == set()
    assert [rule.delete for rule in removal.hook_rules("removed")] == [DROP.replace("-I", "-D")]
    assert [rule.add for rule in undo.hook_rules("added")] == [DROP]


def test_hook_that_precedes_another_rule_needs_a_restart():
    accept = "iptables -I INPUT -p udp --dport 5405 -j ACCEPT"
    change = NetworkChange(before=host(accept), after=host(DROP, accept))
    assert (change.opaque, change.hook_rules("added")) == ({"eno1"}, [])


@pytest.mark.parametrize(("rest", "is_applied"), [("", True), ("; /usr/local/bin/tune", False)])
def test_removed_route_hook_is_applied_unless_it_has_another_command(rest, is_applied):
    before, after = host(f"ip route replace 10.0.0.0/25 via 10.0.0.254{rest}"), host()
    (change,) = changed_settings(before.configuration, after.configuration)
    assert bool(applied_changes([change], before, after)) is is_applied


@pytest.mark.parametrize("value", ["1", "2", "8", "1; tune"])
def test_only_the_first_level_of_arp_ignore_counts_as_strict_arp(value):
    (hook,) = parse_startup_file("", f" post-up sysctl -qw net.ipv4.conf.eno1.arp_ignore={value}")
    assert keeps_paths(hook.only_command) is (value == "1")


def test_replica_has_a_neighbour_entry_until_the_fix_deletes_it():
    entry = "10.0.0.1 dev eno1 lladdr 02:00:00:00:09:09 nud permanent"
    addition = f"ip neighbour replace {entry}"
    commands = parse_live_commands(["ip neigh del 10.0.0.1 dev eno1"])
    recorded = RecordedState(faults=(RecordedFault(repair=commands[0], undo=(parse_command(addition),)),))
    live = HostFile(path=LIVE_NETWORK, name="", text="", commands=commands)
    before, after = (
        replace(host(addition), recorded=recorded),
        replace(host(), recorded=recorded, files=(live,)),
    )
    assert not NetworkChange(before=before, after=after).opaque
    old, new = host_table(before, ()), host_table(after, ())
    assert [command.argv[:3] for command in reconcile(old, new)] == [("ip", "neighbour", "flush")]
    assert list(map(str, reconcile(new, old))) == [addition]


def test_added_nft_exception_runs_without_a_restart():
    drop, accept = (
        f"nft insert rule inet filter input udp dport 5405 {verdict}" for verdict in ("drop", "accept")
    )
    change = NetworkChange(before=host(drop), after=host(drop, accept))
    assert (change.opaque, [rule.add for rule in change.hook_rules("added")]) == (set(), [accept])


def test_ebtables_exception_for_udp_implies_neither_lost_ssh_nor_unchanged_files():
    accept = "ebtables -I INPUT -p IPv4 --ip-proto udp --ip-dport 5405 -j ACCEPT"
    commands = parse_live_commands([accept])
    fault = RecordedFault(repair=commands[0], undo=(parse_command(accept.replace("-I", "-D")),))
    before = replace(host(), recorded=RecordedState(faults=(fault,)))
    assert before.blocking_fault("eno1", ip_address("10.0.0.1"), is_udp=True) is fault
    assert before.blocking_fault("eno1", ip_address("10.0.0.1"), is_udp=False) is None

    live = HostFile(path=LIVE_NETWORK, name="", text=accept, commands=commands)
    after = replace(host(accept), recorded=before.recorded, files=(live,))
    (note,) = live_network_instructions(before, after).commands[0].notes
    assert "only" not in note

"""The checks of reboots, bond members, links and multicast. The runbook benchmark runs them in a lab."""

import pytest

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.rollouts.procedures.instructions.model import CommandKind
from _mcast_site.rollouts.procedures.instructions.steps import step_instructions
from _mcast_site.rollouts.procedures.ordering.syntax import StepParser
from support.changes.rollouts import layouts
from support.changes.rollouts.edits import append, remove
from support.changes.rollouts.rollouts import ROLLOUTS
from support.sites.generated_sites import Site, parser_for, perform_all
from tests.unit.rollouts.rehearsal.cluster_commands import accepted_votes, commands, succeeds, tools
from tests.unit.rollouts.rehearsal.cluster_sites import PROXMOX, safe_order, texts

pytestmark = pytest.mark.slow

MEMBER = (
    "2: $6: <BROADCAST,MULTICAST,SLAVE,{flags}> mtu 1500 qdisc mq master bond0 state UP mode DEFAULT "
    "bond_slave state {state} mii_status {status} link_failure_count 0"
)
WORKING = MEMBER.format(flags="UP,LOWER_UP", state="ACTIVE", status="UP")
LINKS = """\
LINK ID 0 udp
\tstatus:
\t\tnodeid:          1:\tdisconnected
\t\tnodeid:          2:\tlocalhost
\t\tnodeid:          3:\tconnected
LINK ID 1 udp
\tstatus:
\t\tnodeid:          1:\tdisconnected
\t\tnodeid:          2:\tlocalhost
\t\tnodeid:          3:\t{state}
"""
QUERIER = "ip igmp snooping querier\ninterface Vlan20\n ip address 10.0.0.250 255.255.255.0"
DROP_IGMP = "*filter\n:INPUT ACCEPT [0:0]\n-A INPUT -p igmp -j {target}\nCOMMIT\n"


def parser_of(folder, fencing):
    sites = read_snapshots(folder / "old", folder / "new", lambda _: None)
    return StepParser(*resolve_versions(sites, fencing).states)


def benchmark_parser(folder, name):
    rollout = ROLLOUTS[name]
    rollout.write(folder)
    return parser_of(folder, rollout.layout.options[1])


def with_member(name, listing):
    """Return the tools of a healthy cluster, in which one bond member has another state."""
    return f'{tools()}\nip() {{ if [ $6 = {name} ]; then echo "{listing}"; else echo "{WORKING}"; fi; }}'


@pytest.mark.parametrize(
    ("listing", "is_accepted"),
    [
        (MEMBER.format(flags="UP,LOWER_UP", state="BACKUP", status="UP"), True),
        (MEMBER.format(flags="UP", state="BACKUP", status="DOWN"), False),
        (MEMBER.format(flags="UP,LOWER_UP", state="BACKUP", status="GOING_BACK"), False),
        (WORKING.replace("master bond0", ""), False),
    ],
    ids=["backup", "no-carrier", "updelay", "not-a-member"],
)
def test_second_switch_restarts_only_if_the_members_on_the_first_work(tmp_path, listing, is_accepted):
    parser = benchmark_parser(tmp_path, "arista-switch-restarts")
    _, first_return, second_restart, _ = map(
        step_instructions, perform_all(parser, "restart leaf1", "restart leaf2")
    )
    guards = [block for block in second_restart.commands if block.kind is CommandKind.SHELL]

    assert succeeds(first_return.checks, "db2", with_member("eno1", listing)) is is_accepted
    assert succeeds(guards, "db2", with_member("eno1", listing)) is is_accepted


def test_restart_is_not_undone_by_a_power_off(tmp_path):
    transitions = perform_all(parser_for(tmp_path, PROXMOX), "restart n3 fir", "power off n3", "power on n3")

    _, end_of_restart, _, power_on = map(step_instructions, transitions)

    assert end_of_restart.undo == ()
    assert commands(power_on.undo) == [("n3", "systemctl poweroff")]


def test_reboot_is_recognised_by_the_boot_id_however_quickly_the_node_returns(tmp_path):
    reboot, boot = map(step_instructions, perform_all(parser_for(tmp_path, PROXMOX), "restart n1"))
    root = tmp_path / "root"
    record = root / "var/lib/mcast-boot-id"
    record.parent.mkdir(parents=True)

    assert accepted_votes(reboot, "n2") == [2, 3]
    assert not succeeds(boot.checks, "n1", tools(), root)
    assert succeeds(reboot.commands, "n1", tools(), root)
    assert not succeeds(boot.checks, "n1", tools(), root)
    record.write_text("0a0a0a0a-0000-4000-8000-000000000000\n")
    assert succeeds(boot.checks, "n1", tools(), root)


@pytest.mark.parametrize(("state", "is_accepted"), [("connected", True), ("disconnected", False)])
def test_links_between_the_running_nodes_are_checked_while_a_node_is_stopped(tmp_path, state, is_accepted):
    (transition,) = perform_all(benchmark_parser(tmp_path, "catalyst-vlan-move"), "stop corosync on pve1")
    functions = f"{tools(total=2)}; corosync-cfgtool() {{ echo '{LINKS.format(state=state)}'; }}"

    assert succeeds(step_instructions(transition).checks, "pve2", functions) is is_accepted


def test_new_querier_is_awaited_and_each_node_sends_a_message(tmp_path):
    (transition,) = perform_all(benchmark_parser(tmp_path, "nexus-missing-querier"), "apply core")

    checks = step_instructions(transition).checks

    assert commands(checks, "await_query ") == [("db1", "await_query 135 em1")]
    assert [devices for devices, _ in commands(checks, "await ring_delivers")] == ["db1 db2 db3", "db1"]


def test_unicast_cluster_has_no_multicast_checks(tmp_path):
    (transition,) = perform_all(
        parser_for(tmp_path, Site(), Site(switch_lines={"ash": QUERIER})), "apply ash"
    )

    assert commands(step_instructions(transition).checks, ("await_query", "await ring_delivers")) == []


def test_outage_is_repaired_on_all_nodes_in_one_step(tmp_path):
    for version, target in (("old", "DROP"), ("new", "ACCEPT")):
        rules = append("db<n>/etc/iptables/rules.v4", DROP_IGMP.format(target=target))
        layouts.NEXUS.write(tmp_path / version, (remove("db<n>/etc/sysconfig/iptables"), rules))

    transitions = safe_order(parser_of(tmp_path, "none"))

    assert texts(transitions) == ["apply db1 db2 db3 firewall"]
    checks = step_instructions(transitions[0]).checks
    assert [devices for devices, _ in commands(checks, "await_query ")] == ["db1 db2 db3"]

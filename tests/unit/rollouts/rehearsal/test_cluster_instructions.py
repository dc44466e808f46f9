"""The commands that a runbook prints for the cluster software."""

from dataclasses import replace
from pathlib import Path

import pytest

from _mcast.scenario.cluster_config.editing import (
    file_text,
    text_with_settings,
    with_link,
    with_version,
    without_device,
)
from _mcast.scenario.cluster_config.read import read
from _mcast_site.rollouts.procedures.instructions.steps import step_instructions
from _mcast_site.rollouts.procedures.ordering.steps import with_undo_versions
from support.sites.generated_sites import QUORUM_DEVICE, Site, Uplink, parser_for, perform_all
from tests.unit.rollouts.rehearsal.cluster_commands import (
    accepted_votes,
    commands,
    last_instructions,
    succeeds,
    tools,
)
from tests.unit.rollouts.rehearsal.cluster_sites import (
    BLOCK_COROSYNC,
    FOUR,
    PROXMOX,
    TWO,
    edited,
    parser_with_fencing,
    safe_order,
    with_host_rules,
)

pytestmark = pytest.mark.slow

COMMENTED = """\
# The cluster of the test site
totem {
  version: 2
  config_version: 4
}
nodelist {
  node {
    # in the first rack
    ring0_addr: n1.example.org
    name: n1
    nodeid: 1
  }
}
quorum {
  provider: corosync_votequorum
  device {
    model: net
    net {
      host: qnetd.example.org
    }
  }
}
"""


def test_checks_accept_a_better_state_than_predicted_and_require_the_observed_state(tmp_path):
    parser = parser_for(tmp_path, Site(), Site(uplinks=(Uplink(allowed="1"), Uplink())))
    (transition,) = perform_all(parser, "apply ash")

    predicted = step_instructions(transition)
    observed = step_instructions(transition, working=frozenset({"n1", "n2", "n3"}))

    assert accepted_votes(predicted, "n1") == [2, 3]
    assert accepted_votes(predicted, "n3") == [1, 2, 3]
    assert accepted_votes(observed, "n1") == accepted_votes(observed, "n3") == [3]


def test_checks_require_that_stopped_nodes_are_missing(tmp_path):
    transitions = perform_all(parser_for(tmp_path, Site()), "stop corosync on n1", "stop corosync on n2")

    assert [accepted_votes(step_instructions(each), "n3") for each in transitions] == [[2], [1]]


def test_ha_services_stay_stopped_while_corosync_starts(tmp_path):
    found = last_instructions(
        parser_for(tmp_path, PROXMOX), "stop ha", "stop corosync on n1", "start corosync on n1"
    )

    assert commands(found.commands) == [("n1", "systemctl start corosync")]


@pytest.mark.parametrize(
    ("step", "last"),
    [("stop corosync on all", "systemctl stop corosync"), ("restart all", "systemctl reboot")],
)
def test_full_stop_completes_each_service_on_all_nodes(tmp_path, step, last):
    found = step_instructions(perform_all(parser_for(tmp_path, PROXMOX), step)[0])

    lines = ["systemctl stop pve-ha-lrm", "systemctl stop pve-ha-crm", last]
    assert [(block.devices, block.outline.after) for block in found.commands] == [
        (("n1", "n2", "n3"), (line,)) for line in lines
    ]


def test_pcs_is_forced_only_if_the_stop_ends_the_quorum(tmp_path):
    parser = parser_with_fencing(tmp_path, "pacemaker", Site())

    one, everyone = (last_instructions(parser, f"stop corosync on {name}") for name in ("n1", "all"))

    assert commands(one.commands) == [("n1", "pcs cluster stop")]
    assert commands(everyone.commands) == [
        ("n1 n2 n3", "systemctl stop pacemaker"),
        ("n1 n2 n3", "pcs cluster stop --force"),
    ]


def test_pcs_is_not_used_without_a_sign_of_pacemaker(tmp_path):
    parser = parser_with_fencing(tmp_path, "none", Site())

    found = last_instructions(parser, "restart corosync on n1")

    assert not any("pcs" in line or "pve" in line for _, line in commands(found.commands))


def test_quorum_device_starts_with_corosync_and_its_vote_is_checked(tmp_path):
    parser = parser_for(tmp_path, Site(nodes=TWO, quorum=QUORUM_DEVICE, bridge=True))

    found = last_instructions(parser, "stop corosync on n1", "start corosync on n1")

    assert ("n1", "systemctl start corosync-qdevice") in commands(found.commands)
    assert [succeeds(found.checks[-1:], "n1", tools(total)) for total in (2, 3)] == [False, True]


def test_check_of_a_quorum_option_reads_the_active_flags(tmp_path):
    parser = parser_with_fencing(tmp_path, "pacemaker", Site(), Site(quorum="wait_for_all: 1"))

    checks = step_instructions(safe_order(parser)[1]).checks

    results = [succeeds(checks, "n1", tools(flags=flags)) for flags in ("Quorate", "Quorate WaitForAll")]
    assert results == [False, True]


@pytest.mark.parametrize("text", ["$(touch ran)", "`touch ran`", 'x"; touch ran; "', "x'; touch ran; '"])
def test_values_from_the_file_are_never_run(tmp_path, monkeypatch, text):
    monkeypatch.chdir(tmp_path)
    new = edited(Site(nodes=FOUR, quorum=QUORUM_DEVICE), ("name: test", f"name: {text}"))
    parser = parser_with_fencing(tmp_path, "pacemaker", Site(nodes=FOUR), new)
    copy, restart = map(
        step_instructions, perform_all(parser, "apply corosync.conf", "restart corosync on n1")
    )

    functions = f"{tools()}; corosync-qdevice-net-certutil() {{ :; }}"
    for block in (*copy.commands, *restart.checks):
        succeeds([block], "n1", functions, tmp_path / "root")

    assert not (tmp_path / "ran").exists()


@pytest.mark.parametrize(
    ("fencing", "command"),
    [("proxmox", "pvecm qdevice setup 10.0.0.99"), ("pacemaker", "corosync-qdevice-net-certutil -Q")],
)
def test_new_quorum_device_gets_its_certificates(tmp_path, fencing, command):
    new = Site(nodes=FOUR, quorum=QUORUM_DEVICE, version=2)
    parser = parser_with_fencing(tmp_path, fencing, Site(nodes=FOUR), new)

    found = last_instructions(parser, "apply fir", "apply corosync.conf")

    assert [device for device, line in commands(found.commands) if command in line] == ["n1"]


def test_nodes_join_and_leave_with_pvecm(tmp_path):
    four = replace(PROXMOX, nodes=FOUR, version=2)
    joining = safe_order(parser_for(tmp_path / "join", PROXMOX, four))
    leaving = safe_order(parser_for(tmp_path / "leave", four, replace(PROXMOX, version=3)))

    join = step_instructions(joining[-1])
    leave = step_instructions(next(each for each in leaving if each.reloader))

    assert commands(join.commands, "pvecm") == [
        ("n4", "pvecm add 10.0.0.1 --use_ssh --nodeid 4 --link0 10.0.0.4")
    ]
    assert commands(leave.commands, "pvecm") == [("n1", "pvecm delnode n4")]
    assert commands(leave.commands, "systemctl") == [("n4", "systemctl mask corosync")]
    for found in (join, leave):
        assert all(block.is_tested for block in (*found.commands, *found.checks))


def test_firewall_stops_while_its_own_file_is_repaired(tmp_path):
    old = with_host_rules(PROXMOX, {"n1": BLOCK_COROSYNC})

    found = last_instructions(parser_for(tmp_path, old, with_host_rules(PROXMOX, {})), "apply n1 firewall")

    lines = commands(found.commands)
    assert (lines[0], lines[-1]) == (("n1", "pve-firewall stop"), ("n1", "pve-firewall start"))


def test_shared_file_is_undone_in_reverse_order_with_rising_versions(tmp_path):
    old = edited(PROXMOX, ("totem {", "# the user's comment\ntotem {"))
    new = edited(old, ("_version: 1", "_version: 2\ntoken: 5000"))
    parser = parser_for(tmp_path, old, new)
    transitions = with_undo_versions(perform_all(parser, "apply corosync.conf", "revert corosync.conf"))
    file = tmp_path / "root/etc/pve/corosync.conf"
    file.parent.mkdir(parents=True)
    file.write_text(old.files["corosync.conf"])
    steps = [step_instructions(transition) for transition in transitions]

    seen = []
    for block in (*(step.commands[0] for step in steps), *(step.undo[0] for step in reversed(steps))):
        assert succeeds([block], "n1", root=tmp_path / "root")
        config = read(file.read_text(), file)
        seen.append((config.version, config.token_ms))

    assert seen == [(2, 5000), (3, None), (4, 5000), (5, None)]
    assert file.read_text() == old.files["corosync.conf"].replace("_version: 1", "_version: 5")


@pytest.mark.parametrize(
    ("links", "old_ms", "new_ms", "reloads"),
    [(2, 10000, 3000, (1, 0)), (2, 3000, 10000, (0, 1)), (2, 3500, 3000, (0, 0)), (1, 10000, 3000, (0, 0))],
)
def test_much_shorter_token_timeout_is_reloaded_again(tmp_path, links, old_ms, new_ms, reloads):
    site = PROXMOX
    if links == 2:
        site = edited(site, *((f"10.0.0.{n}\n", f"10.0.0.{n}\nring1_addr: 10.0.1.{n}\n") for n in (1, 2, 3)))
    old = edited(site, ("_version: 1", f"_version: 1\ntoken: {old_ms}"))
    new = edited(site, ("_version: 1", f"_version: 2\ntoken: {new_ms}"))

    found = last_instructions(parser_for(tmp_path, old, new), "apply corosync.conf")

    # Proxmox VE performs the first reload.
    assert (
        tuple(len(commands(part, "corosync-cfgtool -R")) for part in (found.commands, found.undo)) == reloads
    )


def test_undo_of_a_restart_lends_corosync_its_removed_address(tmp_path):
    old = edited(replace(PROXMOX, bridge_lines={"n1": " address 10.0.0.91/24"}), ("0.0.1\n", "0.0.91\n"))
    parser = parser_for(tmp_path, old, replace(PROXMOX, version=2))

    found = last_instructions(parser, "apply corosync.conf", "apply n1", "restart corosync on n1")

    assert [line for _, line in commands(found.undo, ("ip ", "systemctl"))] == [
        "ip address add 10.0.0.91/32 dev lo",
        "systemctl restart corosync",
        "ip address del 10.0.0.91/32 dev lo",
    ]


def test_keepalived_gets_its_file_and_a_reload(tmp_path):
    path = "n1/etc/keepalived/keepalived.conf"
    text = (
        "vrrp_instance web {\n  interface vmbr0\n  virtual_router_id 7\n  priority 100\n"
        "  authentication {\n    auth_pass s3cr3t\n  }\n  virtual_ipaddress {\n    10.0.0.50\n  }\n}\n"
    )
    sites = [replace(PROXMOX, files={path: each}) for each in (text, text.replace("100", "90"))]
    file = tmp_path / "root/etc/keepalived/keepalived.conf"
    file.parent.mkdir(parents=True)
    file.write_text(text)
    (transition,) = safe_order(parser_for(tmp_path, *sites))

    found = step_instructions(transition)

    assert not succeeds(found.checks, "n1", tools(), tmp_path / "root")
    assert succeeds(found.commands[:1], "n1", root=tmp_path / "root")
    assert file.read_text() == text.replace("100", "90")
    assert commands(found.commands[1:]) == [("n1", "systemctl reload keepalived")]
    assert "s3cr3t" not in repr(found)


@pytest.mark.parametrize(("line", "has_obstacle"), [("osd_heartbeat_grace = 30", False), ("", True)])
def test_ceph_restarts_node_by_node_but_cannot_gain_a_monitor(tmp_path, line, has_obstacle):
    text = "[global]\npublic_network = 10.0.0.0/24\nmon_host = 10.0.0.1 10.0.0.2"
    changed = f"{text}\n{line}\n" if line else f"{text} 10.0.0.3\n"
    parser = parser_for(tmp_path, *(replace(PROXMOX, files={"ceph.conf": each}) for each in (text, changed)))

    found = last_instructions(parser, "apply ceph.conf")

    assert [file.path for file in found.commands[0].files] == ["/etc/pve/ceph.conf"]
    assert commands(found.commands, "systemctl") == [("n1 n2 n3", "systemctl restart ceph.target")]
    assert [block.is_tested for block in found.commands] == [True, False]
    assert bool(found.obstacles) is has_obstacle


def test_edits_keep_the_comments_and_the_host_names():
    config = read(COMMENTED, Path("corosync.conf"))

    linked = with_version(with_link(config, 1, ["10.1.0.1"]), 5)

    expected = COMMENTED.replace("_version: 4", "_version: 5")
    assert linked.text == expected.replace("nodeid: 1\n", "nodeid: 1\n    ring1_addr: 10.1.0.1\n")
    assert without_device(config).text == COMMENTED[: COMMENTED.index("  device")] + "}\n"


def test_setting_of_the_first_link_gets_its_section():
    text = text_with_settings(read(COMMENTED, Path("corosync.conf")), {"totem.interface.0.mcastport": "5500"})

    assert read(text, Path("corosync.conf")).port == 5500


def test_new_version_of_a_cluster_conf_keeps_its_declaration_and_secrets():
    text = (
        '<?xml version="1.0"?>\n<cluster name="c" config_version="4">\n'
        '<clusternodes><clusternode name="n1" nodeid="1"/></clusternodes>\n'
        '<fencedevices><fencedevice name="f" passwd="s3cr3t"/></fencedevices>\n</cluster>\n'
    )

    assert file_text(with_version(read(text, Path("cluster.conf")), 5)) == text.replace('"4"', '"5"')

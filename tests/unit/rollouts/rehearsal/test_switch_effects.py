"""The interruptions, preconditions and operational checks of switch commands in a predicted rehearsal."""

import json

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.rollouts.procedures.instructions.model import CommandKind
from _mcast_site.rollouts.procedures.instructions.path_checks import interrupted_cards
from _mcast_site.rollouts.rehearsal.runbook_text import split_checks
from multicast_harness import rehearse
from support.sites import switch_effect_sites as sites
from support.sites.switch_effect_sites import BOND, JUMBO, SINGLE, catalyst, nexus, routeros
from tests.unit.rollouts.rehearsal.switch_runbooks import lines_of, switch_steps

OLDER = "system mtu routing 1500"
WHOLE_SWITCH = ["apply ash"]


@pytest.fixture
def predict(tmp_path, monkeypatch):
    """Return a function that predicts the rollout between two configurations of the only switch."""
    monkeypatch.setattr(ChangeCheck, "networks", ())

    def run(old, new, host=SINGLE, new_host=None, step=(), **site):
        before = sites.write_site(tmp_path / "old", old, host, **site)
        after = sites.write_site(tmp_path / "new", new, new_host or host, **site)
        return rehearse(before, after, lab=False, step=step)

    return run


def timeline(runbook, action):
    """Return the time and the value of each action of one kind in the lab's scenario."""
    entries = runbook.trial.scenario.sections["timeline"]
    return [(entry["at"], entry[action]) for entry in entries if action in entry]


def length_parameters(result):
    (entry,) = [entry for entry in result.assumptions if entry.code is AssumptionCode.INTERRUPTION_LENGTH]
    return dict(entry.parameters)


def doubt_codes(result):
    return {doubt.code for doubt in result.open_doubts}


def test_new_spanning_tree_mode_cuts_off_ports_without_portfast(predict):
    result = predict(catalyst(port="", mode="pvst"), catalyst(port=""))

    assert not result.runbook.trial.is_safe
    assert len(timeline(result.runbook, "silence")) == len(timeline(result.runbook, "restore")) == 3
    (step,) = switch_steps(result.safe_runbook)
    assert not step.result.slot.transition.before.running


def test_new_spanning_tree_mode_does_not_interrupt_edge_ports(predict):
    result = predict(catalyst(mode="pvst"), catalyst())

    (step,) = result.runbook.steps
    assert step.result.slot.phases == ()
    assert len(result.open_doubts) == 1  # Only because no lab has run.


def test_offered_procedure_names_the_requested_restart_that_it_omits(predict):
    result = predict(catalyst(), catalyst("vlan 30"), step=["apply ash", "restart ash"])

    assert not result.runbook.trial.is_safe
    assert result.procedure.trial.procedure.title.endswith("ash")


def test_reload_interrupts_the_cards_of_the_switch(predict):
    result = predict(catalyst(OLDER), catalyst(f"{OLDER}\nsystem mtu jumbo 9000"), step=WHOLE_SWITCH)

    (step,) = result.runbook.steps
    assert {card.host for card in interrupted_cards(step.result.slot.transition)} == {"n1", "n2", "n3"}


def test_description_and_new_vlan_interrupt_nothing_and_raise_no_doubt(predict):
    result = predict(catalyst(), catalyst("vlan 30\n name storage").replace("n1 eno1", "n1 eno1 (rack 2)"))

    assert not any(step.result.slot.phases for step in result.runbook.steps)
    assert len(result.open_doubts) == 1  # Only because no lab has run.


def test_junos_mtu_restarts_one_port_in_each_step_and_is_confirmed_after_the_checks(predict):
    result = predict(sites.junos(), sites.junos("mtu 9216"))

    assert result.runbook.trial.is_safe
    assert [link for _, link in timeline(result.runbook, "link_down")] == ["n1.eno1", "n2.eno1", "n3.eno1"]
    assert length_parameters(result) == {"assumed_s": "2", "survived_s": "5"}
    instructions = result.runbook.steps[0].instructions
    assert lines_of(instructions.commands)[-1].startswith("commit confirmed")
    *_, host_check, confirmation = instructions.checks
    assert host_check.kind is CommandKind.SHELL
    assert confirmation.lines[-1] == lines_of(instructions.undo)[-1] == "commit and-quit"
    checks, commits = split_checks(result.runbook.steps[0])
    assert (checks[-1], commits) == (host_check, [confirmation])


def test_each_routeros_l2mtu_command_restarts_all_links(predict):
    runbook = predict(routeros(), routeros(port=" l2mtu=9092"), step=WHOLE_SWITCH).runbook

    (step,) = runbook.steps
    restarts = timeline(runbook, "link_down")
    assert [len(block.lines) for block in step.commands] == [1, 1, 1]
    assert (len(restarts), len({at for at, _ in restarts})) == (9, 3)


def test_routeros_snooping_stops_the_ports_without_a_loss_of_carrier(predict):
    runbook = predict(routeros("igmp-snooping=yes "), routeros()).runbook

    assert "link0" in runbook.steps[0].result.during
    assert len(timeline(runbook, "silence")) == 3
    assert timeline(runbook, "link_down") == []


@pytest.mark.slow
def test_nxos_lacp_rate_changes_on_one_disabled_member_at_a_time(predict):
    runbook = predict(nexus(), nexus(member=" lacp rate fast\n"), BOND).runbook

    step = runbook.steps[0]
    first_check, first, second_check, second = step.commands
    assert first_check.expected == second_check.expected == ("Eth1/1(P)", "Eth2/1(P)")
    for block in (first, second):
        assert lines_of([block])[2:5] == ["shutdown", "lacp rate fast", "no shutdown"]
    assert step.result.during == ()
    (first_at, first_link), (second_at, second_link) = timeline(runbook, "link_down")[:2]
    assert (first_link, second_link) == ("n1.eno1", "n1.eno2")
    assert first_at != second_at


def test_nxos_port_channels_are_shut_down_in_separate_steps_for_suspend_individual(predict):
    runbook = predict(nexus(), nexus(lag=" no lacp suspend-individual\n"), BOND).runbook

    assert len(runbook.steps) == 3
    for step in runbook.steps:
        assert lines_of(step.commands)[2:5] == ["shutdown", "no lacp suspend-individual", "no shutdown"]
        assert len(step.result.slot.phases[0].state.outage.cards) == 2


def test_described_spare_port_joins_the_lag_of_its_host(predict):
    old, new = (sites.catalyst_with_lags(has_second_members=has) for has in (False, True))

    result = predict(old, new, BOND.replace(" eno2", ""), BOND)

    assert not result.failure
    assert "channel-group 1 mode active" in lines_of(result.runbook.steps[0].commands)


def test_new_querier_is_checked_by_its_state_and_by_the_clusters_group(predict):
    querier = "ip igmp snooping vlan 20 querier address 10.0.0.250\nip igmp snooping vlan 20 querier"

    (step,) = predict(catalyst(), catalyst(querier), transport="udp").runbook.steps

    checks = {block.lines[0]: block for block in step.instructions.checks}
    state = checks["show ip igmp snooping querier vlan 20 detail"]
    assert state.expected == ("operational state : Querier",)
    assert any('"ip igmp snooping querier"' in note for note in state.notes)
    group = step.result.slot.transition.after.config.rings[0].group
    assert checks["show ip igmp snooping groups vlan 20"].expected == (group,)


@pytest.mark.parametrize(
    ("old", "new", "command"),
    [
        (sites.fastiron(" multicast passive\n"), sites.fastiron(" multicast active\n"), "multicast active"),
        (
            sites.fastpath(),
            sites.fastpath(
                "set igmp querier 20\nset igmp querier 20 address 10.0.0.9\n", "set igmp querier\n"
            ),
            "set igmp querier 20 address 10.0.0.9",
        ),
    ],
    ids=["brocade", "netgear"],
)
def test_platform_without_an_editor_gets_untested_querier_commands(predict, old, new, command):
    result = predict(old, new)

    (step,) = result.runbook.steps
    (block,) = step.commands
    assert command in lines_of([block])
    assert not block.is_tested
    assert not step.undo[0].is_tested
    assert AssumptionCode.MANUAL_COMMANDS not in doubt_codes(result)


def test_permit_that_is_replaced_by_hand_is_added_first_and_remains_a_doubt(predict):
    old, new = "10 permit ip 10.0.0.0 0.0.0.255", "20 permit ip 10.0.0.0 0.0.255.255"

    result = predict(sites.procurve(old), sites.procurve(new))

    first, second = lines_of(result.runbook.steps[0].commands, CommandKind.MANUAL)
    assert new in first
    assert old in second
    assert AssumptionCode.MANUAL_COMMANDS in doubt_codes(result)


@pytest.mark.parametrize(("mode", "is_refused"), [("client", True), ("transparent", False)])
def test_new_vlan_on_a_vtp_client_is_a_doubt(predict, mode, is_refused):
    result = predict(catalyst(f"vtp mode {mode}"), catalyst(f"vtp mode {mode}\nvlan 30"))

    assert (AssumptionCode.UNMET_PRECONDITION in doubt_codes(result)) is is_refused


def test_changed_setting_without_a_row_is_a_doubt(predict, monkeypatch):
    monkeypatch.setattr("_mcast_site.emit.data.shared_effects", tuple)

    result = predict(catalyst(), catalyst(port=" spanning-tree portfast\n carrier-delay msec 0\n"))

    assert AssumptionCode.UNKNOWN_EFFECT in doubt_codes(result)


@pytest.mark.parametrize(
    ("size", "health"), [(9198, Health.HEALTHY), (1500, Health.BROKEN), (None, Health.UNKNOWN)]
)
def test_mtu_of_an_older_catalyst_comes_from_its_output_and_never_excuses_a_restart(predict, size, health):
    files = {"ash.txt": sites.SYSTEM_MTU.format(size=size)} if size else {}

    result = predict(catalyst(OLDER), catalyst(f"{OLDER}\nsystem mtu jumbo 9000"), JUMBO, files=files)

    assert result.runbook.trial.results[0].needs["link0"].health is health
    (step,) = switch_steps(result.safe_runbook)
    assert lines_of(step.commands)[-1] == "reload"
    assert not step.result.slot.transition.before.running
    assert [name for _, name in timeline(result.safe_runbook, "power_off")] == ["ash"]
    assert not any("running-config" in line for line in lines_of(step.instructions.checks))


@pytest.mark.slow
@pytest.mark.parametrize(
    "files", [{"ash.txt": sites.SYSTEM_MTU.format(size=9198)}, {}], ids=["shown", "hidden"]
)
def test_jumbo_cluster_on_an_older_catalyst_gets_no_fix(tmp_path, capsys, files):
    folder = sites.write_site(tmp_path / "old", catalyst(OLDER), JUMBO, files=files)

    execute(["diagnose", str(folder), "--no-lab", "--json"])

    case = json.loads(capsys.readouterr().out)
    assert not case["fix"]
    assert any(entry.get("code") == "mtu" for entry in case["assumptions"]) is not bool(files)


def aruba(speeds, port):
    text = "!Version ArubaOS-CX FL.10.10.1000\nhostname ash\nvlan 1,20\n"
    for number, speed in enumerate(speeds, 1):
        text += f"interface 1/1/{number}\n no shutdown\n description n{number} eno1\n no routing\n"
        text += f" vlan access 20\n speed {speed}\n{port}"
    return text


@pytest.mark.parametrize(
    ("speeds", "port", "are_decisive"),
    [
        (["1000-full"] * 3, "", [True]),
        (["1000-full", "auto", "auto"], "", [False]),
        (["1000-full"] * 3, " spanning-tree port-type admin-edge\n", []),
    ],
    ids=["all nodes", "one node", "edge ports"],
)
def test_unconfirmed_spanning_tree_default_is_an_assumption(predict, speeds, port, are_decisive):
    result = predict(aruba(["auto"] * 3, port), aruba(speeds, port), step=WHOLE_SWITCH)

    listed = [entry for entry in result.assumptions if entry.code is AssumptionCode.SWITCH_PORT]
    assert [bool(entry.parameter("reversed_by")) for entry in listed] == are_decisive

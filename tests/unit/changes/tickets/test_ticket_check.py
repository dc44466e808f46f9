"""``mcast check-change`` with a change that is given as commands."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from _mcast.cli import execute
from _mcast.errors import ArgumentError, ExitCode
from _mcast_site.cli.configs.check_change import command
from _mcast_site.ingest.bundles import InputFileError
from multicast_harness import check_change
from support.sites.switch_effect_sites import catalyst, write_site

PORT = "interface GigabitEthernet1/0/{0}\n description ash{0}\n switchport access vlan 44\n"
IOS = "version 15.2\nhostname rack1\nvlan 44\nvlan 70\n" + PORT.format(1) + PORT.format(2) + "end\n"
UNIT = """\
    ge-0/0/{0} {{
        description ash{0};
        unit 0 {{
            family ethernet-switching {{
                interface-mode access;
                vlan {{
                    members ring;
                }}
            }}
        }}
    }}
"""
JUNOS = f"""\
system {{
    host-name rack1;
}}
interfaces {{
{UNIT.format(1)}{UNIT.format(2)}}}
vlans {{
    ring {{
        vlan-id 44;
    }}
}}
"""
ROUTEROS = """\
# 2026-01-05 10:00:00 by RouterOS 7.15
/interface bridge
add name=br0 vlan-filtering=yes
/interface ethernet
set [ find default-name=ether1 ] comment=ash1
set [ find default-name=ether2 ] comment=ash2
/interface bridge port
add bridge=br0 interface=ether1 pvid=44
add bridge=br0 interface=ether2 pvid=44
"""


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(name, text):
    Path(name).write_text(text, encoding="utf-8")
    return name


def check(running, ticket, **options):
    return check_change(write("rack1.cfg", running), write("ticket.txt", ticket), **options)


def places(findings):
    return [f"{finding.file}:{finding.line}" for finding in findings]


def test_harmless_commands_pass_with_a_note():
    report = check(IOS, "conf t\nvlan 90\n name lab\nend\nwr mem\n")
    assert report.exit_code is ExitCode.PASSED
    assert "The commands in ticket.txt were applied to the running configuration of rack1." in report.notes


@pytest.mark.parametrize(
    ("running", "ticket"),
    [
        (IOS, "conf t\nno vlan 44\n"),
        (JUNOS, "edit interfaces\nset ge-0/0/2 disable\ncommit\n"),
        (JUNOS, "configure\ndeactivate interfaces ge-0/0/2\n"),
        (ROUTEROS, "/interface ethernet\ndisable ether2\n"),
    ],
    ids=["ios", "junos", "junos-deactivate", "routeros"],
)
def test_failure_names_the_line_of_the_ticket(running, ticket):
    report = check(running, ticket)
    assert report.exit_code is ExitCode.FAILED
    assert places(check(running, ticket, steps=False).responsible) == ["ticket.txt:2"]
    assert "<version" not in json.dumps(report.as_data())


def test_loss_of_the_final_state_is_not_repeated_for_its_step():
    report = check(IOS, "conf t\nno vlan 44\n")
    assert report.harmful_step.line == 2
    assert "\n".join(report.lines(show_all=False)).count("responsible: ") == 1


def test_uncertain_commands_are_accepted_by_their_line_in_the_ticket():
    ticket = "conf t\nno vlan 41\nmystery on\n"
    assert places(check(IOS, ticket).unverified) == ["ticket.txt:2", "ticket.txt:3"]
    assert check(IOS, ticket, accept=["ticket.txt:2-3"]).exit_code is ExitCode.PASSED


def test_steps_name_the_first_harmful_command():
    ticket = "int gi1/0/2\nshut\ndesc ash2 eno1\nno shut\n"
    assert check(IOS, ticket, steps=False).exit_code is ExitCode.PASSED
    assert check(IOS, ticket, accept_loss=["Gi1/0/2"]).exit_code is ExitCode.PASSED
    report = check(IOS, ticket)
    assert report.exit_code is ExitCode.FAILED
    assert report.verdict == "FAILED: an intermediate step is harmful: ticket.txt:2: shut"
    assert report.as_data()["steps"]["first_harmful"]["line"] == 2


def test_assumption_of_an_intermediate_step_is_listed_and_withholds_a_strict_pass():
    ticket = "int gi1/0/2\nspanning-tree cost 100\nno spanning-tree cost\n"
    assert not check(IOS, ticket, steps=False).result.assumptions
    assert check(IOS, ticket, steps=False, strict=True).exit_code is ExitCode.PASSED

    report = check(IOS, ticket, steps=True)

    assert (report.exit_code, places(report.result.assumptions)) == (ExitCode.PASSED, ["ticket.txt:2"])
    assert check(IOS, ticket, steps=True, strict=True).exit_code is ExitCode.UNVERIFIED


@pytest.mark.slow
def test_doubt_of_an_intermediate_step_withholds_the_pass_until_its_code_is_accepted():
    site = write_site(Path("old"), catalyst(port=""))
    ticket = write("ticket.txt", "spanning-tree vlan 20 priority 4096\nno spanning-tree vlan 20 priority\n")

    report = check_change(site, commands=ticket, steps=True, lab=False)
    accepted = check_change(site, commands=ticket, steps=True, accept=["tree-reconvergence"], lab=False)

    assert [step.accept for step in report.next_steps] == [("tree-reconvergence",)]
    assert (accepted.exit_code, accepted.unmatched) == (ExitCode.PASSED, ())


def test_junos_steps_are_commits():
    ticket = "set interfaces ge-0/0/2 disable\n{}delete interfaces ge-0/0/2 disable\ncommit\n"
    assert check(JUNOS, ticket.format("commit check\n"), steps=True).exit_code is ExitCode.PASSED
    assert check(JUNOS, ticket.format("commit\n"), steps=True).harmful_step.line == 2


def test_rollback_lists_the_settings_that_it_does_not_restore():
    ticket = "conf t\nvlan 90\nvlan 91\n"
    assert check(IOS, ticket, rollback=write("undo.txt", "no vlan 90-91\n")).exit_code is ExitCode.PASSED
    report = check(IOS, ticket, rollback=write("undo.txt", "no vlan 90\nno vlan 70\n"))
    assert report.verdict == "FAILED: the rollback does not restore the original configuration"
    assert [line for line in report.lines(show_all=False) if "not restored" in line] == [
        "  not restored: undo.txt:2: removed: vlan 70",
        "  not restored: ticket.txt:3: added: vlan 91",
    ]


def test_rollback_that_reorders_an_access_list_fails():
    running = IOS + "ip access-list standard admins\n deny 10.0.0.9\n permit any\n"
    ticket = "conf t\nip access-list standard admins\nno deny 10.0.0.9\n! rollback\ndeny 10.0.0.9\n"
    assert [(line.line, line.change) for line in check(running, ticket).not_restored] == [(5, "moved")]


def test_commands_option_selects_a_device_in_a_folder():
    Path("running").mkdir()
    write("running/a.cfg", IOS)
    write("running/b.cfg", IOS.replace("rack1", "rack2").replace("ash", "elm"))
    arguments = ["running", "--commands", f"rack2={write('running/ticket.txt', 'vlan 90')}", "--json"]
    done = CliRunner().invoke(command, arguments, standalone_mode=False)
    assert done.return_value is ExitCode.PASSED
    assert json.loads(done.stdout)["notes"][0].endswith("running configuration of rack2.")


def test_fragment_of_a_saved_configuration_is_rejected():
    with pytest.raises(InputFileError, match="fragment or a truncated copy"):
        check(IOS, PORT.format(2))


def test_truncated_configuration_fails_with_a_note():
    report = check(IOS, IOS.partition("interface GigabitEthernet1/0/2")[0])
    assert report.exit_code is not ExitCode.PASSED
    assert any("may be a fragment or truncated" in note for note in report.notes)


def test_other_platform_is_rejected():
    running = "; J9728A Configuration Editor; Created on release #WB.16.10\nvlan 44\n tagged 1\n exit\n"
    with pytest.raises(InputFileError, match="commands cannot be applied to"):
        check(running, "conf t\nvlan 9\n")


def test_rollback_needs_commands():
    with pytest.raises(ArgumentError, match="complete configuration"):
        check(IOS, IOS, rollback=write("undo.txt", "no vlan 70\n"))


@pytest.mark.parametrize(
    ("options", "code"),
    [
        ((), ExitCode.FAILED),
        (("--each-step",), ExitCode.FAILED),
        (("--steps",), ExitCode.FAILED),
        (("--final-state-only",), ExitCode.PASSED),
    ],
)
def test_command_fails_a_ticket_that_recreates_a_vlan_in_use(options, code):
    files = write("rack1.cfg", IOS), write("ticket.txt", "conf t\nno vlan 44\nvlan 44\n name ring\nend\n")
    assert execute(["check-change", *files, *options]) is code

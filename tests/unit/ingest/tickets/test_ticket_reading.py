"""Splitting tickets by device, and telling commands from configurations."""

import pytest

from _mcast_site.ingest.bundles import InputFileError
from _mcast_site.ingest.tickets.content import Content, classify_content
from _mcast_site.ingest.tickets.reading import read_ticket

PORTS = [
    f"interface GigabitEthernet1/0/{number}\n description node{number}\n switchport access vlan 44\n"
    for number in range(1, 9)
]
RUNNING = "version 15.2\nhostname sw1\nvlan 44\n" + "".join(PORTS) + "end\n"


DEVICES = {"sw1": "cisco-ios", "sw2": "cisco-ios"}


def commands(text, device=""):
    ticket = read_ticket(text, "ticket.txt", DEVICES, device)
    return [entered(ticket.commands), entered(ticket.rollback)]


def entered(section):
    return [(item.device, item.text.strip()) for item in section if not item.may_be_output]


@pytest.mark.parametrize(
    "heading",
    ["! {}", "=== {} ===", "On {}:", "## {} (rack 2)", "ssh admin@{}", "{}#", "! {}: add the VLANs"],
)
def test_headings_assign_commands_to_devices(heading):
    text = f"{heading.format('sw1')}\nvlan 8\n! uplink to sw2\nvlan 9\n{heading.format('SW2')}\nvlan 10\n"
    assert commands(text) == [[("sw1", "vlan 8"), ("sw1", "vlan 9"), ("sw2", "vlan 10")], []]


def test_output_of_show_commands_is_not_applied():
    text = "sw1#show run int gi1/0/1\ninterface gi1/0/1\n shutdown\nsw2(config)#vlan 9\n"
    assert commands(text) == [[("sw1", "show run int gi1/0/1"), ("sw2", "vlan 9")], []]


def test_commands_without_a_prompt_end_the_output():
    assert commands("sw1#show vlan\n44 ring active\nvlan 9\n")[0] == [("sw1", "show vlan"), ("sw1", "vlan 9")]


@pytest.mark.parametrize(
    "before",
    ["sw1(config-if)#description print server", "sw1#show run int gi1/0/1\ninterface gi1/0/1\nend"],
)
def test_command_is_not_mistaken_for_output(before):
    assert commands(f"{before}\nshutdown\n")[0][-1] == ("sw1", "shutdown")


@pytest.mark.parametrize("heading", ["! sw1, sw2", "On sw1 and sw2:", "On both switches:"])
def test_heading_may_name_several_devices(heading):
    assert commands(f"{heading}\nvlan 8\n")[0] == [("sw1", "vlan 8"), ("sw2", "vlan 8")]


@pytest.mark.parametrize(
    "form",
    [
        "1. {}",
        "12) {}",
        "a) {}",
        "- {}",
        "* `{}`",
        "- [ ] {}",
        "\u2022\t{}",
        "Step 3: {}",
        "4 {}",
        "> {}",
        "**{}**",
        "[2026-03-01 10:00:00.120] sw1(config)#{}",
        "10:00:00 sw1(config)# {}",
        "(config)# {}",
        "# {}",
        "sw1: {}",
        "Mar  1 10:00:00: sw1(config-if)#{}",
        "2026-03-01T10:00:00Z {}",
    ],
)
def test_prefix_is_not_part_of_the_command(form):
    assert commands(form.format("no vlan 44"), "sw1")[0] == [("sw1", "no vlan 44")]


@pytest.mark.parametrize(
    "remark",
    [
        "! keep the console open in case we need to roll back",
        "! CHG-1042 - revert the trunk change from Monday",
        "! Rollback of CHG-1042",
        "! no rollback",
        "! Rollback: not needed",
        "Revert the trunk:",
        "! Undo tagging",
    ],
)
def test_mention_of_a_rollback_does_not_start_one(remark):
    assert commands(f"vlan 8\n{remark}\nvlan 9\n", "sw1") == [[("sw1", "vlan 8"), ("sw1", "vlan 9")], []]


def test_change_heading_ends_the_rollback():
    text = "Backout plan:\nno vlan 8\n## Implementation\nvlan 8\n"
    assert commands(text, "sw1") == [[("sw1", "vlan 8")], [("sw1", "no vlan 8")]]


@pytest.mark.parametrize("heading", ["! Rollback", "Rollback plan:", "Backout", "# to undo this, enter:"])
def test_rollback_section_is_not_part_of_the_change(heading):
    text = f"! sw1\nvlan 8\n{heading}\nno vlan 8\n! sw2\nvlan 9\n"
    assert commands(text) == [[("sw1", "vlan 8"), ("sw2", "vlan 9")], [("sw1", "no vlan 8")]]


@pytest.mark.parametrize(
    "text",
    [
        "vlan 8\n",
        "! sw1\nvlan 8\n! sw3\nvlan 9\n",
        "core(config)#vlan 8\n",
        "! sw1\nvlan 8\n! core-a\nvlan 9\n",
        "! sw1\nvlan 8\n! cedar\nconf t\n",
        "! sw1\nvlan 8\n! now change sw2\nconf t\n",
    ],
)
def test_command_for_an_unknown_device_is_rejected(text):
    with pytest.raises(InputFileError, match=r"ticket\.txt:\d"):
        commands(text)


@pytest.mark.parametrize(
    ("text", "content"),
    [
        ("conf t\nhostname sw9\nend\n", Content.COMMANDS),
        ("interface GigabitEthernet1/0/2\n shutdown\n", Content.COMMANDS),
        ("no vlan 44\n", Content.COMMANDS),
        ("1. conf t\n2. no vlan 44\n", Content.COMMANDS),
        ("# conf t\n# no ip igmp snooping\n", Content.COMMANDS),
        ("sw1#wr\nBuilding configuration...\n[OK]\nsw1(config)#vlan 9\n", Content.COMMANDS),
        (RUNNING + "conf t\nno vlan 44\nend\n", Content.COMPLETE),
        ("".join(PORTS) + "conf t\nno vlan 44\n", Content.COMPLETE),
        ("conf t\nhostname sw1\nvlan 9\n", Content.COMPLETE),
        (RUNNING[:90], Content.COMPLETE),
        (RUNNING.replace("version 15.2\nhostname sw1\n", ""), Content.COMPLETE),
        ("The quick brown fox\n", Content.COMPLETE),
        ("".join(PORTS[-2:]) + "end\n", Content.EXCERPT),
        ("".join(PORTS[-2:]).replace("node8", "spare"), Content.EXCERPT),
    ],
)
def test_new_file_is_classified(text, content):
    assert classify_content(text, [RUNNING]) is content

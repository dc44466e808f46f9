"""A Junos command has the same effect in a ticket and in a session that is pasted into a file."""

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineCoverage, LineStatus
from _mcast_site.ingest.configs.syntax.junos_paths import tree
from _mcast_site.ingest.outputs.base.text import numbered_lines
from _mcast_site.ingest.tickets.editor import Command
from _mcast_site.ingest.tickets.junos import JunosEditor

MEMBERS = "interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members"
SAVED = f"set {MEMBERS} [ ring lab guest ]\nset vlans ring vlan-id 20\n"
DISABLED = "set interfaces ge-0/0/1 disable"


def editor_of(text):
    return JunosEditor(list(numbered_lines(text)), ["ge-0/0/1"])


def statements(editor):
    return {text for text, _ in editor.settings()}


@pytest.mark.parametrize(
    ("commands", "differences"),
    [
        (["edit vlans ring", f"top {DISABLED}"], {DISABLED}),
        (["edit vlans ring", f"top {DISABLED}", "set mtu 900"], {DISABLED, "set vlans ring mtu 900"}),
        (["edit vlans ring", "top edit interfaces ge-0/0/1", "set disable"], {DISABLED}),
        (["edit interfaces ge-0/0/1 unit 0", "up", "set disable"], {DISABLED}),
        (["edit interfaces ge-0/0/1 unit 0", "up 2", "set ge-0/0/1 disable"], {DISABLED}),
        (["edit interfaces ge-0/0/1", "edit unit 0", "exit", "set disable"], {DISABLED}),
        (["set int ge-0/0/1 dis"], {DISABLED}),
        ([f"delete {MEMBERS} [ ring lab ]"], {f"set {MEMBERS} ring", f"set {MEMBERS} lab"}),
    ],
)
@pytest.mark.parametrize("prompt", ["admin@rack1# ", ""])
def test_file_and_ticket_agree(prompt, commands, differences):
    ticket = editor_of(SAVED)
    for number, text in enumerate(commands, 1):
        ticket.apply(Command(file="ticket", line=number, text=text, device="rack1"))
    pasted = editor_of(SAVED + "".join(f"{prompt}{text}\n" for text in commands))

    assert statements(pasted) == statements(ticket) == statements(editor_of(SAVED)) ^ differences


@pytest.mark.parametrize(
    "line",
    ["-   vlan-id 20;", "admin@rack1# up 1 delete ring", "admin@rack1# top rollback 1"],
)
def test_line_that_a_file_cannot_apply_is_not_understood(line):
    coverage = LineCoverage(source="", lines=list(numbered_lines(f"{SAVED}[edit vlans ring]\n{line}")))
    tree(coverage)
    assert coverage.fate(coverage.lines[-1]) is LineStatus.NOT_UNDERSTOOD

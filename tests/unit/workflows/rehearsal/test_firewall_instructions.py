"""The commands that a runbook prints for firewalls."""

import shutil
from pathlib import Path

from multicast_harness._internal.workflows.rehearsal.instructions.steps import step_instructions
from multicast_harness._internal.workflows.rollout.needs.versions import resolve_versions
from multicast_harness._internal.workflows.rollout.ordering.steps import perform
from multicast_harness._internal.workflows.rollout.ordering.syntax import StepParser
from multicast_harness._internal.workflows.rollout.snapshot_files import read_snapshots

EXAMPLE = Path(__file__).parents[4] / "examples/rollout/running"
RULES = "*filter\n:INPUT DROP [0:0]\n-A INPUT -p udp -j ACCEPT\nCOMMIT\n"


def executable(lines):
    return [line for line in lines if not line.startswith(("#", "(", ")"))]


def firewall_commands(tmp_path, files):
    """Return the commands that give hv1 some rule files, and the commands that undo this."""
    shutil.copytree(EXAMPLE, tmp_path / "new")
    for name, text in files.items():
        path = tmp_path / "new/hv1/etc/iptables" / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, encoding="utf-8")
    parser = StepParser(*resolve_versions(read_snapshots(EXAMPLE, tmp_path / "new", lambda _: None)).states)
    transition = perform(parser.old, *parser.parse(["apply", "hv1", "firewall"], parser.old))
    found = step_instructions(transition)
    return executable(found.commands[0].lines), executable(found.undo[0].lines)


def test_each_address_family_is_loaded_and_removed_with_its_own_tool(tmp_path):
    forward, back = firewall_commands(tmp_path, {"rules.v4": RULES, "rules.v6": RULES})

    assert forward == [
        "iptables-restore < /etc/iptables/rules.v4",
        "ip6tables-restore < /etc/iptables/rules.v6",
    ]
    assert back.index("ip6tables -t filter -P INPUT ACCEPT") < back.index("ip6tables -t filter -F")
    assert "nft flush ruleset" not in back


def test_host_without_firewall_files_gets_no_firewall_commands(tmp_path):
    assert firewall_commands(tmp_path, {}) == ([], [])

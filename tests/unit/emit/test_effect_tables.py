"""The tables of effects cover the settings that the command writer can change."""

import re
from itertools import product
from pathlib import Path

import pytest

from _mcast_site.changes.change_check.line_diff import changed_settings
from _mcast_site.changes.change_check.switches.change import is_setting
from _mcast_site.emit import data
from _mcast_site.emit.differences import cisco_blocks, routeros_items
from _mcast_site.emit.differences.writer import write_change
from _mcast_site.emit.effects import EffectTable
from _mcast_site.emit.model import ChangeKind
from _mcast_site.ingest.configs.base.classify import rule_for
from _mcast_site.ingest.configs.base.line_coverage import Clause
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.tickets import cisco_syntax
from tests.unit.emit.switch_pairs import NOTATIONS, pair

GOLDEN = Path(__file__).parents[2] / "golden" / "configurations"
CISCO = ("cisco-ios", "cisco-nxos", "arista-eos")


def table_for(platform):
    return EffectTable.of(read("", "empty", platform))


def alternatives(parsed):
    """Return one text for each branch of a parsed regular expression. Wildcards become the digit 1."""
    choices = []
    for operation, argument in parsed:
        match str(operation):
            case "LITERAL":
                choices.append([chr(argument)])
            case "BRANCH":
                choices.append([text for branch in argument[1] for text in alternatives(branch)])
            case "SUBPATTERN":
                choices.append(alternatives(argument[-1]))
            case "MAX_REPEAT":
                choices.append(alternatives(argument[2]) if argument[0] else [""])
            case "ANY" | "IN":
                choices.append(["1"])
    return ["".join(parts) for parts in product(*choices)]


def settings_without_rows(old, new):
    table = EffectTable.of(old)
    settings = [change.setting for change in changed_settings(old, new) if is_setting(change)]
    return [setting for setting in settings if not table.rows(setting.clause, setting.subjects)]


@pytest.mark.parametrize("platform", CISCO)
def test_each_setting_that_the_cisco_writer_knows_has_a_row(platform):
    patterns = [cisco_blocks._RESET_WITHOUT_VALUE, cisco_syntax.LAG_SETTING]
    patterns += [cisco_syntax.MODE_COMMANDS[mode] for mode in ("interface", "vlan", "vlan configuration")]
    texts = {text for pattern in patterns for text in alternatives(re._parser.parse(pattern.pattern))}
    texts = {f"ip igmp{text}" if text.startswith(" snooping") else text for text in texts}
    table = table_for(platform)

    assert len(texts) > 100
    assert sorted(text for text in texts if not table.rows(Clause((), text))) == []


def test_each_property_that_the_routeros_writer_knows_has_a_row():
    table = table_for("routeros")
    clauses = []
    for menu, properties in routeros_items._MENU_DEFAULTS.items():
        clauses += [Clause((f"/{menu}", "item"), text) for text in properties.split()]

    assert [clause for clause in clauses if not table.rows(clause)] == []


@pytest.mark.parametrize("notation", NOTATIONS)
def test_each_setting_of_a_random_change_has_a_row(notation):
    for seed in range(6):
        assert settings_without_rows(*pair(notation, seed)) == []


@pytest.mark.slow
def test_each_recognised_setting_of_the_sample_configurations_has_a_row():
    missing = []
    switches = [read(path.read_text(encoding="utf-8"), path.parent.name) for path in GOLDEN.glob("*/in.*")]
    switches = [switch for switch in switches if switch is not None and switch.platform.profile]
    for switch in switches:
        settings = settings_without_rows(switch, read("", "empty", switch.platform.name))
        missing += [setting.clause for setting in settings if setting.is_stored or rule_for(setting.clause)]

    assert len(switches) > 20
    assert missing == []


def test_each_check_belongs_to_a_row():
    shared = {name for row in data.shared_effects() for name in row.checks}
    for platform in map(data.platform, data.switches()):
        own = {name for row in platform.effects for name in row.checks}
        assert own <= platform.checks.keys() <= own | shared, platform.name


def test_rows_from_general_knowledge_are_not_marked_as_verified():
    rows = list(data.shared_effects())
    for platform in map(data.platform, data.switches()):
        rows += [*platform.effects, *platform.checks.values()]

    assert [row for row in rows if row.source == "remembered" and row.verified] == []


@pytest.mark.parametrize("name", ["cisco-ios", "juniper-els", "mikrotik"])
def test_template_of_a_fix_states_the_interruption_of_its_row(name):
    platform = data.platform(name)
    (row,) = [row for row in platform.effects if ChangeKind.MTU in row.changes]

    assert row.interruption
    assert row.interruption in platform.ways(ChangeKind.MTU)[0].watch


@pytest.mark.parametrize(
    ("platform", "old", "new"),
    [
        ("cisco-ios", "no ip igmp snooping vlan 20", "ip igmp snooping vlan 20 querier"),
        ("arista-eos", "no ip igmp snooping vlan 20", "ip igmp snooping vlan 20 querier"),
        (
            "cisco-nxos",
            "vlan configuration 20\n no ip igmp snooping",
            "vlan configuration 20\n ip igmp snooping querier 10.0.0.9",
        ),
    ],
)
def test_querier_starts_before_snooping_and_stops_after_it(platform, old, new):
    change = write_change(
        *(read(f"vlan 20\n name ring\n!\n{text}\n", "ash", platform) for text in (old, new))
    )

    commands, undo = (
        ["querier" in line for line in script.lines if "snooping" in line]
        for script in (change.commands, change.undo)
    )
    assert (commands, undo) == ([True, False], [False, True])

"""Errors in a scenario that ``mcast audit`` or ``mcast fix`` imports into a temporary file."""

from pathlib import Path

import pytest

from _mcast.errors import Problem, ScenarioError
from _mcast_site.cli.configs.fix_inputs import scenario_argument

SWITCH = """\
hostname sw1
ip igmp snooping
interface GigabitEthernet1/0/1
 switchport mode access
interface GigabitEthernet1/0/2
 switchport mode access
"""


def test_error_does_not_cite_the_deleted_temporary_file(tmp_path):
    (tmp_path / "sw1.cfg").write_text(SWITCH, encoding="utf-8")
    with (
        pytest.raises(ScenarioError) as raised,
        scenario_argument((str(tmp_path / "sw1.cfg"),)) as file,
    ):
        raise ScenarioError((Problem(file=Path(file), line=3, column=8, message="unsupported rule"),))
    assert str(raised.value) == "imported scenario:3:8: unsupported rule"

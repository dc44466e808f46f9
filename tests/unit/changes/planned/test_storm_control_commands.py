"""The commands of a fix remove a storm control limit of 0."""

from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import SettingKey, SiteChange, SwitchCommands

PORT = "GigabitEthernet1/0/4"
SWITCH = f"""\
version 15.2
hostname sw1
vlan 20
vlan 30
interface {PORT}
 switchport access vlan 20
 switchport mode access
 storm-control multicast level 0.00
end
"""


def test_limit_of_zero_does_not_count_as_already_removed(tmp_path):
    (tmp_path / "sw1.cfg").write_text(SWITCH)
    intended = ((SettingKey("storm_control", 20, PORT), None),)
    edit = SwitchCommands(device="sw1", commands=(), undo=(), intended=intended)
    change = apply_change(SiteChange(edits=(edit,)), load_site([str(tmp_path)]))
    assert " no storm-control multicast level" in change.switch_commands("sw1").commands

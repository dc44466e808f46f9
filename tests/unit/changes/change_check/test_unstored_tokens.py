"""A change to a token that the device model does not store must not pass."""

import pytest

import multicast_harness

SWITCH = """hostname sw1
vlan 10
interface Port-channel1
 switchport mode trunk
interface GigabitEthernet1/0/1
 description db1
 switchport access vlan 10
 cdp enable
interface GigabitEthernet1/0/2
 description db2
 switchport mode trunk
 channel-group 1 mode active
interface Vlan10
 ip address 10.0.10.1 255.255.255.0
"""


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (" cdp enable\n", " cdp enable\n  shutdown\n"),
        (" switchport mode trunk\n channel", " switchport mode access\n channel"),
        ("mode active", "mode actve"),
        ("255.255.255.0", "255.255.255.0 tag 7"),
    ],
)
def test_change_to_unstored_token_is_unverified(tmp_path, old, new):
    for side, text in (("old", SWITCH), ("new", SWITCH.replace(old, new))):
        (tmp_path / side).mkdir()
        (tmp_path / side / "sw1.cfg").write_text(text)
    assert multicast_harness.check_change(tmp_path / "old", tmp_path / "new").status == "unverified"

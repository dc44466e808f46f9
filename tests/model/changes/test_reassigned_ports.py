"""A port that is reassigned to a node no longer needs the settings of its previous device."""

import pytest

from multicast_harness import check_change
from support.sites.switch_effect_sites import catalyst, write_site

PORT = (
    "interface GigabitEthernet1/0/9\n description {}\n switchport mode access\n switchport access vlan {}\n"
)
PRINTER = f"vlan 30\n{PORT.format('printer', 30)} spanning-tree portfast\n speed 100\n"


def check(folder, description, more="", name="ash"):
    planned = f"vlan 30\n{PORT.format(description, 20)} spanning-tree portfast\n{more}"
    old = write_site(folder / "old", catalyst(PRINTER).replace("hostname ash", f"hostname {name}"))
    new = write_site(folder / "new", catalyst(planned).replace("hostname ash", f"hostname {name}"))
    return check_change(old, new, accept_loss=[f"{name}:Gi1/0/9"], lab=False)


@pytest.mark.parametrize(
    ("description", "more", "status"),
    [
        ("new server", "", "passed"),
        ("printer", "", "unverified"),
        ("new server", " speed 10\n", "unverified"),
    ],
)
def test_speed_may_change_only_if_a_new_device_gets_the_settings_of_the_nodes(
    description, more, status, tmp_path
):
    assert check(tmp_path, description, more).status == status


@pytest.mark.parametrize("name", ["rack_1", "3850-core"])
def test_accepted_loss_may_spell_the_switch_as_its_hostname_does(name, tmp_path):
    assert check(tmp_path, "new server", name=name).status == "passed"

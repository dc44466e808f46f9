"""A line that is probably a mistake gets the correction that belongs to the code of its note."""

import pytest

from _mcast_site.ingest.configs.base.notes import CORRECTIONS, NoteCode

NETPLAN = "network:\n  version: 2\n  ethernets:\n    eno1:\n      addresses: [10.0.0.11/24]\n"
INTERFACES = "auto eno1\niface eno1 inet static\n  address 10.0.0.11/24\n"
TRUNK = "set interfaces ge-0/0/1 unit 0 family ethernet-switching"
JUNOS = (
    f"set version 18.4R2\nset vlans red vlan-id 10\n{TRUNK} interface-mode trunk\n{TRUNK} vlan members red\n"
)


@pytest.mark.parametrize(
    ("name", "old", "line", "code"),
    [
        ("01.yaml", NETPLAN, "      nameserver: {}", NoteCode.MISSPELT_KEY),
        ("interfaces", INTERFACES, "  up ip route add 10.0.0.0/25 via 10.0.0.1", NoteCode.DIVERTING_ROUTE),
        ("core.conf", JUNOS, f"{TRUNK} vlan members bleu", NoteCode.UNDEFINED),
    ],
    ids=["netplan", "ifupdown", "junos"],
)
def test_probable_mistake_has_a_correction(check_switches, name, old, line, code):
    report = check_switches({name: old}, {name: f"{old}{line}\n"})

    assert [doubt.remedy for doubt in report.unverified] == [CORRECTIONS[code]]

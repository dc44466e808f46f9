"""The lines that ``mcast emit`` has for bridges of hosts are understood where they are kept."""

import pytest

from _mcast_site.emit import data
from _mcast_site.emit.model import ChangeKind
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read

VALUES = {
    "bridge": "vmbr0",
    "port": "eno1",
    "vlan": "44",
    "vlans": "44",
    "version": "3",
    "hundredths": "6000",
    "group": "239.192.3.20",
    "mtu": "9000",
}
COMMANDS = ("linux-bridge", "linux-bridge-vlans", "openvswitch")


def lines():
    for name in (*COMMANDS, "cumulus"):
        platform = data.platform(name)
        for kind in platform.changes:
            for way in platform.ways(kind):
                if way.lines.startswith("# in "):  # These lines do not belong in the bridge's stanza.
                    continue
                before = "post-up " if name in COMMANDS else ""
                yield from (before + line for line in way.lines.splitlines())
                yield from way.keep.splitlines()


@pytest.mark.parametrize("line", dict.fromkeys(lines()))
def test_emitted_line_is_parsed_as_used(line):
    for name, value in VALUES.items():
        line = line.replace(f"{{{name}}}", value)
    found = read(f"iface vmbr0 inet manual\n bridge-ports eno1\n {line}\n", platform="linux-ifupdown2")
    assert [fate for _, fate, _ in found.coverage] == [LineStatus.USED] * 3, line


def test_cumulus_querier_address_is_read_from_the_vlan_stanza():
    (way,) = data.platform("cumulus").ways(ChangeKind.QUERIER_ADDRESS)
    line = way.lines.splitlines()[-1].format(address="10.0.44.2")
    text = f"iface br0\n bridge-ports swp1\n bridge-vlan-aware yes\nvlan br0.44\n {line}\n"
    assert {fate for _, fate, _ in read(text, platform="linux-ifupdown2").coverage} == {LineStatus.USED}

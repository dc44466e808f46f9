"""A collected card without a carrier recovers in a rehearsal only if the rollout enables its switch port."""

import json
import shutil
from pathlib import Path

import pytest

from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import rehearse

pytestmark = pytest.mark.slow

LAYOUT = Path(__file__).parents[4] / "support/layouts/collected"


def switch(shut_port):
    lines = ["hostname sw1", "vlan 44"]
    for number in (1, 2, 3, 4):
        lines += [
            f"interface GigabitEthernet1/0/{number}",
            " switchport mode access",
            " switchport access vlan 44",
        ]
        lines.append(" spanning-tree portfast")
        if number < 4:
            lines.append(f" description pve{number} eno1")
        if number == shut_port:
            lines.append(" shutdown")
    return "\n".join((*lines, "end\n"))


def remove_carrier(archive):
    for name in ("ip-link.json", "ip-address.json"):
        path = archive / "commands" / name
        interfaces = json.loads(path.read_text())
        (card,) = (interface for interface in interfaces if interface["ifname"] == "eno1")
        card["flags"] = ["NO-CARRIER", "BROADCAST", "MULTICAST", "UP"]
        card["operstate"] = "DOWN"
        path.write_text(json.dumps(interfaces))


@pytest.mark.parametrize(("shut_port", "is_repaired"), [(2, True), (4, False)])
def test_carrier_returns_only_with_the_port_of_the_card(tmp_path, monkeypatch, shut_port, is_repaired):
    monkeypatch.setattr(ChangeCheck, "networks", ())
    for name, port in (("old", shut_port), ("new", None)):
        shutil.copytree(LAYOUT, tmp_path / name)
        remove_carrier(tmp_path / name / "mcast-pve2")
        (tmp_path / name / "sw1.cfg").write_text(switch(port))

    result = rehearse(tmp_path / "old", tmp_path / "new", lab=False)

    assert result.runbook.trial.is_safe is is_repaired

"""Importing excerpts of switch configurations."""

from _mcast.cli import execute
from _mcast.errors import ExitCode

SHUT_PORT = """\
sw1#show running-config interface gi1/0/12
Building configuration...

Current configuration : 148 bytes
!
interface GigabitEthernet1/0/12
 description n2 corosync
 switchport access vlan 120
 switchport mode access
 shutdown
end
"""
NODES = "".join(
    f"  node {{\n    name: n{n}\n    nodeid: {n}\n    ring0_addr: 10.0.0.{n}\n  }}\n" for n in (1, 2, 3)
)
CLUSTER = f"totem {{\n  version: 2\n  cluster_name: a\n  transport: knet\n}}\nnodelist {{\n{NODES}}}\n"


def test_excerpt_with_only_a_shut_node_port_predicts_the_outage(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "paste.txt").write_text(SHUT_PORT, encoding="utf-8")
    (tmp_path / "corosync.conf").write_text(CLUSTER, encoding="utf-8")
    assert execute(["import", "paste.txt", "corosync.conf", "-o", "a.scenario.yaml"]) is ExitCode.PASSED
    capsys.readouterr()
    assert execute(["predict", "a.scenario.yaml"]) is ExitCode.FAILED
    assert "GigabitEthernet1/0/12" in capsys.readouterr().out

"""Drafts of texts that are given as files."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from _mcast.scenario.source import parse, to_data
from _mcast_site.cli.configs.importing import command

CLUSTER = """\
totem {
  version: 2
  transport: udp
  cluster_name: c
}
nodelist {
  node {
    ring0_addr: 10.44.0.11
    name: n1
  }
  node {
    ring0_addr: 10.44.0.12
    name: n2
  }
}
"""


def switch(name, *ports):
    """A switch's configuration: ports with the cluster's VLAN, or with settings of their own."""
    lines = [f"hostname {name}", "vlan 44", " name cluster"]
    for port in ports:
        number, _, setting = port.partition(": ")
        lines += [f"interface GigabitEthernet1/0/{number}", f" {setting or 'switchport mode trunk'}"]
    return "\n".join((*lines, ""))


@pytest.fixture
def drafted_alone(drafted):
    """The same without a cluster's configuration; return the network."""
    return lambda **texts: drafted(cluster="", **texts)[1]


@pytest.fixture
def drafted(tmp_path, monkeypatch):
    """Import files by their names; return the scenario as text, and its network."""
    monkeypatch.chdir(tmp_path)

    def run(cluster=CLUSTER, **texts):
        for name, text in texts.items():
            (tmp_path / name.replace("__", ".")).write_text(text, encoding="utf-8")
        if cluster:
            (tmp_path / "corosync.conf").write_text(cluster, encoding="utf-8")
        names = sorted(path.name for path in tmp_path.iterdir())
        done = CliRunner().invoke(command, names, standalone_mode=False, catch_exceptions=False)
        return done.stdout, to_data(parse(done.stdout, Path("x")))["network"]

    return run

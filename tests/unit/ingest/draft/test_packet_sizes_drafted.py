"""An imported scenario sends the cluster's largest packets, or lists an assumption, if MTUs can matter."""

import re
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.scenario.source import read, to_data
from tests.unit.ingest.draft.conftest import CLUSTER

SCENARIO = Path("site.scenario.yaml")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run_import(*, trunk, host=9000, netmtu=None, transport="udp"):
    """Import two switches that are joined by a LAG with the MTU ``trunk``, and return the scenario."""
    files = {}
    for own, other in ((1, 2), (2, 1)):
        files[f"sw{own}.cfg"] = (
            f"hostname sw{own}\nfeature lacp\nno ip igmp snooping\nvlan 44\n name cluster\n"
            f"interface Vlan44\n  ip address 10.44.0.{own}/24\n  no shutdown\n"
            f"interface port-channel1\n  description sw{other}\n  switchport mode trunk\n  mtu {trunk}\n"
            f"interface Ethernet1/1\n  description n{own}\n  switchport access vlan 44\n  mtu 9216\n"
            "interface Ethernet1/2\n  switchport mode trunk\n  channel-group 1 mode active\n"
        )
        if host:
            files[f"n{own}.interfaces"] = (
                f"auto eno1\niface eno1 inet static\n address 10.44.0.1{own}/24\n mtu {host}\n"
            )
    if transport:
        setting = f"\n  netmtu: {netmtu}" if netmtu else ""
        with_ids = re.sub(r"name: n(\d)", r"\g<0>\n    nodeid: \1", CLUSTER)
        files["corosync.conf"] = with_ids.replace("udp", transport + setting)
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")
    assert execute(["import", *files, "-o", str(SCENARIO)]) == 0
    return to_data(read(SCENARIO))


def reasons(scenario):
    return "\n".join(entry["reason"] for entry in scenario.get("assumptions", ()))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "is_dropped"),
    [
        ({"trunk": 1500, "netmtu": 8982}, True),
        ({"trunk": 1500, "netmtu": 8982, "transport": "udpu"}, True),
        ({"trunk": 1400, "host": 1500}, True),
        ({"trunk": 9216, "netmtu": 8982}, False),
    ],
)
def test_the_prediction_fails_if_the_largest_packet_is_dropped(settings, is_dropped, capsys):
    assert "size" in run_import(**settings)["traffic"]["ring"]
    assert execute(["predict", str(SCENARIO)]) == int(is_dropped)
    assert (f"exceeds the MTU of {settings['trunk']}" in capsys.readouterr().out) == is_dropped


@pytest.mark.parametrize(
    "settings",
    [
        {"trunk": 1500},
        {"trunk": 1500, "netmtu": 8982, "host": 1500},
        {"trunk": 1400, "netmtu": 1400},
        {"trunk": 1400, "transport": "knet"},
    ],
)
def test_messages_stay_small_if_no_mtu_can_matter(settings):
    scenario = run_import(**settings)
    assert "size" not in scenario["traffic"]["ring"]
    assert "MTU" not in reasons(scenario)


@pytest.mark.parametrize(
    ("settings", "reason"),
    [
        ({"trunk": 1500, "transport": None}, "the MTUs between the nodes range from 1500 to 9000"),
        ({"trunk": 1500, "netmtu": 8982, "host": None}, "without a host configuration: n1 and n2"),
        ({"trunk": 1480}, "only while a ring recovers"),
    ],
)
def test_a_packet_size_that_is_not_simulated_is_an_assumption(settings, reason):
    assert reason in reasons(run_import(**settings))


def test_a_reimport_reports_messages_that_have_become_too_small():
    run_import(trunk=1500)
    assert "too small to test the MTUs" in reasons(run_import(trunk=1400))

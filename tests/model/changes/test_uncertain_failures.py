"""A failure that rests on an unverified vendor default names the deciding value."""

import shutil
from pathlib import Path

import pytest

from _mcast.errors import ExitCode
from multicast_harness import check_change, rehearse
from support.sites.generated_sites import Site

pytestmark = pytest.mark.slow

EXAMPLE = Path(__file__).parents[3] / "examples/querier/old"
CLAUSE = "an unverified default decides"
SWITCH = """\
set system host-name rack1
set interfaces ge-0/0/1 description n1
set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members cluster
set interfaces ge-0/0/2 description n2
set interfaces ge-0/0/2 unit 0 family ethernet-switching vlan members cluster
set interfaces vlan unit 44 family inet address 10.0.44.250/24
set vlans cluster vlan-id 44
set vlans cluster l3-interface vlan.44
set protocols igmp-snooping vlan all
"""


@pytest.fixture(autouse=True)
def _in_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def with_bridge_settings(**settings):
    """Return a copy of the example in which each node's bridge has further settings."""
    hooks = "".join(
        f"\n\tpost-up echo {value} > /sys/devices/virtual/net/$IFACE/bridge/{name}"
        for name, value in settings.items()
    )
    for file in shutil.copytree(EXAMPLE, Path("new")).glob("pve*/etc/network/interfaces"):
        file.write_text(file.read_text().replace("bridge_fd 0", f"bridge_fd 0{hooks}", 1))
    return "new"


def hand_written(setting, value):
    entry = f"{setting}: {{value: {value}, source: trial, verified: true}}"
    Path("own.profile.yaml").write_text(
        f"name: own\ninherits: juniper-ex\nsources: {{trial: a trial}}\n{entry}\n"
    )
    return "own.profile.yaml"


def test_failure_names_the_deciding_value_and_a_profile_with_that_value_passes():
    new = with_bridge_settings(multicast_querier=1)

    failed = check_change(EXAMPLE, new, require_healthy=True)
    stated = check_change(
        EXAMPLE, new, require_healthy=True, profile=hand_written("learn_router_from_zero", "true")
    )

    assert failed.exit_code is ExitCode.FAILED
    assert 'juniper-ex has "learn_router_from_zero: on"' in failed.verdict
    assert failed.as_data()["deciding_default"]["parameters"]["setting"] == "learn_router_from_zero"
    assert stated.exit_code is ExitCode.PASSED
    assert any("own.profile.yaml:4" in line for line in stated.lines(show_all=False))


def test_advised_bridge_settings_pass_with_the_built_in_profile():
    new = with_bridge_settings(multicast_query_use_ifaddr=1, multicast_router=2, multicast_querier=1)

    assert check_change(EXAMPLE, new, require_healthy=True).exit_code is ExitCode.PASSED


def test_profile_with_an_unrelated_value_still_gets_a_deciding_value():
    new, profile = with_bridge_settings(multicast_querier=1), hand_written("membership_interval", "270s")

    report = check_change(EXAMPLE, new, require_healthy=True, profile=profile)

    assert report.result.deciding_default.parameter("profile") == "own"


def test_regression_without_a_cluster_names_the_deciding_value():
    for folder, text in (("old", SWITCH + "set protocols igmp interface vlan.44\n"), ("new", SWITCH)):
        Path(folder).mkdir()
        Path(folder, "rack1.cfg").write_text(text)

    report = check_change("old", "new")

    assert report.exit_code is ExitCode.FAILED
    assert CLAUSE in report.verdict


def test_certain_failure_names_no_default():
    old = Site(transport="udp", switch_lines={"ash": "ip igmp snooping querier"})
    switch = old.write(Path("new")) / "fir.cfg"
    switch.write_text(switch.read_text().replace("access vlan 20", "access vlan 1"))

    report = check_change(old.write(Path("old")), "new")

    assert (report.exit_code, report.result.deciding_default) == (ExitCode.FAILED, None)


def test_harmful_step_names_the_deciding_value():
    working = with_bridge_settings(multicast_query_use_ifaddr=1, multicast_router=2, multicast_querier=1)
    shutil.copytree(EXAMPLE, "no-querier")
    steps = ["apply pve1 pve2 pve3 pve4 from no-querier", "wait 10m", "apply pve1 pve2 pve3 pve4"]
    Path("steps.txt").write_text("\n".join(steps))

    result = rehearse(working, working, steps="steps.txt", lab=False)

    assert result.exit_code is ExitCode.FAILED
    assert result.deciding_default.parameter("profile") == "juniper-ex"
    assert CLAUSE in result.verdict


def test_removal_of_the_querier_is_unverified_if_a_plausible_default_would_lose_multicast():
    ports = "".join(
        f"interface GigabitEthernet1/0/{number}\n switchport access vlan 20\n switchport mode access\n"
        for number in (1, 2)
    )
    config = (
        f"version 15.2\nhostname sw1\nvlan 20\n{ports}interface Vlan20\n ip address 10.0.20.1 255.255.255.0\n"
    )
    Path("queries.cfg").write_text(f"{config}ip igmp snooping querier\nend\n")
    Path("silent.cfg").write_text(f"{config}end\n")

    assert check_change("queries.cfg", "silent.cfg").exit_code is ExitCode.UNVERIFIED
    assert check_change("silent.cfg", "queries.cfg").exit_code is ExitCode.PASSED

"""From one state of a switch to another: the lines, their order, their undo, and what has no line."""

from ipaddress import IPv4Network

from _mcast.scenario.sections.switches import Switch
from _mcast_site.emit import data
from _mcast_site.emit.model import ChangeKind
from _mcast_site.emit.settings import ScenarioSetting, settings_of
from _mcast_site.emit.steps import steps_between

CISCO = data.platform("cisco-ios")


def settings(written):
    return settings_of(Switch.model_validate(written))


def steps(platform, before, after, **options):
    return steps_between(data.platform(platform), settings(before), settings(after), **options)


def typed(made):
    return [line for step in made.steps for line in step.lines]


def test_vlan_settings_override_switch_settings():
    found = settings({"fast_leave": True, "vlans": {"10": {}, "20": {"fast_leave": False}}})
    assert found == {
        ScenarioSetting(key="fast_leave", vlan=10): True,
        ScenarioSetting(key="fast_leave", vlan=20): False,
    }


def test_querier_is_enabled_after_its_version_and_before_restrictions():
    wanted = {"vlans": {"44": {"snooping": True, "querier": {"version": 2, "address": "10.0.0.2"}}}}
    assert typed(steps("cisco-ios", {}, wanted, vlans=(44,))) == [
        "ip igmp snooping vlan 44 querier version 2",
        "ip igmp snooping vlan 44 querier address 10.0.0.2",
        "ip igmp snooping vlan 44 querier",
        "ip igmp snooping vlan 44",
    ]


def test_snooping_is_enabled_first_if_querier_requires_it():
    wanted = {"vlans": {"44": {"snooping": True, "querier": True}}}
    kinds = [step.kind for step in steps("comware", {}, wanted, vlans=(44,)).steps]
    assert kinds == [ChangeKind.SNOOPING_ON, ChangeKind.QUERIER_ON]


def test_missing_address_becomes_explained_placeholder():
    (step,) = steps(
        "aos-cx", {}, {"vlans": {"44": {"querier": True}}}, vlans=(44,), subnet=IPv4Network("10.0.44.0/24")
    ).steps
    assert " ip address ADDRESS/24" in step.lines
    assert step.names == {"ADDRESS": "an unused address in 10.0.44.0/24, to use as the source of queries"}


def test_undo_restores_previous_value():
    before = {"vlans": {"44": {"querier": {"query_interval": "30s"}}}}
    after = {"vlans": {"44": {"querier": {"query_interval": "60s"}}}}
    (step,) = steps("arista-eos", before, after, vlans=(44,)).steps
    assert step.undo == ("ip igmp snooping vlan 44 querier query-interval 30",)
    (step,) = steps("arista-eos", before, {"vlans": {"44": {"querier": True}}}, vlans=(44,)).steps
    assert step.lines == ("no ip igmp snooping vlan 44 querier query-interval",)
    assert step.undo == ("ip igmp snooping vlan 44 querier query-interval 30",)


def test_switch_wide_snooping_uses_global_or_per_vlan_commands():
    wanted = {"snooping": False, "vlans": {"10": {}, "20": {}}}
    assert typed(steps("cisco-ios", {}, wanted, vlans=(10, 20))) == ["no ip igmp snooping"]
    assert typed(steps("procurve", {}, wanted, vlans=(10, 20))) == [
        "vlan 10",
        " no ip igmp",
        "vlan 20",
        " no ip igmp",
    ]


def test_setting_without_command_is_reported():
    made = steps("openvswitch", {}, {"querier": True, "membership_interval": "100s"})
    assert made.steps == ()
    assert made.without == (
        "querier on: Open vSwitch has no querier, so enable the querier on another switch in the VLAN",
        "no command is known for membership interval 100 s",
    )
    assert not made.is_verified


def test_port_names_cannot_insert_line_breaks():
    """Names of ports are texts of the author's, and only letters and digits of them come into lines."""
    wanted = {"vlans": {"44": {"router_ports": ['x"\nno ip routing\u2028;']}}}
    (step,) = steps("cisco-ios", {}, wanted, vlans=(44,)).steps
    assert step.lines == ("ip igmp snooping vlan 44 mrouter interface PORT-X-NO-IP-ROUTING",)
    assert all(text.isprintable() for text in (*step.lines, *step.names.values(), step.what))


def test_unsupported_querier_version_is_reported_and_can_be_removed():
    """A configuration of a newer model may have it."""
    asks_3 = {"vlans": {"44": {"querier": {"version": 3}}}}
    made = steps("dell-n", {"vlans": {"44": {"querier": True}}}, asks_3, vlans=(44,))
    assert made.without == (
        "querier version 3 in VLAN 44: this platform's querier supports only IGMPv1 or IGMPv2",
    )
    (step,) = steps("dell-n", asks_3, {"vlans": {"44": {"querier": True}}}, vlans=(44,)).steps
    assert step.lines == ("no ip igmp snooping querier version",)


def test_a_querier_of_0_0_0_0_gets_an_address():
    before = {"vlans": {"44": {"querier": {"address": "0.0.0.0"}}}}
    (step,) = steps("comware", before, {"vlans": {"44": {"querier": True}}}, vlans=(44,)).steps
    assert " igmp-snooping general-query source-ip ADDRESS" in step.lines
    assert " undo igmp-snooping general-query source-ip" in step.undo

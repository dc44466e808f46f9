"""The data of the platforms: complete, sourced, and read back by ``mcast import`` as they were meant."""

from ipaddress import IPv4Network

import pytest

from _mcast.scenario.profiles import load
from _mcast.scenario.profiles import names as profiles
from _mcast.scenario.sections.switches import Switch
from _mcast_site.emit import data
from _mcast_site.emit.model import ChangeKind
from _mcast_site.emit.settings import settings_of
from _mcast_site.emit.steps import describe_setting, steps_between
from _mcast_site.emit.substitution import TemplateValues, template_fields
from _mcast_site.ingest.configs.read import PLATFORMS, read
from _mcast_site.ingest.draft.switches.settings import vlan_settings

WITHOUT_LINES = {"class-a", "class-b", "class-c", "class-d", "rfc-4541", "netiron", "vmware-vss"}
"""Profiles of no platform, of one whose lines nobody has read, and of a switch that has no settings."""
BY_CLICKS = {"netgear-smart", "unifi", "vmware"}
"""Platforms that have pages only, which leave no text to read."""
ON_HOSTS = {"linux-bridge", "linux-bridge-vlans", "cumulus", "openvswitch"}
"""Bridges, whose lines are kept in a host's files: ``test_emitted_for_hosts`` reads them all."""
OF_WHOLE_BRIDGES = {"mikrotik"}
"""Platforms with one setting for all VLANs."""
READ_BACK = [
    ("juniper-srx", "junos"),
    ("fastiron", "netiron"),
    *(
        (name, reader.name)
        for name in data.switches()
        for reader in PLATFORMS
        if reader.profile in data.platform(name).profiles
    ),
]
OF_JUNOS = """\
set vlans cluster vlan-id 44
set vlans cluster l3-interface vlan.44
set vlans storage vlan-id 45
"""
OF_FASTIRON = """\
vlan 44
 router-interface ve 44
"""
DECLARED = {
    "junos": OF_JUNOS,
    "junos-els": OF_JUNOS.replace("vlan.44", "irb.44"),
    "fastiron": OF_FASTIRON,
    "netiron": OF_FASTIRON,
}
"""What a switch has already: its VLANs by their names, and an interface in the cluster's."""
SUBNET = IPv4Network("10.0.44.0/24")
FILLED = {
    "mtu",
    "ttl",
    "mtu_before",
    "group",
    "mac",
    "seconds",
    "hundredths",
    "rule",
    "rule_undone",
    "chain",
    "count",
    "count_before",
    "vlan_before",
    "number",
    "mode",
    "mode_before",
    "acl",
    "match",
    "direction",
    "edit",
    "edit_undone",
    "tool",
    "device",
    "seconds_before",
    "ms",
    "ms_before",
    "transport",
}
"""What a scenario always has where a line needs it."""


def ways():
    for name in data.names():
        platform = data.platform(name)
        for kind in platform.changes:
            yield from ((platform, way) for way in platform.ways(kind))


def test_every_platform_profile_has_command_templates():
    assert {name for name in profiles() if data.platform_for_profile(name) is None} == WITHOUT_LINES


def test_every_method_has_known_source_and_every_source_is_cited():
    for name in data.names():
        platform = data.platform(name)
        cited = {way.source for kind in platform.changes for way in platform.ways(kind)}
        cited |= {row.source for row in (*platform.effects, *platform.checks.values())}
        assert cited == set(platform.sources), name


def test_unsourced_methods_are_not_marked_verified():
    wrong = [
        (platform.name, way.lines)
        for platform, way in ways()
        if way.verified and way.source in {"remembered", "kin"}
    ]
    assert wrong == []


def test_every_method_is_cli_or_gui_and_uses_known_placeholders():
    for platform, way in ways():
        assert bool(way.lines) != bool(way.clicks), platform.name
        texts = (way.lines, way.clicks, way.undo, way.keep, way.proof, way.shows, way.watch)
        known = dict.fromkeys(FILLED, "1")
        assert all(
            "{" not in TemplateValues(values=known).fill(text).replace("totem {", "").replace("face {", "")
            for text in texts
        ), platform.name
        assert template_fields(way.undo) <= template_fields(way.lines + way.clicks) | {
            "address",
            "version",
            "vlans",
            "rule_undone",
            "edit_undone",
            "mtu_before",
            "count_before",
            "ms_before",
            "seconds_before",
            "vlan_before",
            "mode_before",
        }


def test_verified_method_is_listed_first():
    small_business = data.platform("cisco-sg")
    first, second = small_business.ways(ChangeKind.QUERIER_ON)
    assert (first.verified, second.verified) == (True, False)
    assert "Multicast > IGMP Snooping" in first.clicks


def test_every_platform_is_covered_by_round_trip_tests():
    assert {name for name, _ in READ_BACK} | BY_CLICKS | ON_HOSTS == set(data.switches())


@pytest.mark.parametrize(("name", "reader"), READ_BACK)
def test_emitted_commands_round_trip_through_import(name, reader):
    platform = data.platform(name)
    querier = {"address": "10.0.44.2", "query_interval": "60s", "max_response": "5s"}
    querier["version"] = min(2, max(platform.versions))
    cluster = {"snooping": True, "fast_leave": True, "unregistered": "flood", "querier": querier}
    other = {} if name in OF_WHOLE_BRIDGES else {"45": {"snooping": False, "querier": False}}
    written = Switch.model_validate({"vlans": {"44": cluster, **other}})
    names = {44: "cluster", 45: "storage"}
    made = steps_between(platform, {}, settings_of(written), vlans=(44, 45), names=names, subnet=SUBNET)
    ways = [next(way for way in (step, *step.others) if not way.by_clicks) for step in made.steps]
    text = DECLARED.get(reader, "") + "\n".join(line for way in ways for line in way.lines)
    text = text.replace("INTERFACE", "vlan.44")  # of an SRX, whose VLANs have any
    found = read(text, platform=reader)
    assert found is not None

    profile = load(platform.profiles[0])
    shipped = {"snooping": profile.snooping, "querier": False, "unregistered": profile.unregistered.value}
    again = {str(vlan): {**shipped, **vlan_settings(found.device, vlan)} for vlan in (44, 45)}
    read_back = settings_of(Switch.model_validate({"vlans": again}))
    at_ports = {step.what for step in made.steps if "PORT" in step.names}
    without = at_ports | {
        reason.partition(":")[0].removeprefix("no command is known for ") for reason in made.without
    }
    typed = {
        setting: value
        for setting, value in settings_of(written).items()
        if describe_setting(setting, value) not in without
    }
    assert {setting: read_back.get(setting) for setting in typed} == typed, text
    assert {"snooping", "querier"} <= {setting.key for setting in typed}


@pytest.mark.parametrize(
    ("name", "reader", "kept"),
    [("linux-bridge", "linux-ifupdown", True), ("cumulus", "linux-ifupdown2", False)],
)
def test_persistent_linux_bridge_settings_round_trip_through_import(name, reader, kept):
    switch = Switch.model_validate({"querier": {"version": 3}})
    made = steps_between(data.platform(name), {}, settings_of(switch))
    lines = [line for step in made.steps for line in (step.keep if kept else step.lines)]
    text = "\n ".join(
        ("auto vmbr0\niface vmbr0 inet static", "address 10.0.44.2/24", "bridge-ports eno1", *lines)
    )
    found = read(text, platform=reader)
    assert found is not None
    bridge = found.device.bridges["vmbr0"]
    assert bridge.querier.is_on, text
    assert bridge.settings["igmp_version"] == 3, text


def test_conflicting_vlan_value_for_global_setting_is_not_emitted():
    switch = Switch.model_validate({"vlans": {"44": {"snooping": True}, "45": {"snooping": False}}})
    made = steps_between(data.platform("mikrotik"), {}, settings_of(switch), vlans=(44, 45))
    assert [step.what for step in made.steps] == ["snooping on in VLAN 44"]
    (reason,) = made.without
    assert reason.startswith(
        "snooping off in VLAN 45: not possible, because this setting applies to all VLANs"
    )


def mtu_step(name, before, after):
    old, new = (settings_of(Switch.model_validate({"mtu": mtu} if mtu else {})) for mtu in (before, after))
    (step,) = steps_between(data.platform(name), old, new, vlans=(44,)).steps
    return step


WITH_MTU = [
    (name, reader)
    for name, reader in READ_BACK
    if any("mtu" in template_fields(way.lines) for way in data.platform(name).ways(ChangeKind.MTU))
]
PORTS = {
    "junos": "ge-0/0/1",
    "junos-els": "ge-0/0/1",
    "aos-cx": "1/1/1",
    "fastpath": "1/0/1",
    "routeros": "ether1",
    "comware": "GigabitEthernet1/0/1",
}


@pytest.mark.parametrize(("name", "reader"), WITH_MTU)
def test_an_emitted_mtu_and_its_undo_are_imported_as_the_same_packet_size(name, reader):
    step = mtu_step(name, 4000, 9000)
    for lines, size in ((step.lines, 9000), (step.undo, 4000)):
        text = "\n".join(lines).replace("PORT", PORTS.get(reader, "Ethernet1/1"))
        device = read(text, platform=reader).device
        assert {device.max_packet_size(port) for port in device.ports.values() or [None]} == {size}, text


@pytest.mark.parametrize(
    ("name", "line"),
    [
        ("juniper-ex", "set interfaces PORT mtu 9014"),
        ("juniper-els", "set interfaces PORT mtu 9014"),
        ("dell-os9", " mtu 9018"),
        ("dell-os10", " mtu 9032"),
        ("cisco-nxos", " mtu 9000"),
        ("linux-bridge", "ip link set dev PORT mtu 9000"),
    ],
)
def test_an_mtu_includes_the_header_that_the_platform_counts(name, line):
    step = mtu_step(name, None, 9000)
    assert line in step.lines
    assert step.what == "MTU 9000"


def test_a_router_port_of_open_vswitch_also_receives_reports():
    switch = Switch.model_validate({"router_ports": ["core"]})
    (step,) = steps_between(data.platform("openvswitch"), {}, settings_of(switch)).steps
    keys = {"mcast-snooping-flood", "mcast-snooping-flood-reports"}
    assert set(step.lines[0].split()) >= {f"other_config:{key}=true" for key in keys}
    assert set(step.undo[0].split()) >= keys


def test_a_static_group_has_a_line_for_routeros_before_and_after_7_19():
    switch = Switch.model_validate({"static_groups": {"239.192.3.20": ["n2"]}})
    (step,) = steps_between(data.platform("mikrotik"), {}, settings_of(switch)).steps
    (older,) = step.others
    assert " interface=PORT-N2" in step.lines[0]
    assert "7.19 and later" in step.watch
    assert " ports=PORT-N2" in older.lines[0]

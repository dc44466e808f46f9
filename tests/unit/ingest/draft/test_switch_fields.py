"""Every field that a switch parser can set either changes the draft or is reported."""

import ast
import re
from dataclasses import fields
from pathlib import Path

import pytest

from _mcast_site.ingest import configs
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.configs.unmodelled import (
    CONSUMED,
    DERIVED,
    PER_PORT,
    UNMODELLED,
    all_settings,
    report_unmodelled,
)
from _mcast_site.ingest.draft.network import draft
from _mcast_site.ingest.draft.text import network_text
from _mcast_site.model.devices import (
    AclEntry,
    Device,
    Port,
    RoutedInterface,
    State,
    StaticGroupEntry,
    StormLimit,
    Vlan,
)
from _mcast_site.model.tree_settings import INHERITED, Edge

GOLDEN = Path(__file__).parents[3] / "golden" / "configurations"
SWITCH = """\
hostname {0}
vlan 40
 name cluster
ip igmp snooping querier
interface GigabitEthernet1/0/1
 description host-{0}
 switchport access vlan 40
interface GigabitEthernet1/0/24
 channel-group 1 mode active
interface Port-channel1
 description {1}
 switchport mode trunk
interface Vlan40
 ip address 10.40.0.{2} 255.255.255.0
"""
HOST_PORT, UPLINK = "GigabitEthernet1/0/1", "Port-channel1"


def outcome(*edits):
    """Draft two switches after editing the first, and return the network and everything that is reported."""
    switches = [read(SWITCH.format(*names), f"{names[0]}.cfg") for names in (("a", "b", 2), ("b", "a", 3))]
    for edit in edits:
        edit(switches[0].device)
    report_unmodelled(switches[0].device, switches[0].coverage)
    drafted = draft(switches, vlan=40)
    return network_text(drafted), drafted.assumptions


def assign(owner, **values):
    def edit(device):
        for name, value in values.items():
            setattr(owner(device), name, value)

    return edit


def itself(device):
    return device


def host_port(device):
    return device.ports[HOST_PORT]


def uplink(device):
    return device.lags[UPLINK]


def svi(device):
    return device.routed["Vlan40"]


def vlan(device):
    return device.vlans[40]


ACL = assign(itself, acls={"A": (AclEntry(action="deny", protocol="igmp"),)})
ROUTER = assign(svi, pim="sparse")
IPV6 = assign(svi, has_ipv6=True, runs_mld=True)
CHANGES = {
    (Port, "mode"): (assign(host_port, mode="dot1q-tunnel"),),
    (Port, "vlan"): (assign(host_port, vlan=41),),
    (Port, "native"): (assign(uplink, native=40),),
    (Port, "allowed"): (assign(uplink, allowed="41"),),
    (Port, "mtu"): (assign(host_port, mtu=1400),),
    (Port, "is_down"): (assign(uplink, is_down=True),),
    (Port, "lag"): (assign(host_port, mtu=None, lag=UPLINK), assign(uplink, mtu=1400)),
    (Port, "lacp"): (assign(uplink, lacp="passive"),),
    (Port, "lacp_rate"): (assign(uplink, lacp_rate="fast"),),
    (Port, "mlag"): (assign(uplink, mlag=1),),
    (Port, "protected"): (assign(host_port, protected=True),),
    (Port, "promiscuous"): (assign(host_port, promiscuous=True),),
    (Port, "acl_in"): (ACL, assign(host_port, acl_in="A")),
    (Port, "acl_out"): (ACL, assign(host_port, acl_out="A")),
    (Port, "storm_control"): (assign(host_port, storm_control=StormLimit(level=5, unit="pps")),),
    (Port, "refused_groups"): (assign(host_port, refused_groups=("239.0.0.0/8",)),),
    (Port, "tree"): (assign(host_port, tree=INHERITED.updated({"edge": Edge.ON}, 1)),),
    (Device, "tree"): (assign(itself, tree=INHERITED.updated({"runs": False}, 1)),),
    (Device, "vlan_trees"): (assign(itself, vlan_trees={40: INHERITED.updated({"runs": False}, 1)}),),
    (Port, "is_tagged_only"): (assign(uplink, is_tagged_only=True),),
    (Port, "lines"): (assign(host_port, lines={"port": 99}),),
    (RoutedInterface, "acl_in"): (ACL, assign(svi, acl_in="A")),
    (RoutedInterface, "acl_out"): (ACL, assign(svi, acl_out="A")),
    (RoutedInterface, "lines"): (assign(svi, is_down=True), assign(svi, lines={"state": 99})),
    (Vlan, "is_down"): (assign(vlan, is_down=True),),
    (Vlan, "private"): (assign(vlan, primary=39), assign(vlan, private="isolated")),
    (Vlan, "primary"): (assign(vlan, private="isolated"), assign(vlan, primary=39)),
    (Vlan, "lines"): (assign(vlan, is_down=True), assign(vlan, lines={"state": 99})),
    (Device, "acls"): (assign(host_port, acl_in="A"), ACL),
    (Device, "lists_vlans"): (assign(itself, vlans={}, lists_vlans=False), assign(itself, lists_vlans=True)),
    (Port, "description"): (assign(host_port, description="other"),),
    (Port, "members"): (
        assign(lambda device: device.ports["GigabitEthernet1/0/24"], is_down=True),
        assign(uplink, members=[]),
    ),
    (RoutedInterface, "address"): (assign(svi, address="10.40.0.9/24"),),
    (RoutedInterface, "vlan"): (assign(svi, vlan=41),),
    (RoutedInterface, "is_down"): (assign(svi, is_down=True),),
    (RoutedInterface, "pim"): (assign(lambda device: device.querier, state=State.DISABLED), ROUTER),
    (RoutedInterface, "runs_igmp"): (
        assign(lambda device: device.querier, state=State.DISABLED),
        assign(svi, runs_igmp=True),
    ),
    (RoutedInterface, "has_ipv6"): (IPV6, assign(svi, has_ipv6=False)),
    (RoutedInterface, "runs_mld"): (IPV6, assign(svi, runs_mld=False)),
    (Device, "host"): (assign(itself, host="c"),),
    (Device, "mtu"): (assign(itself, mtu=9000),),
    (Device, "header"): (assign(itself, mtu=9000), assign(itself, header=18)),
    (Device, "packet"): (assign(host_port, mtu=1500), assign(itself, packet=9000)),
    (Device, "platform"): (assign(itself, platform="procurve"),),
    (Device, "vlans"): (assign(itself, vlans={41: Vlan(number=41)}),),
    (Device, "snooping"): (assign(lambda device: device.snooping, state=State.DISABLED),),
    (Device, "querier"): (assign(lambda device: device.querier, state=State.DISABLED),),
    (Device, "mld"): (assign(lambda device: device.mld.snooping, state=State.ENABLED),),
    (Device, "static_groups"): (
        assign(itself, static_groups=[StaticGroupEntry(group="239.1.1.1", vlan=40)]),
    ),
}
"""For each consumed field: the edits that prepare the switch, then the edit that must have an effect."""
NOT_DRAFTED = {
    Port: {
        "name": "key",
        "default_name": "label",
        "bridge": "a port of a second bridge is reported through its settings",
        "lacks_members": "label",
        "is_sent_tagged": "the parser stores its effect in the settings",
        "settings": "tested by key",
        "speed": "only for storm control by bandwidth, which is reported",
        "bundling": "tested with the bonds of nodes",
        "is_peer_link": "tested with an MLAG pair",
    },
    RoutedInterface: {
        "name": "key",
        "description": "label",
        "settings": "tested by key",
        **dict.fromkeys(
            ("declared_kind", "is_anycast", "is_unnumbered", "virtual_addresses"), "only check-change uses it"
        ),
        **dict.fromkeys(
            ("vrf", "mtu", "ip_mtu", "parent", "ipv6_addresses"), "applies only to routed packets"
        ),
    },
    Vlan: {
        "number": "key",
        "name": "label",
        **dict.fromkeys(("tagged", "untagged", "trunk_groups"), "the parser copies it to the ports"),
        "mtu": "ProCurve's parser copies it to the ports; elsewhere it applies only to routed packets",
    },
    Device: {
        "kernel": "only hosts have sysctls",
        "network": "only hosts have stacked interfaces",
        "mlag_domain": "tested with an MLAG pair",
        **dict.fromkeys(
            ("vlan_filters", "rule_sources", "rejected", "other_routes"), "only the needs use it"
        ),
        **dict.fromkeys(("monitors_mlag_peer", "routing", "scopes"), "only check-change uses it"),
        **dict.fromkeys(("hooks", "ineffective_hooks"), "only hosts have hooks"),
        "stack_members": "a stack is one switch",
        "management": "tested with the selection of the VLAN",
        "lines": "label",
        **dict.fromkeys(("hides_mtu", "is_mtu_reported"), "it only states how certain the MTU is"),
        **dict.fromkeys(("release", "product"), "the parser derives defaults from it"),
        **dict.fromkeys(("ports", "lags", "routed", "named"), "container"),
        **dict.fromkeys(("bridges", "vlan_ifs"), "RouterOS's parser copies it to the ports and features"),
        **dict.fromkeys(("tunnels", "cluster", "routes", "zones"), "set only by the parsers of hosts"),
        **dict.fromkeys(("start_classes", "tooling", "unmanaged"), "set only by the parsers of hosts"),
    },
}


@pytest.mark.parametrize("owner", list(NOT_DRAFTED), ids=lambda owner: owner.__name__)
def test_every_field_is_accounted_for(owner):
    tested = {name for kind, name in CHANGES if kind is owner}
    assert {field.name for field in fields(owner)} == tested | NOT_DRAFTED[owner].keys()


@pytest.mark.slow
@pytest.mark.parametrize("field", list(CHANGES), ids=lambda field: f"{field[0].__name__}.{field[1]}")
def test_a_consumed_field_changes_the_draft(field):
    *preparation, change = CHANGES[field]
    assert outcome(*preparation, change) != outcome(*preparation)


VALUES = {
    "address": "10.40.0.9",
    "lookup": "mac",
    "on_topology_change": "solicit",
    "router_ports": HOST_PORT,
    "fast_leave_ports": HOST_PORT,
    "igmp": False,
}


@pytest.mark.parametrize(
    ("owner", "key"), sorted((owner, key) for owner in CONSUMED for key in CONSUMED[owner])
)
def test_a_consumed_key_changes_the_draft(owner, key):
    def prepare(device):
        device.platform = "comware"  # the version of snooping counts only there
        if owner == "routed":
            device.querier.state = State.DISABLED
            ROUTER(device)

    def change(device):
        settings = svi(device).settings if owner == "routed" else getattr(device, owner).settings
        settings[key] = key != "flood_unregistered" and VALUES.get(key, 3)  # Comware floods by default

    assert outcome(prepare, change)[0] != outcome(prepare)[0]


@pytest.mark.parametrize("key", [*PER_PORT, "a_setting_from_the_future"])
def test_any_other_key_is_reported(key):
    _, assumptions = outcome(assign(uplink, settings={key: True}))
    assert len(assumptions) == len(outcome()[1]) + 1


@pytest.mark.parametrize("case", sorted(path.name for path in GOLDEN.iterdir() if "linux" not in path.name))
def test_the_lines_of_unmodelled_settings_are_found(case):
    configuration = read((GOLDEN / case / "in.cfg").read_text(encoding="utf-8"))
    coverage = configuration.coverage
    for owner, settings in all_settings(configuration.device):
        for key in settings.keys() - CONSUMED.get(owner, set()) - DERIVED.get(owner, set()) - PER_PORT.keys():
            if key == "multi_chassis" and any(lag.mlag for lag in configuration.device.lags.values()):
                continue  # transcribed as Port.mlag
            setting = UNMODELLED[key.removeprefix("no_")]
            lines = [
                line
                for line, fate, _ in coverage
                if fate is not LineStatus.USED or len(coverage.clauses(line)) > 1
                if any(re.search(setting.syntax, clause.text) for clause in coverage.clauses(line))
            ]
            assert lines or settings[key] in {False, 2, "permanent"}, f"no line is reported for {key}"


def test_every_key_that_a_switch_parser_assigns_is_in_a_table():
    folder = Path(configs.__file__).parent
    parsers = r"aos_cx|cisco.*|comware.*|dell.*|fast.*|interfaces|junos.*|procurve|routeros.*"
    assigned = {
        node.slice.value
        for file in folder.rglob("*.py")
        if re.fullmatch(parsers, file.stem)
        for node in ast.walk(ast.parse(file.read_text(encoding="utf-8")))
        if isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Store)
        if isinstance(node.slice, ast.Constant) and ast.unparse(node.value).endswith("settings")
    }
    known = {*UNMODELLED, *PER_PORT}.union(*CONSUMED.values(), *DERIVED.values())
    assert len(assigned) > 20
    assert assigned <= known

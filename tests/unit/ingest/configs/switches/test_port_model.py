"""Every switch parser produces the same port-level model, with the source line of each setting."""

from ipaddress import IPv4Address, IPv4Network

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.devices import AclEntry, StormLimit
from _mcast_site.model.switchports import switchports

GI1 = "GigabitEthernet1/0/1"
IOS = f"hostname sw\nvlan 40\ninterface {GI1}\n switchport access vlan 40\n"
JUNOS = "set interfaces ge-0/0/1 unit 0 family ethernet-switching "


class Parsed:
    def __init__(self, text, platform="cisco-ios"):
        found = read(text, platform=platform)
        self.device, self.ports = found.device, switchports(found.device)
        self.text = [None, *map(str.strip, text.splitlines())]
        self.ignored = [
            line.text.strip() for line, was, _ in found.coverage if was is LineStatus.NOT_UNDERSTOOD
        ]

    def source(self, owner, key):
        return self.text[owner.lines[key]]


TRUNKS = {
    "cisco-ios": (
        "interface Port-channel1\n switchport mode trunk\n switchport trunk native vlan 10\n"
        " switchport trunk allowed vlan 10,40\ninterface Gi1/0/1\n channel-group 1 mode passive\n shutdown"
    ),
    "cisco-nxos": (
        "interface port-channel1\n switchport mode trunk\n switchport trunk native vlan 10\n"
        " switchport trunk allowed vlan 10,40\ninterface Ethernet1/1\n"
        " channel-group 1 force mode passive\n shutdown"
    ),
    "junos-els": (
        "set interfaces ge-0/0/1 ether-options 802.3ad ae1\nset interfaces ge-0/0/1 disable\n"
        "set interfaces ae1 aggregated-ether-options lacp periodic fast\n"
        "set interfaces ae1 native-vlan-id 10\n"
        "set interfaces ae1 unit 0 family ethernet-switching interface-mode trunk\n"
        "set interfaces ae1 unit 0 family ethernet-switching vlan members [ 10 40 ]"
    ),
    "aos-cx": (
        "interface lag 1\n vlan trunk native 10\n vlan trunk allowed 10,40\n lacp mode passive\n"
        "interface 1/1/1\n shutdown\n lag 1"
    ),
    "comware": (
        "interface Bridge-Aggregation1\n port link-type trunk\n undo port trunk permit vlan 1\n"
        " port trunk permit vlan 10 40\n port trunk pvid vlan 10\n link-aggregation mode dynamic\n#\n"
        "interface GigabitEthernet1/0/1\n shutdown\n lacp mode passive\n port link-aggregation group 1"
    ),
    "dell-os10": (
        "interface port-channel1\n switchport mode trunk\n switchport access vlan 10\n"
        " switchport trunk allowed vlan 40\ninterface ethernet1/1/1\n shutdown\n channel-group 1 mode passive"
    ),
    "dell-os9": (
        "interface TenGigabitEthernet 0/1\n port-channel-protocol LACP\n  port-channel 1 mode passive\n"
        " shutdown\n"
        "interface Vlan 10\n untagged Port-channel 1\ninterface Vlan 40\n tagged Port-channel 1"
    ),
    "procurve": (
        "trunk 1 trk1 lacp\ninterface 1\n disable\n exit\nvlan 10\n untagged Trk1\n exit\nvlan 40\n"
        " tagged Trk1"
    ),
    "fastiron": (
        "lag up dynamic id 1\n ports ethernet 1/1/1\n!\nvlan 10 by port\n untagged ethe 1/1/1\n!\n"
        "vlan 40 by port\n tagged ethe 1/1/1\n!\ninterface ethernet 1/1/1\n disable"
    ),
    "fastpath": (
        "interface 0/1\naddport lag 1\nshutdown\nexit\ninterface lag 1\nno port-channel static\n"
        "vlan pvid 10\n"
        "vlan participation exclude 1\nvlan participation include 10,40\nvlan tagging 40\nexit"
    ),
    "routeros": (
        "/interface bridge\nadd name=br vlan-filtering=yes\n/interface ethernet\n"
        "set [ find default-name=ether1 ] disabled=yes\n/interface bonding\n"
        "add name=b mode=802.3ad slaves=ether1\n"
        "/interface bridge port\nadd bridge=br interface=b pvid=10\n/interface bridge vlan\n"
        "add bridge=br tagged=b vlan-ids=40"
    ),
}


@pytest.mark.parametrize("platform", TRUNKS)
def test_trunk_is_parsed_identically_on_every_platform(platform):
    parsed = Parsed(TRUNKS[platform], platform)
    (lag,) = (port for port in parsed.ports.values() if port.members)
    member = parsed.ports[lag.members[0]]
    assert (lag.mode, lag.native, lag.allowed, member.mode, member.is_down) == (
        "trunk",
        10,
        "10,40",
        "member",
        True,
    )
    assert lag.lacp == (
        "active" if platform in {"procurve", "fastiron", "fastpath", "routeros"} else "passive"
    )
    assert parsed.source(member, "state").endswith(("shutdown", "disable", "disabled=yes"))
    assert any(word in parsed.source(lag, "vlans") for word in ("40", "tagged"))
    assert any(word in parsed.source(lag, "native") for word in ("10", "untagged"))
    assert {"port", "lacp", "members"} <= lag.lines.keys()
    assert parsed.ignored == []


@pytest.mark.parametrize(
    ("platform", "text", "name"),
    [
        ("cisco-ios", f"{IOS}interface Gi1/0/1\n no switchport", GI1),
        ("arista-eos", "interface Ethernet1\n no switchport", "Ethernet1"),
        ("aos-cx", "interface 1/1/1\n routing", "1/1/1"),
        ("comware", f"interface {GI1}\n port link-mode route", GI1),
        ("junos-els", "set interfaces ge-0/0/1 unit 0 family inet address 10.0.0.1/30", "ge-0/0/1"),
    ],
)
def test_routed_ports(platform, text, name):
    parsed = Parsed(text, platform)
    port = parsed.ports[name]
    assert (port.mode, port.vlan, parsed.source(port, "mode")) == ("routed", None, parsed.text[-1])


def test_routed_eos_port_ignores_its_access_vlan():
    parsed = Parsed("interface Ethernet1\n no switchport\n switchport access vlan 10", "arista-eos")
    port = parsed.ports["Ethernet1"]
    assert (port.mode, port.vlan, parsed.ignored) == ("routed", None, [])


def test_later_commands_override_earlier_ones():
    typed = "interface Gi1/0/1\n no switchport\n shutdown\ninterface Gi1/0/1\n no shutdown\n"
    assert Parsed(typed).ports[GI1].mode == "routed"
    port = Parsed(f"{typed}interface Gi1/0/1\n switchport\n switchport access vlan 7\n").ports[GI1]
    assert (port.mode, port.vlan, port.is_down) == ("access", 7, False)
    assert Parsed(f"{IOS} channel-group 1 mode on\n no channel-group\n").ports[GI1].vlan == 40


@pytest.mark.parametrize(
    ("platform", "command"),
    [("aos-cx", "vlan trunk allowed"), ("dell-os10", "switchport trunk allowed vlan")],
)
def test_repeated_vlan_lists_accumulate(platform, command):
    name = "1/1/1" if platform == "aos-cx" else "ethernet1/1/1"
    text = f"interface {name}\n {command} 5-6\n {command} 7\n no {command} 6"
    assert Parsed(text, platform).device.ports[name].allowed == "5,7"


@pytest.mark.parametrize(
    ("bridge", "port", "expected"),
    [
        ("", "", ("trunk", "1,40")),
        ("disabled=yes", "", ("routed", "")),
        ("", "disabled=yes", ("routed", "")),
        ("", "frame-types=admit-only-untagged-and-priority-tagged", ("access", "")),
    ],
)
def test_routeros_settings_that_take_a_port_out_of_a_vlan(bridge, port, expected):
    text = (
        f"/interface bridge\nadd name=br vlan-filtering=yes {bridge}\n/interface bridge port\n"
        f"add bridge=br interface=ether1 {port}\n/interface bridge vlan\n"
        f"add bridge=br tagged=ether1 vlan-ids=40"
    )
    found = Parsed(text, "routeros").ports["ether1"]
    assert (found.mode, found.allowed) == expected


def test_adding_a_vlan_to_an_unrestricted_trunk_changes_nothing():
    assert (
        Parsed(f"{IOS} switchport mode trunk\n switchport trunk allowed vlan add 5").ports[GI1].allowed
        == "all"
    )


@pytest.mark.parametrize(
    ("platform", "text", "exists"),
    [
        ("cisco-ios", "hostname sw\nvlan 10", None),
        ("cisco-ios", "hostname sw\nvtp mode client\nvlan 10", None),
        ("cisco-ios", "hostname sw\nvtp mode transparent", False),
        ("cisco-nxos", "hostname sw\nvlan 10", False),
        ("cisco-nxos", "hostname sw\nfeature vtp\nvlan 10", None),
        ("cisco-nxos", "vlan 10", None),
        ("comware", "sysname sw\nmvrp global enable\nvlan 10", None),
        ("routeros", "/interface bridge\nadd name=br vlan-filtering=yes", True),
    ],
)
def test_existence_of_an_undeclared_vlan(platform, text, exists):
    assert Parsed(text, platform).device.has_vlan(40) is exists


@pytest.mark.parametrize(
    ("lines", "cause"),
    [
        (" state suspend\n no shutdown", "state suspend"),
        (" shutdown\n state active", "shutdown"),
        ("shutdown vlan 40", "shutdown vlan 40"),
        (" state suspend\n state active", None),
        ("interface Vlan40\n shutdown", None),
    ],
)
def test_suspended_vlans(lines, cause):
    parsed = Parsed(f"vlan 40\n name a\n{lines}")
    vlan = parsed.device.vlans[40]
    assert (parsed.source(vlan, "state") if vlan.is_down else None, parsed.ignored) == (cause, [])


def test_an_interface_without_no_shutdown_is_down_where_that_is_the_default():
    ports = Parsed("interface 1/1/1\n no shutdown\ninterface 1/1/2\n vlan access 4", "aos-cx").ports
    assert [port.is_down for port in ports.values()] == [False, True]


@pytest.mark.parametrize(
    ("platform", "text"),
    [
        (
            "cisco-nxos",
            "vpc domain 7\ninterface port-channel1\n vpc peer-link\ninterface port-channel2\n vpc 5",
        ),
        (
            "arista-eos",
            (
                "interface Port-Channel1\ninterface Port-Channel2\n mlag 5\n"
                "mlag configuration\n domain-id 7\n peer-link Port-Channel1"
            ),
        ),
        (
            "dell-os10",
            (
                "interface port-channel2\n vlt-port-channel 5\nvlt-domain 7\n"
                " discovery-interface ethernet1/1/5-1/1/6"
            ),
        ),
        (
            "dell-os9",
            (
                "vlt domain 7\n peer-link port-channel 1\ninterface Port-channel 1\n no shutdown\n"
                "interface Port-channel 5\n vlt-peer-lag port-channel 5"
            ),
        ),
        (
            "aos-cx",
            "interface lag 1\ninterface lag 5 multi-chassis\nvsx\n system-mac 7\n inter-switch-link lag 1",
        ),
        (
            "huawei",
            (
                "dfs-group 7\n#\ninterface Eth-Trunk1\n peer-link 1\n#\ninterface Eth-Trunk2\n"
                " dfs-group 7 m-lag 5"
            ),
        ),
    ],
)
def test_multi_chassis_lags(platform, text):
    device = Parsed(text, platform).device
    assert device.mlag_domain == "7"
    assert {(lag.mlag, lag.is_peer_link) for lag in device.lags.values()} == {(5, False), (None, True)}


def test_stack_members():
    assert Parsed("switch 1 provision ws-c3750\nswitch 3 provision ws-c3750").device.stack_members == {1, 3}


@pytest.mark.parametrize(
    ("lines", "ignored"),
    [
        (" channel-group 1 mode desirable", "channel-group 1 mode desirable"),
        (
            " channel-group 1 mode on\ninterface Gi1/0/2\n channel-group 1 mode active",
            "channel-group 1 mode on",
        ),
        (" switchport access vlan 7\n channel-group 1 mode on", "switchport access vlan 7"),
    ],
)
def test_unsupported_lag_member_settings_are_reported(lines, ignored):
    assert Parsed(f"interface Po1\n switchport access vlan 40\n{IOS}{lines}").ignored == [ignored]


@pytest.mark.parametrize(
    ("platform", "text"),
    [
        ("cisco-ios", "interface range Gi1/0/1 - 2\n switchport protected"),
        ("procurve", "protected-ports 1-2"),
        ("fastpath", "interface 0/1-0/2\nswitchport protected 0\nexit"),
        ("huawei", "interface range GE0/0/1 to GE0/0/2\n port-isolate enable group 1"),
    ],
)
def test_protected_ports(platform, text):
    parsed = Parsed(text, platform)
    assert ([port.protected for port in parsed.ports.values()], parsed.ignored) == ([True, True], [])


def test_several_isolation_groups_remain_assumptions():
    parsed = Parsed(
        "interface 0/1\nswitchport protected 0\nexit\ninterface 0/2\nswitchport protected 1", "fastpath"
    )
    assert (any(port.protected for port in parsed.ports.values()), len(parsed.ignored)) == (False, 2)


PRIVATE = (
    "vlan 39\n private-vlan primary\n private-vlan association 40-41\nvlan 40\n private-vlan isolated\n"
    "vlan 41\n private-vlan community\ninterface Gi1/0/1\n switchport private-vlan host-association 39 40\n"
    " switchport mode private-vlan host\ninterface Gi1/0/2\n switchport mode private-vlan promiscuous\n"
)


def test_private_vlans():
    parsed = Parsed(f"{PRIVATE} switchport private-vlan mapping 39 40-41")
    vlans = [(vlan.private, vlan.primary) for vlan in parsed.device.vlans.values()]
    assert vlans == [("primary", None), ("isolated", 39), ("community", 39)]
    assert [(port.vlan, port.promiscuous) for port in parsed.ports.values()] == [(40, False), (39, True)]
    assert parsed.ignored == []


def test_incomplete_private_vlans_remain_assumptions():
    assert len(Parsed(f"{PRIVATE} switchport private-vlan mapping 39 41").ignored) == 2
    assert Parsed("vlan 40\n private-vlan isolated").ignored == ["private-vlan isolated"]


@pytest.mark.parametrize(
    ("lines", "mode", "ignored"),
    [
        (
            "monitor session 1 source interface Gi1/0/9\nmonitor session 1 destination interface Gi1/0/1 - 2",
            "monitor",
            0,
        ),
        ("monitor session 1 destination interface Gi1/0/1\nno monitor session 1", "access", 0),
        ("monitor session 1 destination interface Gi1/0/1 ingress vlan 40", "access", 1),
    ],
)
def test_span_destinations(lines, mode, ignored):
    parsed = Parsed(IOS + lines)
    assert (parsed.ports[GI1].mode, len(parsed.ignored)) == (mode, ignored)


@pytest.mark.parametrize(
    ("platform", "text", "limit", "is_exact"),
    [
        ("cisco-ios", f"{IOS} storm-control multicast level 0.00", (0, "percent"), True),
        ("cisco-ios", f"{IOS} storm-control multicast level pps 1.5k 1k", (1500, "pps"), True),
        ("cisco-ios", f"{IOS} storm-control multicast level bps 10m", (1e7, "bps"), True),
        ("cisco-ios", f"{IOS} storm-control multicast level 2.5", (2.5, "percent"), True),
        ("cisco-ios", f"{IOS} storm-control multicast level 100.00", None, True),
        (
            "cisco-ios",
            f"{IOS} storm-control multicast level 1\n no storm-control multicast level",
            None,
            True,
        ),
        (
            "cisco-ios",
            f"{IOS} storm-control multicast level 1\n storm-control action shutdown",
            (1, "percent"),
            False,
        ),
        ("cisco-nxos", "interface Ethernet1/1\n storm-control multicast level 1", (1, "percent"), False),
        (
            "cisco-nxos",
            "interface Ethernet1/1\n speed 10000\n storm-control multicast level 1",
            (1, "percent"),
            True,
        ),
        ("aos-cx", "interface 1/1/1\n rate-limit multicast 64 kbps", (64000, "bps"), True),
        ("comware", f"interface {GI1}\n multicast-suppression pps 90", (90, "pps"), False),
    ],
)
def test_storm_control(platform, text, limit, is_exact):
    parsed = Parsed(text, platform)
    (port,) = parsed.ports.values()
    assert port.storm_control == (limit and StormLimit(level=limit[0], unit=limit[1]))
    has_bandwidth = port.storm_control is not None and port.storm_control.rate_bps is not None
    assert (has_bandwidth or not parsed.ignored) is is_exact
    assert parsed.ignored or not has_bandwidth, "a scenario cannot express a bandwidth limit"


@pytest.mark.parametrize("action", ["", " deny\n", " permit\n"])
def test_igmp_profile_denies_its_range_or_the_complement(action):
    parsed = Parsed(f"ip igmp profile 5\n{action} range 239.1.0.3 239.1.1.9\n{IOS} ip igmp filter 5")
    prefixes = [IPv4Network(prefix) for prefix in parsed.ports[GI1].refused_groups]
    for group, is_in_range in {
        "239.1.0.2": False,
        "239.1.0.3": True,
        "239.1.1.9": True,
        "239.1.1.10": False,
    }.items():
        assert any(IPv4Address(group) in prefix for prefix in prefixes) is (
            is_in_range != ("permit" in action)
        )
    assert parsed.ignored == []


ACLS = {
    "cisco-ios": (
        "ip access-list extended A\n remark first\n"
        " 20 deny udp 10.0.0.0 0.0.0.255 host 239.1.1.1 range 5404 5405 log\n"
        f" 10 deny 2 any any\n permit ip any any\n{IOS} ip access-group A in"
    ),
    "cisco-nxos": (
        "ip access-list A\n 10 deny igmp any any\n 20 deny udp 10.0.0.0/24 239.1.1.1/32 range 5404 5405\n"
        " 30 permit ip any any\ninterface Ethernet1/1\n ip port access-group A in"
    ),
    "procurve": (
        'ip access-list extended "A"\n 10 deny igmp 0.0.0.0 255.255.255.255 0.0.0.0 255.255.255.255\n'
        " 20 deny udp 10.0.0.0 0.0.0.255 239.1.1.1 0.0.0.0 range 5404 5405\n 30 permit ip any any\n exit\n"
        'interface 1\n ip access-group "A" in'
    ),
    "aos-cx": (
        "access-list ip A\n 10 deny igmp any any\n"
        " 20 deny udp 10.0.0.0/255.255.255.0 239.1.1.1 range 5404 5405\n"
        " 30 permit any any any count\ninterface 1/1/1\n apply access-list ip A in"
    ),
    "comware": (
        "acl advanced name A\n rule 0 deny igmp\n"
        " rule 5 deny udp source 10.0.0.0 0.0.0.255 destination 239.1.1.1 0"
        f" destination-port range 5404 5405\n#\ninterface {GI1}\n packet-filter name A inbound"
    ),
    "cisco-sg": (
        "ip access-list extended A\npermit ip any any ace-priority 60\ndeny igmp any any ace-priority 20\n"
        "deny udp 10.0.0.0 0.0.0.255 any 239.1.1.1 0.0.0.0 5404-5405 ace-priority 40\nexit\n"
        "interface gigabitethernet1\n service-acl input A"
    ),
    "fastpath": (
        "ip access-list A\ndeny igmp any any\ndeny udp 10.0.0.0 0.0.0.255 host 239.1.1.1 range 5404 5405\n"
        "permit every\nexit\ninterface 0/1\nip access-group A in 1"
    ),
    "junos-els": "".join(
        f"set firewall family ethernet-switching filter A term {term}\n"
        for term in (
            "a from ip-protocol igmp",
            "a then discard",
            "b from ip-protocol udp",
            "b from ip-source-address 10.0.0.0/24",
            "b from ip-destination-address 239.1.1.1/32",
            "b from destination-port 5404-5405",
            "b then discard",
            "c then accept",
        )
    )
    + f"{JUNOS}filter input A",
}


@pytest.mark.parametrize("platform", ACLS)
def test_access_list_is_parsed_identically_on_every_platform(platform):
    parsed = Parsed(ACLS[platform], platform)
    (port,) = parsed.ports.values()
    entries = parsed.device.acls[port.acl_in]
    assert entries == (
        AclEntry(action="deny", protocol="igmp"),
        AclEntry(
            action="deny",
            protocol="udp",
            source="10.0.0.0/24",
            destination="239.1.1.1/32",
            destination_ports="5404-5405",
        ),
        AclEntry(action="permit"),
    )
    assert "udp" in parsed.text[entries[1].line]
    assert (parsed.source(port, "acl_in"), parsed.ignored) == (parsed.text[-1], [])


@pytest.mark.parametrize(
    "entry",
    [
        "permit tcp any any established",
        "deny igmp any any host-query",
        "deny ip 10.0.0.1 0.255.0.0 any",
        "deny udp any any eq frobnicate",
        "permit ip object-group SERVERS any",
        "deny ip any any time-range NIGHT",
        "deny",
        "10",
    ],
)
def test_one_inexact_entry_excludes_whole_access_list(entry):
    parsed = Parsed(f"ip access-list extended A\n {entry}\n deny igmp any any\n{IOS} ip access-group A in")
    assert (parsed.device.acls, parsed.ports[GI1].acl_in) == ({}, "")
    assert {entry, "deny igmp any any", "ip access-group A in"} <= set(parsed.ignored)


def test_an_access_list_that_a_policy_also_uses_remains_an_assumption():
    policy = "policy-map P\n class C\n  drop\nclass-map C\n match access-group 7\n"
    parsed = Parsed(f"access-list 7 permit any\n{policy}{IOS} ip access-group 7 in\n service-policy input P")
    assert "access-list 7 permit any" in parsed.ignored


@pytest.mark.parametrize(
    ("platform", "text"),
    [
        (
            "cisco-ios",
            (
                "access-list 100 permit igmp any any\nvlan access-map M 20\n action forward\n"
                "vlan access-map M 10\n"
                f" match ip address 100\n action drop\n{IOS}vlan filter M vlan-list 40"
            ),
        ),
        (
            "aos-cx",
            (
                "access-list ip A\n 1 deny igmp any any\n 2 permit any any any\ninterface 1/1/1\n"
                " vlan access 40\n"
                "vlan 40\n apply access-list ip A in"
            ),
        ),
        (
            "routeros",
            (
                "/interface bridge\nadd name=br\n/interface bridge port\nadd bridge=br interface=ether1\n"
                "/interface ethernet switch rule\n"
                'add new-dst-ports="" ports=ether1 protocol=igmp switch=switch1'
            ),
        ),
    ],
)
def test_a_filter_that_may_drop_more_is_applied_but_remains_an_assumption(platform, text):
    parsed = Parsed(text, platform)
    (port,) = parsed.ports.values()
    assert parsed.device.acls[port.acl_in] == (
        AclEntry(action="deny", protocol="igmp"),
        AclEntry(action="permit"),
    )
    assert parsed.source(port, "acl_in") == parsed.text[-1] in parsed.ignored


@pytest.mark.parametrize(("enabled", "is_down"), [("dot1x system-auth-control\n", True), ("", False)])
def test_a_port_that_is_never_authorised_is_down(enabled, is_down):
    parsed = Parsed(f"{enabled}interface 0/1\ndot1x port-control force-unauthorized", "fastpath")
    assert parsed.ports["0/1"].is_down is is_down


def test_access_lists_of_an_svi():
    svi = "interface Vlan40\n shutdown\n ip access-group 7 in\n ip access-group 7 out"
    parsed = Parsed(f"access-list 7 permit 10.0.0.9\n{svi}")
    routed = parsed.device.routed["Vlan40"]
    assert (routed.acl_in, routed.acl_out, parsed.source(routed, "state")) == ("7", "", "shutdown")
    assert (parsed.device.acls["7"], parsed.ignored) == (
        (AclEntry(action="permit", source="10.0.0.9/32"),),
        [],
    )

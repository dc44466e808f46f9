"""The spanning tree statements and platform defaults that decide how long a port blocks after link-up."""

import pytest

from _mcast.config.tree_timers import port_delay_s
from _mcast.scenario.sections.switch_tree import SwitchTree
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import PLATFORMS, read
from _mcast_site.ingest.draft.switches.spanning_tree import tree_keys
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.port_trees import DEFAULTS, port_tree
from _mcast_site.model.switchports import switchports
from tests.tokens.check import lost_tokens
from tests.tokens.formats import PARSERS
from tests.tokens.mutations import Sample, mutations

ACCESS = "interface Ethernet1| switchport access vlan 10"
TRUNK = "interface Ethernet1| switchport mode trunk| switchport trunk allowed vlan 10,20"
PROCURVE = "vlan 10| untagged 1| exit"
CX = "interface 1/1/1| no routing| vlan access 10"
OS9 = "interface TenGigabitEthernet 0/1| switchport"
OS9_RSTP = "protocol spanning-tree rstp| no disable|!"
OS10 = "interface ethernet1/1/1| switchport access vlan 10"
JUNOS = "set interfaces ge-0/0/1 unit 0 family ethernet-switching vlan members 10"
VRP = "interface GigabitEthernet1/0/1| port link-type access"
ICX = "vlan 10 by port| untagged ethe 1/1/1"
MIKROTIK = "/interface bridge|add name=br {}|/interface bridge port|add bridge=br interface=ether1 {}"
CASES = [
    ("cisco-ios", ACCESS, 30),
    ("cisco-ios", f"spanning-tree mode rapid-pvst|{ACCESS}", 30),
    ("cisco-ios", f"{ACCESS}| spanning-tree portfast edge", 0),
    ("cisco-ios", f"{ACCESS}| spanning-tree portfast| no spanning-tree portfast", 30),
    ("cisco-ios", f"{TRUNK}| spanning-tree portfast", 30),
    ("cisco-ios", f"{TRUNK}| spanning-tree portfast trunk", 0),
    ("cisco-ios", f"spanning-tree portfast default|{ACCESS}", 0),
    ("cisco-ios", f"spanning-tree portfast default|{TRUNK}", 30),
    ("cisco-ios", f"spanning-tree portfast default|{ACCESS}| spanning-tree portfast disable", 30),
    ("cisco-ios", f"spanning-tree portfast bpduguard default|{ACCESS}", 30),
    ("cisco-ios", f"{ACCESS}| spanning-tree bpdufilter enable", 30),
    ("cisco-ios", f"no spanning-tree vlan 10|{ACCESS}", 0),
    ("cisco-ios", f"no spanning-tree vlan 10|{TRUNK}", 30),
    ("cisco-ios", f"spanning-tree vlan 10 forward-time 4|{ACCESS}", 8),
    ("cisco-ios", f"spanning-tree vlan 10 forward-time 3|{ACCESS}", 30),
    ("cisco-ios", f"spanning-tree mode mst|spanning-tree vlan 10 forward-time 4|{ACCESS}", 30),
    ("cisco-ios", f"spanning-tree mst forward-time 9|spanning-tree mode mst|{ACCESS}", 18),
    ("cisco-nxos", f"{TRUNK}| spanning-tree port type edge", 30),
    ("cisco-nxos", f"{TRUNK}| spanning-tree port type edge trunk", 0),
    ("cisco-nxos", f"spanning-tree port type edge default|{ACCESS}", 0),
    ("arista-eos", TRUNK, 3),
    ("arista-eos", f"{TRUNK}| spanning-tree portfast", 0),
    ("arista-eos", f"{ACCESS}| no spanning-tree portfast auto", 30),
    ("arista-eos", f"spanning-tree mode none|{ACCESS}", 0),
    ("cisco-sg", "interface gi1| switchport access vlan 10| no spanning-tree portfast", 30),
    ("procurve", PROCURVE, 0),
    ("procurve", f"{PROCURVE}|spanning-tree", 3),
    ("procurve", f"{PROCURVE}|spanning-tree|no spanning-tree 1 auto-edge-port", 30),
    ("procurve", f"{PROCURVE}|spanning-tree|spanning-tree force-version stp-compatible", 30),
    ("procurve", f"{PROCURVE}|spanning-tree|spanning-tree 1 admin-edge-port", 0),
    ("procurve", f"{PROCURVE}|spanning-tree|spanning-tree 1 bpdu-filter", 0),
    ("aos-cx", f"spanning-tree|{CX}", 3),
    ("aos-cx", f"spanning-tree|{CX}| spanning-tree port-type admin-edge", 0),
    ("dell-os9", f"protocol spanning-tree rstp|!|{OS9}", 0),
    ("dell-os9", f"{OS9_RSTP}|{OS9}| spanning-tree rstp edge-port bpduguard", 0),
    ("dell-os9", f"{OS9_RSTP}|{OS9}| spanning-tree mstp edge-port", 30),
    ("dell-os10", f"{OS10}| spanning-tree disable", 0),
    ("fastpath", "interface 0/1|no spanning-tree auto-edge|exit", 30),
    ("fastpath", "interface 0/1|spanning-tree edgeport|exit", 0),
    ("junos", JUNOS, 0),
    ("junos", f"{JUNOS}|set protocols rstp forward-delay 10", 20),
    ("junos", f"{JUNOS}|set protocols rstp interface ge-0/0/1.0 disable", 0),
    ("junos-els", f"{JUNOS}|set protocols rstp interface all", 30),
    ("junos-els", f"{JUNOS}|set protocols rstp interface ge-0/0/1 edge", 0),
    ("junos-els", f"{JUNOS}|set protocols rstp interface ge-0/0/9", 0),
    ("comware", f" stp global enable| stp timer forward-delay 1000|#|{VRP}", 20),
    ("comware", f" stp global enable|#|{VRP}| undo stp enable", 0),
    ("comware", f"{VRP}| stp enable", 0),
    ("huawei", f"stp edged-port default|#|{VRP}", 0),
    ("huawei", f"stp edged-port default|#|{VRP}| stp edged-port disable", 30),
    ("fastiron", f"{ICX}| no spanning-tree|!", 0),
    ("fastiron", f"{ICX}| spanning-tree 802-1w|!", 30),
    ("routeros", MIKROTIK.format("", ""), 3),
    ("routeros", MIKROTIK.format("", "edge=yes"), 0),
    ("routeros", MIKROTIK.format("forward-delay=5s", "edge=no"), 10),
    ("routeros", MIKROTIK.format("protocol-mode=stp", ""), 30),
    ("routeros", MIKROTIK.format("protocol-mode=none", ""), 0),
]


def only_port(platform, text):
    found = read(text.replace("|", "\n"), platform=platform)
    (port,) = switchports(found.device).values()
    return port_tree(found.device, port, member_vlans(port))


@pytest.mark.parametrize(("platform", "text", "delay_s"), CASES)
def test_port_blocks_for_the_time_that_its_platform_and_settings_give(platform, text, delay_s):
    tree = only_port(platform, text)
    settings = SwitchTree.model_validate({**tree_keys(tree), "portfast": not tree.blocks})
    drafted_s = port_delay_s(
        settings.forward_delay, blocks=not settings.portfast, auto_edge=settings.auto_edge
    )
    assert drafted_s == tree.host_delay_s(tree.forward_delay_s) == delay_s


def test_every_switch_platform_has_defaults():
    assert {platform.name for platform in PLATFORMS if platform.profile} == DEFAULTS.keys()


@pytest.mark.parametrize(
    ("platform", "text", "assumed"),
    [
        ("cisco-ios", ACCESS, set()),
        ("aos-cx", CX, {"runs"}),
        ("aos-cx", f"spanning-tree|{CX}", {"auto_edge"}),
        ("aos-cx", f"{CX}| spanning-tree port-type admin-edge", set()),
        ("dell-os10", f"{OS10}| spanning-tree disable", set()),
    ],
)
def test_unconfirmed_default_is_assumed_only_if_it_decides_the_delay(platform, text, assumed):
    assert only_port(platform, text).assumed == assumed


def test_edge_statement_is_used_but_remains_visible_to_the_table_of_effects():
    coverage = read(f"{ACCESS}| spanning-tree portfast".replace("|", "\n"), platform="cisco-ios").coverage
    assert coverage.fate(coverage.lines[2]) is LineStatus.USED
    assert coverage.unstored(coverage.lines[2])


@pytest.mark.parametrize(
    ("platform", "text"),
    [
        ("cisco-ios", f"spanning-tree mode rapid-pvst|spanning-tree vlan 10 max-age 12|{ACCESS}"),
        ("cisco-nxos", f"{ACCESS}| spanning-tree port type normal"),
        ("arista-eos", f"spanning-tree forward-time 9|{ACCESS}| no spanning-tree portfast auto"),
        ("comware", " stp mode rstp| stp timer max-age 1200"),
        ("procurve", "vlan 10| untagged 1-3| exit|no spanning-tree 1-2 auto-edge-port"),
        ("junos", f"{JUNOS}|set protocols rstp max-age 12|set protocols rstp forward-delay 10"),
        ("routeros", MIKROTIK.format("protocol-mode=stp forward-delay=5s", "edge=no")),
    ],
)
def test_every_token_of_a_spanning_tree_statement_is_stored_or_marked(platform, text):
    edits = mutations([Sample("tree", tuple(text.split("|")))], 1)
    own = [edit for edit in edits if any(word in edit.original for word in ("spanning", "stp", "edge"))]
    assert own
    assert [str(edit) for edit in lost_tokens(platform, PARSERS[platform], own)] == []

"""The host model follows the network tool."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.attachments import FrameTracer
from _mcast_site.model.host_settings.defaults import is_default, resolve_settings
from _mcast_site.model.host_settings.reloads import kept_mtus, kept_options
from _mcast_site.model.host_settings.tool_doubts import tool_doubts
from _mcast_site.model.host_settings.tools import ANY_IFUPDOWN, IFUPDOWN2

BRIDGE = "auto br0\niface br0 inet static\n address 10.0.0.1/24\n bridge-ports eno1\n"
JUMBO_CARD = "iface eno1 inet manual\n mtu 9000\n"
VLAN = "iface eno1 inet manual\nauto vlan2\niface vlan2 inet manual\n vlan-raw-device eno1\n mtu 9000\n"
BOND = "auto bond0\niface bond0 inet manual\n bond-slaves eno1 eno2\n bond-mode {}\n"
ARP = " bond-arp-interval 200\n bond-arp-ip-target 10.0.0.9\n"
NETPLAN = "network:\n  version: 2\n  ethernets:\n    eno1: {}\n"


@pytest.mark.parametrize(
    ("text", "tools"),
    [
        (BRIDGE, ANY_IFUPDOWN),
        (BRIDGE + " bridge-vids 2\n", IFUPDOWN2),
        (BRIDGE.replace("br0", "vmbr0"), IFUPDOWN2),
        (BRIDGE.replace("br0", "vmbr0").replace("-", "_"), ANY_IFUPDOWN),
    ],
)
def test_ordinary_file_has_no_doubt_whether_or_not_it_identifies_its_tool(text, tools):
    device = read(text).device
    assert device.tooling.candidates == tools
    assert not list(tool_doubts(device))


@pytest.mark.parametrize(
    ("text", "tool", "mtus"),
    [
        (BRIDGE + " mtu 9000\n", "ifupdown", {"br0": 9000, "eno1": 9000}),
        (BRIDGE + " mtu 9000\n", "ifupdown2", {"br0": 9000, "eno1": 1500}),
        (BRIDGE + " up ip link set br0 mtu 9000\n", "ifupdown", {"br0": 9000, "eno1": 1500}),
        (JUMBO_CARD + BRIDGE, "ifupdown", {"br0": 1500, "eno1": 1500}),
        (JUMBO_CARD + BRIDGE, "ifupdown2", {"br0": 1500, "eno1": 9000}),
        (VLAN, "ifupdown", {"vlan2": 9000, "eno1": 9000}),
        (VLAN, "ifupdown2", {"vlan2": 1500, "eno1": 1500}),
        (NETPLAN + "  vlans: {vlan2: {id: 2, link: eno1, mtu: 9000}}\n", "", {"vlan2": 9000, "eno1": 9000}),
    ],
)
def test_mtus_follow_the_tool(text, tool, mtus):
    tracer = FrameTracer(read(text, network_tool=tool).device)
    assert {name: tracer.mtu(name) for name in mtus} == mtus


@pytest.mark.parametrize(
    ("text", "vague", "exact"),
    [
        (BOND.format("active-backup") + ARP, "", "ifupdown2"),
        (BOND.format("balance-xor") + ARP, "ifupdown2", "ifupdown2-3.9"),
        (BRIDGE + " bridge-mcquerier yes\n", "", "ifupdown"),
    ],
)
def test_naming_the_tool_resolves_a_disagreement(text, vague, exact):
    doubts = tool_doubts(read(text, network_tool=vague).device)
    assert {doubt.code for doubt in doubts} == {AssumptionCode.NETWORK_TOOL}
    assert not list(tool_doubts(read(text, network_tool=exact).device))


def test_bond_after_its_bridge_is_a_doubt_with_ifupdown():
    bridge, bond = BRIDGE.replace("eno1", "bond0"), BOND.format(1)
    assert [doubt.interface for doubt in tool_doubts(read(bridge + bond).device)] == ["bond0"]
    assert not list(tool_doubts(read(bond + bridge).device))
    assert not list(tool_doubts(read(bridge + bond, network_tool="ifupdown2").device))


def test_miimon_with_an_ignored_arp_monitor_is_a_doubt_with_ifupdown2():
    device = read(BOND.format(1) + ARP + " bond-miimon 100\n", network_tool="ifupdown2").device
    assert [doubt.code for doubt in tool_doubts(device)] == [AssumptionCode.ARP_MONITOR]


NETDEV = "[NetDev]\nName=bond0\nKind=bond\n[Bond]\nARPValidate=none\nMode="
KEYFILE = "[connection]\nid=bond0\ntype=bond\ninterface-name=bond0\n[bond]\nmode=active-backup\nmiimon=100\n"


@pytest.mark.parametrize(
    ("text", "settings"),
    [
        (NETDEV + "802.3ad\n", ["arp_validate"]),
        (NETDEV + "active-backup\n", []),
        (KEYFILE + "peer_notif_delay=250\n", ["peer_notif_delay"]),
        (KEYFILE + "peer_notif_delay=200\n", []),
    ],
)
def test_option_with_which_a_daemon_creates_no_bond_is_a_doubt(text, settings):
    assert [doubt.setting for doubt in tool_doubts(read(text).device)] == settings


@pytest.mark.parametrize(("mtu", "kept"), [(1500, []), (9000, ["br0"])])
def test_removed_bridge_mtu_is_kept_only_if_its_value_changes(mtu, kept):
    old, new = (read(text, network_tool="ifupdown").device for text in (f"{BRIDGE} mtu {mtu}\n", BRIDGE))
    assert list(kept_mtus(FrameTracer(old), FrameTracer(new))) == kept
    assert not list(kept_options(old, new))


def test_option_with_two_values_is_a_doubt():
    device = read(BOND.format(1) + " bond-miimon 0\n bond-miimon 100\n").device
    assert [doubt.setting for doubt in tool_doubts(device)] == ["bond-miimon"]


def test_renderer_in_a_later_file_enables_stp():
    text = NETPLAN + "  bridges: {br0: {interfaces: [eno1]}}\n"
    assert "stp" not in resolve_settings(read(text).device, "br0")
    assert resolve_settings(read(text + "network:\n  renderer: NetworkManager\n").device, "br0")["stp"]


@pytest.mark.parametrize(
    "entry", ["parameters: {miimon: 100}", "parameters: {mode: 1}", "renderer: NetworkManager"]
)
def test_netplan_setting_without_a_compared_row_is_not_understood(entry):
    coverage = read(f"{NETPLAN}  bonds:\n    bond0:\n      {entry}\n").coverage
    assert coverage.counts()[LineStatus.NOT_UNDERSTOOD] == 1


def test_default_startup_interval_is_a_quarter_of_the_query_interval():
    assert is_default("startup_interval", 31.25)
    assert not is_default("startup_interval", 31)

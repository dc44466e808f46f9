"""A fault that only the running state has gets a fix that consists of commands."""

import pytest

from _mcast_site.changes.planned.apply import apply_change
from _mcast_site.changes.planned.folder import planned_site, with_loaded_edits
from _mcast_site.ingest.host_files import find_host_files
from _mcast_site.ingest.live_commands import LIVE_NETWORK
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import FilePatch, HostCommands, SiteChange
from support.sites.collected_sites import INTERFACES, write_site
from support.sites.recorded_interfaces import RULES, link

FILE = "auto br0\niface br0 inet static\n address 10.0.0.3/24\n gateway 10.0.0.254\n bridge-ports eno1\n"
ROUTES = "default via 10.0.0.254 dev br0\n10.0.0.0/24 dev br0 proto kernel scope link src 10.0.0.3\n"
MAC = "02:00:00:00:03:01"


def load(folder, *, card=None, address="10.0.0.3/24", bridge="", texts=None):
    links = link("eno1", mac=MAC, **{"master": "br0", **(card or {})})
    links += link("br0", f"bridge stp_state 0 {bridge}", address=address, mac=MAC)
    links += link("veth100i0", "veth", master="br0", mac=MAC) + link("eno2", address="10.9.0.3/24", mac=MAC)
    outputs = {"ip -j -d -s -s link show": "", "ip -j address show": "", "ip -d address": links}
    outputs |= {"ip route show table all": ROUTES, INTERFACES: FILE, **(texts or {})}
    return load_site([str(write_site(folder, [(3,)], {3: outputs}))])


def plan(site, command):
    return apply_change(SiteChange(edits=(HostCommands(device="n3", commands=(command,)),)), site)


def fixed_host(site, command):
    """Return the host after a command, and its file of commands."""
    change = plan(site, command)
    assert not change.obstacles
    new = with_loaded_edits(site, planned_site(change, site))
    (host,) = new.hosts
    (file,) = (file for file in find_host_files(new, host) if file.path == LIVE_NETWORK)
    return host, file


@pytest.mark.parametrize(
    ("fault", "command", "undo"),
    [
        ({"card": {"mtu": 1400}}, "ip link set eno1 mtu 1500", "ip link set dev eno1 mtu 1400"),
        ({"card": {"master": ""}}, "ip link set eno1 master br0", "ip link set dev eno1 nomaster"),
        ({"card": {"flags": "BROADCAST,MULTICAST"}}, "ip link set eno1 up", "ip link set dev eno1 down"),
        (
            {"address": "", "texts": {"ip route show table all": ""}},
            "ip address add 10.0.0.3/24 dev br0",
            "ip address del 10.0.0.3/24 dev br0",
        ),
        (
            {"texts": {"ip route show table all": f"{ROUTES}blackhole 10.0.0.1\n"}},
            "ip route del blackhole 10.0.0.1/32",
            None,
        ),
        (
            {"texts": {"ip rule": f"{RULES}100:\tfrom all prohibit\n"}},
            "ip rule del priority 100 prohibit",
            None,
        ),
    ],
)
def test_commands_restore_the_healthy_state(tmp_path, fault, command, undo):
    (healthy,) = load(tmp_path / "healthy").hosts
    host, file = fixed_host(load(tmp_path / "faulty", **fault), command)
    assert host.coverage.lines == healthy.coverage.lines
    assert file.undo[-1:] == ((undo,) if undo else ())  # A runbook takes the others from the archive.


def test_port_returns_to_its_bridge_with_its_vlans(tmp_path):
    texts = {
        INTERFACES: f"{FILE} bridge-vlan-aware yes\n bridge-vids 10-20\n",
        "bridge vlan show": "port  vlan-id\nbr0  1 PVID Egress Untagged\n",
    }
    site = load(tmp_path, card={"master": ""}, bridge="vlan_filtering 1", texts=texts)
    _, file = fixed_host(site, "ip link set eno1 master br0")
    assert file.settings[1:] == ("bridge vlan add dev eno1 vid 10-20",)


def test_guest_port_does_not_replace_a_detached_card(tmp_path):
    (host,) = load(tmp_path, card={"master": ""}).hosts
    assert "veth100i0" not in host.device.network.interfaces


@pytest.mark.parametrize(
    ("text", "command"),
    [
        (FILE.removeprefix("auto br0\n") + "auto eno2\niface eno2 inet manual\n", "ip link set br0 up"),
        (FILE, "ip link set eno1 mtu 9000"),
    ],
)
def test_command_that_a_reboot_would_revert_is_not_a_fix_by_itself(tmp_path, text, command):
    site = load(
        tmp_path, texts={INTERFACES: text, "ip route show table all": f"{ROUTES}blackhole 10.0.0.1\n"}
    )
    assert LIVE_NETWORK not in [
        edit.path for edit in plan(site, command).edits if isinstance(edit, FilePatch)
    ]


def test_rejecting_route_is_deleted_together_with_its_hook(tmp_path):
    texts = {
        INTERFACES: f"{FILE} post-up ip route add blackhole 10.0.0.1\n",
        "ip route show table all": f"{ROUTES}blackhole 10.0.0.1\n",
    }
    change = plan(load(tmp_path, texts=texts), "ip route del blackhole 10.0.0.1/32")
    assert {edit.path for edit in change.edits if isinstance(edit, FilePatch)} == {INTERFACES, LIVE_NETWORK}

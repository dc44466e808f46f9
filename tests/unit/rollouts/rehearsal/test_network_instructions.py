"""The files, activation commands and checks that a runbook prints for the network of a host."""

import pytest

from _mcast_site.ingest.configs.read import read
from _mcast_site.rollouts.procedures.instructions.kernel_checks import with_functions
from _mcast_site.rollouts.procedures.ordering.differences import network_differs
from _mcast_site.rollouts.procedures.ordering.steps import StepAction
from _mcast_site.rollouts.procedures.ordering.transients import list_phases
from tests.unit.rollouts.rehearsal.host_steps import (
    Node,
    failing,
    host_transition,
    lines_of,
    network_step,
    run_isolated,
)

INTERFACES, PROFILES = "n1/etc/network/interfaces", "n1/etc/NetworkManager/system-connections"
CARD = "auto eno1\niface eno1 inet static\n  address 10.0.0.1/24\n"
JUMBO = f"{CARD}  mtu 9000\n"
BOND = CARD.replace("eno1", "bond0") + "  bond-slaves eno1 eno2\n  bond-mode 802.3ad\n"
BRIDGE = "auto vmbr1\niface vmbr1 inet manual\n  bridge-ports eno3\n"
PLAIN_BRIDGE = BRIDGE.replace("vmbr1", "br1")
VLAN = "auto ring\niface ring inet static\n  address 10.1.0.1/24\n  vlan-raw-device eno3\n  vlan-id 20\n"
PROFILE = (
    "[connection]\nid=eno1\ntype=ethernet\ninterface-name=eno1\n[ipv4]\nmethod=manual\naddress1=10.0.0.1/24\n"
)
NETPLAN = "network:\n  version: 2\n  ethernets:\n    eno1:\n      addresses: [10.0.0.1/24]\n"
IFCFG = "DEVICE=eno1\nONBOOT=yes\nBOOTPROTO=none\nIPADDR=10.0.0.1\nPREFIX=24\n"
NETWORKD = "[Match]\nName=eno1\n[Network]\nAddress=10.0.0.1/24\n"


def installed(found):
    return [(file.path, file.mode) for block in found.commands for file in block.files]


@pytest.mark.parametrize(
    ("name", "old", "addition", "path", "mode", "command"),
    [
        (INTERFACES, CARD, "  mtu 9000\n", "/etc/network/interfaces", 0o644, "ip link set dev eno1 mtu 9000"),
        ("n1.interfaces", CARD, "  mtu 9000\n", "/etc/network/interfaces", 0o644, "ip link set"),
        (
            "n1/eno1.nmconnection",
            PROFILE,
            "[ethernet]\nmtu=9000\n",
            "/etc/NetworkManager/system-connections/eno1.nmconnection",
            0o600,
            "nmcli device reapply eno1",
        ),
        (
            "n1/01-site.yaml",
            NETPLAN,
            "      mtu: 9000\n",
            "/etc/netplan/01-site.yaml",
            0o600,
            "netplan apply",
        ),
        ("n1/ifcfg-eno1", IFCFG, "MTU=9000\n", "/etc/sysconfig/network-scripts/ifcfg-eno1", 0o644, "nmcli"),
        (
            "n1/10-eno1.network",
            NETWORKD,
            "[Link]\nMTUBytes=9000\n",
            "/etc/systemd/network/10-eno1.network",
            0o644,
            "networkctl reload",
        ),
    ],
)
def test_each_format_has_its_destination_tool_and_check(tmp_path, name, old, addition, path, mode, command):
    found = network_step(tmp_path, {name: old}, {name: old + addition})

    assert installed(found) == [(path, mode)]
    assert any(line.startswith(command) for line in lines_of(found.commands))
    assert "shows 'mtu 9000' ip -d link show dev eno1" in lines_of(found.checks)
    assert "ip link set dev eno1 mtu 1500" in lines_of(found.undo)


def test_only_the_added_profile_is_installed_and_activated(tmp_path):
    old = {f"{PROFILES}/eno1.nmconnection": PROFILE}
    added = PROFILE.replace("eno1", "eno2").replace("10.0.0", "10.1.0")

    found = network_step(tmp_path, old, old | {f"{PROFILES}/backup.nmconnection": added})

    assert installed(found) == [("/etc/NetworkManager/system-connections/backup.nmconnection", 0o600)]
    assert not any("eno1" in line for line in lines_of((*found.commands, *found.undo)))


def test_included_file_is_edited_instead_of_the_main_file(tmp_path):
    main, included = {INTERFACES: "source /etc/network/interfaces.d/*\n"}, f"{INTERFACES}.d/ring"

    found = network_step(tmp_path, main | {included: CARD}, main | {included: JUMBO})

    assert installed(found) == [("/etc/network/interfaces.d/ring", 0o644)]


def test_vlan_interface_is_deleted_before_its_id_changes(tmp_path):
    old = CARD + BRIDGE.replace("eno3", "none") + VLAN
    found = network_step(tmp_path, {INTERFACES: old}, {INTERFACES: old.replace("id 20", "id 30")}, "proxmox")

    for lines in (lines_of(found.commands), lines_of(found.undo)):
        assert lines[-2].startswith("ip link delete dev ring")
        assert lines[-1] == "ifreload -a"
    assert "shows 'id 30' ip -d link show dev ring" in lines_of(found.checks)


def booted(tmp_path, text):
    """Return a node, and a script that gives it the state of CARD and PLAIN_BRIDGE. Its ifup always fails."""
    node = Node(tmp_path / "node")
    node.write("/etc/network/interfaces", text)
    return node, (
        "ifup() { false; }; ifdown() { false; }\n"
        "ip link add br1 up type bridge; ip link add eno3 up master br1 type veth peer name eno1\n"
        "ip link set eno1 up; ip address add 10.0.0.1/24 dev eno1\n"
    )


@pytest.mark.lab
def test_each_check_passes_only_while_the_kernel_has_the_new_settings(tmp_path):
    old = CARD + PLAIN_BRIDGE
    querier = "  post-up echo 1 > /sys/class/net/br1/bridge/multicast_querier\n"
    new = JUMBO.replace("10.0.0.1", "10.0.0.7") + "  gateway 10.0.0.254\n" + PLAIN_BRIDGE + querier
    found = network_step(tmp_path, {INTERFACES: old}, {INTERFACES: new})
    node, boot = booted(tmp_path, old)
    checks = lines_of(found.checks)
    tests = [node.script(with_functions([line])) for line in checks if line.startswith(("shows ", "lacks "))]
    all_fail = "".join(map(failing, tests))
    commands, undo = node.script(lines_of(found.commands)), node.script(lines_of(found.undo))

    run_isolated(node, f"{boot}{all_fail}{commands}{commands}{node.script(checks)}{undo}{all_fail}")

    assert len(tests) == 5


@pytest.mark.lab
def test_bridge_with_a_guest_stops_the_step_before_any_change(tmp_path):
    found = network_step(tmp_path, {INTERFACES: CARD + PLAIN_BRIDGE}, {INTERFACES: CARD})
    node, boot = booted(tmp_path, CARD + PLAIN_BRIDGE)
    commands = node.script(lines_of(found.commands))

    run_isolated(node, f"{boot}ip link add veth100i0 master br1 type veth\n{failing(commands)}")
    assert node.read("/etc/network/interfaces") == CARD + PLAIN_BRIDGE

    assert "br1" not in run_isolated(node, f"{boot}{commands}ip link show")


def test_changed_hosts_file_is_installed(tmp_path):
    old = {INTERFACES: CARD, "n1/etc/hosts": "10.0.0.1 n1\n"}
    new = old | {"n1/etc/hosts": "10.0.0.1 n1\n10.0.0.9 nas\n"}

    transition = host_transition(tmp_path, old, new, StepAction.NETWORK)

    assert network_differs(transition.before, transition.after, "n1")
    assert installed(network_step(tmp_path, old, new)) == [("/etc/hosts", 0o644)]


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ({"n1.txt": f"root@n1:~# cat /etc/network/interfaces\n{CARD}"}, {"n1.txt": JUMBO}),
        ({"n1.yaml": NETPLAN}, {"n1.yaml": f"{NETPLAN}      mtu: 9000\n"}),
        ({INTERFACES: CARD}, {INTERFACES: CARD, "n1/etc/sysctl.d/igmp.conf": "net.ipv4.igmp_qrv = 3\n"}),
        ({INTERFACES: CARD}, {"n1/etc/netplan/01-site.yaml": NETPLAN}),
    ],
)
def test_change_that_no_command_can_install_is_an_obstacle(tmp_path, old, new):
    assert network_step(tmp_path, old, new).obstacles


@pytest.mark.parametrize(
    ("option", "restarts"),
    [
        ("lacp-rate 1", True),
        ("xmit-hash-policy layer3+4", True),
        ("lacp-rate 0", False),
        ("miimon 50", False),
    ],
)
def test_some_bond_options_restart_the_links(tmp_path, option, restarts):
    new = {INTERFACES: f"{BOND}  bond-{option}\n"}

    assert (
        bool(list_phases(host_transition(tmp_path, {INTERFACES: BOND}, new, StepAction.NETWORK))) is restarts
    )


def test_interface_outside_network_manager_uses_the_network_scripts(tmp_path):
    name, old = "n1/ifcfg-eno1", f"{IFCFG}NM_CONTROLLED=no\n"

    lines = lines_of(network_step(tmp_path, {name: old}, {name: f"{old}MTU=9000\n"}).commands)

    assert "ip link set dev eno1 mtu 9000" in lines
    assert not any("nmcli" in line for line in lines)


def test_hotplug_interface_is_started_although_the_reload_skips_it(tmp_path):
    old = BRIDGE + CARD.replace("auto", "allow-hotplug")

    found = network_step(tmp_path, {INTERFACES: old}, {INTERFACES: f"{old}  mtu 9000\n"}, "proxmox")

    assert lines_of(found.commands)[-2:] == ["ifreload -a", "ifup eno1"]


def test_profile_without_a_default_route_leaves_the_gateway_of_another_profile():
    routed = PROFILE.replace("/24", "/24,10.0.0.254")
    unrouted = PROFILE.replace("eno1", "eno2").replace("10.0.0", "10.1.0") + "never-default=true\n"

    assert len(read(routed + unrouted).device.routes) == 1
    assert read(f"{routed}never-default=true\n").device.routes == []


def test_included_file_of_a_pvereport_is_edited_in_its_own_place(tmp_path):
    def report(text):
        head = "==== general system info ====\n\n# hostname\nn1\n\n==== info about network ====\n\n"
        main = f"# cat /etc/network/interfaces\n{BRIDGE}source /etc/network/interfaces.d/*\n\n"
        return {"report.txt": f"{head}{main}# cat /etc/network/interfaces.d/ring\n{text}\n"}

    found = network_step(tmp_path, report(CARD), report(JUMBO))

    assert installed(found) == [("/etc/network/interfaces.d/ring", 0o644)]


def test_bridge_leaves_the_vlan_of_a_removed_interface(tmp_path):
    old = f"{CARD}{BRIDGE}  bridge-vlan-aware yes\n  bridge-vids 2-100\n"
    new = f"{old}auto vmbr1.30\niface vmbr1.30 inet static\n  address 10.30.0.1/24\n"

    undo = lines_of(network_step(tmp_path, {INTERFACES: old}, {INTERFACES: new}).undo)

    assert any(line.startswith("bridge vlan delete dev vmbr1 vid 30 self") for line in undo)

"""An import keeps every corosync link and the quorum device, and never adds redundancy silently."""

import re
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.plan.build import build_all
from _mcast.plan.resolve.reachability import breadth_first_search
from _mcast.plan.topology.next_hops import Routes
from _mcast.scenario.loader import load
from _mcast.scenario.source import read, to_data
from _mcast_site.ingest.configs.read import read as read_configuration
from _mcast_site.search.fix.candidates import candidate_changes

OUTPUT = Path("out.scenario.yaml")
NODES = (1, 2)
JUNOS = "set interfaces ae0 aggregated-ether-options lacp"


def iface(name, address="", *options):
    lines = [f"address {address}"] if address else []
    body = "".join(f"    {line}\n" for line in (*lines, *options))
    return f"auto {name}\niface {name} inet {'static' if address else 'manual'}\n{body}\n"


LINK0, LINK1 = "10.10.0.#/24", "172.16.1.#/28"
LACP = iface("bond0", "", "bond-slaves eno1 eno2", "bond-mode 802.3ad", "bond-miimon 200")
BACKUP = iface("bond0", "", "bond-slaves eno1 eno2", "bond-mode active-backup", "bond-miimon 100")
AWARE = iface("vmbr0", "", "bridge-ports bond0", "bridge-vlan-aware yes", "bridge-vids 2-4094")
MANAGEMENT = iface("vmbr1", "192.168.5.#/24", "gateway 192.168.5.254", "bridge-ports eno3")
HOSTS = {
    "cards": iface("eno1", LINK0) + iface("eno2", LINK1) + MANAGEMENT,
    "bridges": iface("vmbr0", LINK0, "bridge-ports eno1") + iface("vmbr1", LINK1, "bridge-ports eno2"),
    "vlans on a bond": LACP + iface("bond0.10", LINK0) + iface("bond0.20", LINK1),
    "vlans on a bridge": LACP + AWARE + iface("vmbr0.10", LINK0) + iface("vmbr0.20", LINK1),
    "backup bond": BACKUP + iface("bond0.10", LINK0) + iface("bond0.20", LINK1),
    "bond and card": LACP + AWARE + iface("vmbr0.10", LINK0) + iface("eno3", LINK1),
    "card and bond": iface("eno3", LINK0) + LACP + iface("bond0.20", LINK1),
    "alias": iface("eno1", LINK0) + iface("eno1:1", LINK1),
    "two addresses": iface("vmbr0", LINK0, f"address {LINK1}", "bridge-ports eno1"),
    "none": "",
}


def port(name, description, *options):
    return f"interface {name}\n description {description}\n" + "".join(f" {line}\n" for line in options)


def access(slot, card, vlan):
    options = ("switchport mode access", f"switchport access vlan {vlan}")
    return "".join(port(f"GigabitEthernet{slot}/{n}", f"pve{n} {card}", *options) for n in NODES)


def trunks(card):
    return "".join(port(f"GigabitEthernet0/{n}", f"pve{n} {card}", "switchport mode trunk") for n in NODES)


def channels(*options):
    text = ""
    for n in NODES:
        text += port(f"Port-channel{n}", f"pve{n} bond0", "switchport mode trunk")
        for slot in (1, 2):
            lines = ("switchport mode trunk", f"channel-group {n} mode active", *options)
            text += port(f"GigabitEthernet{slot}/{n}", f"pve{n} eno{slot}", *lines)
    return text


SWITCHES = {
    "two": {"alder": access(0, "eno1", 10), "birch": access(0, "eno2", 20)},
    "two, flat": {"alder": access(0, "eno2", 1), "birch": access(0, "eno1", 1)},
    "one": {"alder": access(0, "eno2", 20) + access(1, "eno1", 10)},
    "first only": {"alder": access(0, "eno1", 10)},
    "unlabelled": {"alder": access(0, "a", 1), "birch": access(0, "b", 1)},
    "labelled": {"alder": access(0, "ring1", 20), "birch": access(0, "ring0", 10)},
    "channels": {"alder": channels()},
    "channels and one": {"alder": channels(), "birch": access(0, "eno3", 1)},
    "no card names": {"alder": re.sub(r" (eno.|bond0)", "", channels()), "birch": access(0, "a", 10)},
    "trunks": {
        "alder": trunks("eno1") + port("GigabitEthernet0/9", "birch", "switchport mode trunk"),
        "birch": trunks("eno2") + port("GigabitEthernet0/9", "alder", "switchport mode trunk"),
    },
    "none": {},
}


def corosync(qnetd):
    nodes = "".join(
        f"  node {{\n    name: pve{n}\n    nodeid: {n}\n    quorum_votes: 1\n"
        f"    ring0_addr: 10.10.0.{n}\n    ring1_addr: 172.16.1.{n}\n  }}\n"
        for n in NODES
    )
    device = f"  device {{\n    model: net\n    votes: 1\n    net {{\n      host: {qnetd}\n    }}\n  }}\n"
    return (
        f"nodelist {{\n{nodes}}}\nquorum {{\n  provider: corosync_votequorum\n{device if qnetd else ''}}}\n"
        "totem {\n  cluster_name: pve\n  link_mode: passive\n  secauth: on\n  version: 2\n}\n"
    )


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def site(host, switches, qnetd=""):
    files = {"corosync.conf": corosync(qnetd)}
    files |= {f"pve{n}.interfaces": HOSTS[host].replace("#", str(n)) for n in NODES if HOSTS[host]}
    for name, ports in (SWITCHES[switches] if isinstance(switches, str) else switches).items():
        files[f"{name}.cfg"] = f"version 15.2\nhostname {name}\nvlan 10\nvlan 20\n{ports}end\n"
    return files


def imported(host, switches, qnetd=""):
    """Import a site, and return its plan and the reasons of its guesses."""
    files = site(host, switches, qnetd)
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")
    assert execute(["import", *files, "-o", str(OUTPUT)]) == 0
    entries = to_data(read(OUTPUT)).get("assumptions", ())
    entries = [entry for entry in entries if "fencing policy" not in entry["reason"]]
    return build_all(OUTPUT)[0], [entry["reason"] for entry in entries if entry["kind"] == "guess"]


def ends(plan, link):
    return [plan.host(name) for name in plan.tools[0].endpoints(plan.tools[0].knet.links[link])]


def domains(plan, host):
    """Return the broadcast domains that an interface is connected to."""
    pairs = [pair for link in plan.links for pair in ((link.a[0], link.b[0]), (link.b[0], link.a[0]))]
    return set(breadth_first_search(host.switch, lambda here: (b for a, b in pairs if a == here)))


def switches_of(plan, host):
    return {plan.switch(name).chassis for name in domains(plan, host)} & {"alder", "birch", "sw1"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("host", "switches", "expected", "guess"),
    [
        ("cards", "two", [{"alder"}, {"birch"}], ""),
        ("cards", "two, flat", [{"birch"}, {"alder"}], ""),
        ("cards", "one", [{"alder"}, {"alder"}], ""),
        ("cards", "first only", [{"alder"}, {"alder"}], "placed on the same switch as link 0"),
        ("cards", "unlabelled", [{"alder"}, {"birch"}], "first unused port is assumed"),
        ("cards", "none", [{"sw1"}, {"sw1"}], "placed on the same switch as link 0"),
        ("bridges", "two", [{"alder"}, {"birch"}], ""),
        ("card and bond", "no card names", [{"birch"}, {"alder"}], "VLAN 10 is assumed"),
        ("alias", "two", [{"alder"}, {"alder"}], "shared cable is not simulated"),
        ("two addresses", "two", [{"alder"}, {"alder"}], ""),
        ("none", "labelled", [{"birch"}, {"alder"}], "assumed to have its own network card"),
        ("none", "none", [{"sw1"}, {"sw1"}], "no usable prefix length"),
        ("vlans on a bond", "channels", [{"alder"}, {"alder"}], ""),
        ("vlans on a bond", "none", [{"sw1"}, {"sw1"}], "shared cable is not simulated"),
        ("vlans on a bridge", "channels", [{"alder"}, {"alder"}], ""),
        ("backup bond", "trunks", [{"alder", "birch"}] * 2, ""),
        ("bond and card", "channels and one", [{"alder"}, {"birch"}], ""),
    ],
)
def test_each_link_is_on_its_own_switches(host, switches, expected, guess):
    plan, guesses = imported(host, switches)
    for link, prefix in enumerate(("10.10.0", "172.16.1")):
        first, second = ends(plan, link)
        assert [str(first.address), str(second.address)] == [f"{prefix}.1", f"{prefix}.2"]
        assert first.up
        assert second.switch in domains(plan, first)
        assert switches_of(plan, first) == expected[link]
    assert any(guess in reason for reason in guesses) if guess else not guesses


def test_two_vlans_of_one_bond_share_its_port_and_keep_its_settings():
    plan, _ = imported("vlans on a bond", "channels")
    first, second = ends(plan, 0)[0], ends(plan, 1)[0]
    assert {plan.port_label(host.switch, host.port) for host in (first, second)} == {"Port-channel1"}
    assert str(plan.address_of(second)) == "172.16.1.1/28"
    bond = to_data(read(OUTPUT))["network"]["nodes"]["pve1"]["nics"]["link1"]["bond"]
    assert (bond["mode"], bond["miimon"]) == ("802.3ad", "200ms")


@pytest.mark.parametrize(
    ("host", "qnetd", "source", "guess"),
    [
        ("cards", "172.16.1.9", "172.16.1.1", "names qnetd, so it is placed on birch"),
        ("cards", "192.168.5.9", "192.168.5.1", "names qnetd"),
        ("cards", "203.0.113.9", "192.168.5.1", "the nodes' default gateway"),
        ("bridges", "203.0.113.9", "10.10.0.1", "does not show the route"),
        ("none", "witness.example.org", "10.10.0.1", "its address is unknown"),
    ],
)
def test_quorum_device_path_follows_host_routes(host, qnetd, source, guess):
    plan, guesses = imported(host, "two", qnetd)
    server, node = plan.host(plan.tools[0].qnetd_host), plan.host("pve1")
    routes = Routes(plan.hosts, plan.switches, plan.links)
    assert plan.tools[0].hosts == ("pve1", "pve2")
    assert qnetd in {str(server.address), f"{server.name}.example.org"}
    assert str(plan.host(routes.interface(node, server.address)).address) == source
    assert not routes.lacks_gateway(node, server)
    assert any(guess in reason for reason in guesses)


@pytest.mark.slow
def test_a_second_import_changes_nothing_and_reports_a_moved_link(capsys):
    imported("cards", "two", "203.0.113.9")
    before = OUTPUT.read_text(encoding="utf-8")
    imported("cards", "two", "203.0.113.9")
    assert OUTPUT.read_text(encoding="utf-8") == before
    capsys.readouterr()
    moved = {"alder": access(0, "eno1", 10) + access(1, "eno2", 20), "birch": access(0, "spare", 20)}
    imported("cards", {**moved, "birch": moved["birch"].replace("pve", "old")}, "203.0.113.9")
    assert "interface link1 of pve1" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("text", "rate"),
    [
        (f"version 15.2\nhostname a\n{channels()}", "slow"),
        (f"version 15.2\nhostname a\n{channels('lacp rate fast')}", "fast"),
        (
            f"version 15.2\nhostname a\n{channels('lacp rate fast')}".replace(" lacp rate fast\n", "", 1),
            "slow",
        ),
        (f"{JUNOS} active\n", "fast"),
        (f"{JUNOS} active\n{JUNOS} periodic slow\n", "slow"),
        ("/interface bonding\nadd name=b slaves=ether1,ether2 mode=802.3ad lacp-rate=1sec\n", "fast"),
    ],
    ids=["default", "all members", "one member", "junos default", "junos slow", "routeros"],
)
def test_the_lacp_rate_of_a_switch_is_read(text, rate):
    assert next(iter(read_configuration(text).device.lags.values())).lacp_rate == rate


@pytest.mark.parametrize(
    ("file", "old", "new", "code", "shown"),
    [
        ("pve2.interfaces", "172.16.1.2/28", "172.16.1.3/28", 1, "has the address 172.16.1.2"),
        ("birch.cfg", "access vlan 20", "access vlan 10", 1, "birch.cfg:8"),
        ("birch.cfg", "vlan 10\n", "vlan 10\nvlan 30\n", 0, ""),
    ],
)
def test_check_change_simulates_the_second_link(capsys, file, old, new, code, shown):
    files = site("cards", "two")
    for side, texts in (("old", files), ("new", files | {file: files[file].replace(old, new, 1)})):
        Path(side).mkdir()
        for name, text in texts.items():
            Path(side, name).write_text(text, encoding="utf-8")
    assert execute(["check-change", "old", "new"]) == code
    printed = capsys.readouterr().out
    assert shown in printed
    assert "the link between alder and birch" not in printed


def misplaced(switch):
    """Return switches on which the port of pve2 for one link is in VLAN 30."""
    switches = dict(SWITCHES["two"])
    before, _, after = switches[switch].rpartition("access vlan ")
    switches[switch] = f"vlan 30\n{before}access vlan 30{after[2:]}"
    return switches


@pytest.mark.parametrize("host", ["cards", "bridges"])
def test_a_second_link_in_the_wrong_vlan_fails_and_is_repaired(capsys, host):
    imported(host, misplaced("birch"))
    assert execute(["predict", str(OUTPUT)]) == 1
    printed = " ".join(capsys.readouterr().out.split())
    assert "has kronosnet link 1 down" in printed
    assert "GigabitEthernet0/2 on birch puts pve2.link1 in VLAN 30 (birch.cfg:" in printed
    (variant,) = load(OUTPUT).variants
    moves = [move.text for move in candidate_changes(variant, build_all(OUTPUT)[0])]
    assert "move GigabitEthernet0/2 on birch to VLAN 20" in moves

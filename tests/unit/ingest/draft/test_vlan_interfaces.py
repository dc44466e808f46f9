"""A switch address in the subnet of a corosync link determines the VLAN of that link."""

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.draft.network import draft
from _mcast_site.ingest.draft.vlan import vlan_by_address
from _mcast_site.ingest.load import load_site

NODES = {"n1": "10.40.0.11", "n2": "10.40.0.12"}
OWN, OTHER = "10.40.0.1 255.255.255.0", "10.9.0.1 255.255.255.0"
JUNOS = "set vlans a vlan-id 40|set vlans a l3-interface irb.7"
IRB = "set interfaces irb unit 7 family inet address"
ROUTEROS = (
    "/interface bridge|add name=br vlan-filtering=yes pvid={}"
    "|/interface vlan|add interface=br name=v vlan-id={}"
)
BLOCK_PLATFORMS = (
    "cisco-ios",
    "cisco-nxos",
    "arista-eos",
    "cisco-sg",
    "dell-n",
    "dell-os9",
    "dell-os10",
    "fastpath",
    "fastiron",
    "netiron",
    "aos-cx",
    "procurve",
    "comware",
    "huawei",
)


def parse(platform, text):
    return read(text.replace("|", "\n") + "\n", "sw1.cfg", platform)


def vlan_of(platform, text):
    found = parse(platform, text)
    assert found.platform.name == platform
    choice = vlan_by_address({"sw1": found.device}, (), NODES)
    return choice and (choice.vlan, str(choice))


@pytest.mark.parametrize("platform", BLOCK_PLATFORMS)
def test_common_spellings_are_accepted_on_every_platform(platform):
    for name in ("Vlan40", "vlan40", "vlan 40", "Vlan 40", "Vlanif40", "Vlan-interface40"):
        for address in (
            OWN,
            "10.40.0.1/24",
            "10.40.0.1 /24",
            "10.40.0.1 24",
            "10.40.0.1/24 tag 5",
            "10.40.0.1 mask 255.255.255.0",
            "virtual 10.40.0.1/24",
            *(f"{OTHER}| ip address {OWN} {word}" for word in ("secondary", "sub")),
            f"{OWN} secondary| ip address {OTHER}",
        ):
            found = vlan_of(platform, f"vlan 40|interface {name}| ip address {address}")
            assert found and found[0] == 40, (name, address)


@pytest.mark.parametrize(
    ("platform", "text"),
    [
        ("procurve", f"vlan 40| ip address {OWN}| ip address {OTHER}| exit"),
        ("cisco-sg", f"interface vlan 40| ip address {OWN}| ip address {OTHER}"),
        (
            "fastiron",
            f"vlan 40 by port| router-interface ve 7|!|interface ve 7| ip address {OWN}| ip address {OTHER}",
        ),
        ("fastiron", f"vlan 40 by port|!|interface ve 40| ip address {OWN}"),
        ("fastiron", f"vlan 40 by port| management-vlan|!|ip address {OWN}"),
        ("fastpath", f"network parms {OWN} 10.40.0.254|network mgmt_vlan 40"),
        ("fastpath", f"vlan database|vlan routing 40 2|exit|interface 4/2|ip address {OWN}|exit"),
        ("dell-n", f"ip address {OWN}|ip address vlan 40"),
        ("dell-n", f"interface vlan 40 2|ip address {OWN}|exit|interface vlan 40|ip igmp|exit"),
        ("junos", f"{JUNOS}|{IRB} 10.9.0.1/24|{IRB} 10.40.0.1/24"),
        ("junos", f"{JUNOS}|{IRB} 10.40.0.1/24|{IRB} 10.9.0.1/24 primary"),
        (
            "routeros",
            ROUTEROS.format(1, 40)
            + "|/ip address|add address=10.9.0.1/24 interface=v|add address=10.40.0.1/24 interface=v",
        ),
        ("routeros", ROUTEROS.format(40, 9) + "|/ip address|add address=10.40.0.1/24 interface=br"),
    ],
)
def test_vendor_syntax(platform, text):
    assert vlan_of(platform, text)[0] == 40


def test_removed_addresses_are_ignored():
    added = f"interface Vlan40| ip address {OTHER}| ip address {OWN} secondary"
    assert vlan_of("cisco-ios", f"{added}| no ip address {OWN} secondary") is None
    assert vlan_of("procurve", f"vlan 40| ip address {OWN}| no ip address") is None


@pytest.mark.parametrize("line", ["ip address 10.40.x.x secondary", "switchport access vlan 40"])
def test_discarded_line_is_not_used(line):
    found = parse("cisco-ios", f"interface Vlan40| ip address {OTHER}| {line}")
    assert [status for _, status, _ in found.coverage][-1] is LineStatus.NOT_UNDERSTOOD


def test_longest_prefix_wins_and_a_tie_is_a_guess():
    text = "interface Vlan9| ip address 10.40.0.2/{}|interface Vlan40| ip address 10.40.0.1/24"
    assert vlan_of("cisco-nxos", text.format(8))[0] == 40
    assert vlan_of("cisco-nxos", text.format(24))[1].startswith("a guess")


def test_choice_between_vlan_names_is_a_guess():
    text = "vlan 8| name monitoring|vlan 40| name corosync"
    assert draft([parse("cisco-ios", text)]).vlan == 40
    assert draft([parse("cisco-ios", f"{text}|vlan 41| name ceph")]).is_vlan_guessed


@pytest.mark.parametrize("addressed", [(40, 41), (40,), (41,)])
def test_each_link_is_attached_to_the_ports_of_its_vlan(drafted, addressed):
    ports = (("n1", 41), ("n1", 40), ("n2", 41), ("n2", 40), ("printer", 41))
    text = "hostname sw1\nvlan 40\nvlan 41\n" + "".join(
        f"interface GigabitEthernet1/0/{n}\n description {name}\n switchport access vlan {vlan}\n"
        for n, (name, vlan) in enumerate(ports, 1)
    )
    text += "".join(f"interface Vlan{v}\n ip address 10.{v}.0.1 255.255.255.0\n" for v in addressed)
    nodes = "".join(
        f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.40.0.1{n}\nring1_addr: 10.41.0.1{n}\n}}\n"
        for n in (1, 2)
    )
    scenario, network = drafted(f"totem {{\nversion: 2\n}}\nnodelist {{\n{nodes}}}\n", sw1__cfg=text)
    nics = network["nodes"]["n1"]["nics"]
    assert (nics["eth0"]["on"], nics["link1"]["on"]) == (
        "sw1:GigabitEthernet1/0/2",
        "sw1:GigabitEthernet1/0/1",
    )
    assert "assumed to be the cluster VLAN" not in scenario


def test_port_of_the_card_with_the_cluster_address_determines_the_vlan(tmp_path):
    lines = ["hostname sw1", "vlan 40", " name pve-mgmt", "vlan 41", " name pve-corosync"]
    for number, (card, vlan) in enumerate((("eno1", 40), ("eno2", 41)), 1):
        lines += [f"interface GigabitEthernet1/0/{number}", f" description n1 {card}"]
        lines.append(f" switchport access vlan {vlan}")
    files = {
        "sw1.cfg": "\n".join([*lines, ""]),
        "corosync.conf": (
            "totem {\nversion: 2\ncluster_name: c\n}\n"
            "nodelist {\nnode {\nname: n1\nnodeid: 1\nring0_addr: 10.41.0.1\n}\n}\n"
        ),
        "n1/etc/network/interfaces": (
            "auto eno1\niface eno1 inet static\n address 10.40.0.1/24\n"
            "auto eno2\niface eno2 inet static\n address 10.41.0.1/24\n"
        ),
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    site = load_site([tmp_path])

    drafted = draft(site.devices, site.cluster)

    assert (drafted.vlan, drafted.is_vlan_guessed) == (41, False)

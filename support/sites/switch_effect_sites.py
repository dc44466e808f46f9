"""Three nodes on one switch, for the tests of the effects of switch commands."""

from support.sites.generated_sites import Site

NODES = (1, 2, 3)
SINGLE = "auto eno1\niface eno1 inet static\n address 10.0.0.{number}/24\n"
JUMBO = f"{SINGLE} mtu 9000\n"
BOND = (
    "auto bond0\niface bond0 inet static\n address 10.0.0.{number}/24\n bond-slaves eno1 eno2\n"
    " bond-mode 802.3ad\n bond-miimon 100\n bond-lacp-rate fast\n"
)
SYSTEM_MTU = "ash#show system mtu\n\nSystem MTU size is 1500 bytes\nSystem Jumbo MTU size is {size} bytes\n"
_ACCESS = " switchport mode access\n switchport access vlan 20\n"


def write_site(folder, switch, host=SINGLE, transport="knet", files=None):
    """Write a version of the site, whose only switch is called ash."""
    Site(nodes={f"n{number}": "ash" for number in NODES}, transport=transport).write(folder)
    (folder / "fir.cfg").unlink()
    for name, text in {"ash.cfg": switch, **(files or {})}.items():
        (folder / name).write_text(text, encoding="utf-8")
    for number in NODES:
        path = folder / f"n{number}/etc/network/interfaces"
        path.write_text(host.format(number=number), encoding="utf-8")
    return folder


def catalyst(more="", port=" spanning-tree portfast\n", mode="rapid-pvst"):
    text = f"version 15.2\nhostname ash\nspanning-tree mode {mode}\n{more}\nvlan 20\n"
    for number in NODES:
        text += f"interface GigabitEthernet1/0/{number}\n description n{number} eno1\n{_ACCESS}{port}"
    return text


def catalyst_with_lags(*, has_second_members):
    text = "version 15.2\nhostname ash\nvlan 20\n"
    for number in NODES:
        member = f"{_ACCESS} channel-group {number} mode active\n"
        text += f"interface Port-channel{number}\n{_ACCESS} spanning-tree portfast\n"
        text += f"interface GigabitEthernet1/0/{number}\n description n{number} eno1\n{member}"
        text += f"interface GigabitEthernet2/0/{number}\n description n{number} eno2\n"
        text += member if has_second_members else ""
    return text


def nexus(lag="", member=""):
    text = "!Command: show running-config\nhostname ash\nfeature lacp\nvlan 1,20\n"
    for number in NODES:
        text += f"interface port-channel{number}\n{_ACCESS} spanning-tree port type edge\n{lag}"
        for card in (1, 2):
            text += f"interface Ethernet{card}/{number}\n description n{number} eno{card}\n{_ACCESS}"
            text += f" channel-group {number} mode active\n{member}"
    return text


def junos(port=""):
    lines = ["set version 21.4R3", "set system host-name ash", "set vlans ring vlan-id 20"]
    for number in NODES:
        start = f"set interfaces ge-0/0/{number}"
        lines += [f'{start} description "n{number} eno1"', *([f"{start} {port}"] if port else [])]
        lines += [f"{start} unit 0 family ethernet-switching interface-mode access"]
        lines += [f"{start} unit 0 family ethernet-switching vlan members ring"]
    return "\n".join([*lines, ""])


def routeros(bridge="", port=""):
    text = "# 2026-03-02 10:11:12 by RouterOS 7.16.2\n"
    text += f"/interface bridge\nadd {bridge}name=br vlan-filtering=yes\n"
    text += "/interface ethernet\n"
    for number in NODES:
        text += f'set [ find default-name=ether{number} ] comment="n{number} eno1"{port}\n'
    text += "/interface bridge port\n"
    for number in NODES:
        text += f"add bridge=br edge=yes interface=ether{number} pvid=20\n"
    return f"{text}/system identity\nset name=ash\n"


def fastiron(vlan=""):
    text = "ver 08.0.95T213\nstack unit 1\n module 1 icx7150-24-port-management-module\nhostname ash\n"
    text += f"vlan 20 by port\n untagged ethe 1/1/1 to 1/1/3\n{vlan}"
    for number in NODES:
        text += f"interface ethernet 1/1/{number}\n port-name n{number} eno1\n"
    return text


def fastpath(database="", more=""):
    text = '!Current Configuration:\n!System Description "M4300-28G ProSAFE, 12.0.17.10"\nhostname "ash"\n'
    text += f"vlan database\nvlan 20\nset igmp 20\n{database}exit\nconfigure\nset igmp\n{more}"
    for number in NODES:
        text += f"interface 1/0/{number}\ndescription 'n{number} eno1'\nvlan pvid 20\n"
        text += "vlan participation include 20\nexit\n"
    return f"{text}exit\n"


def procurve(permit):
    text = '; JL253A Configuration Editor; Created on release #WC.16.10.0021\nhostname "ash"\n'
    text += f'ip access-list extended "RING"\n     {permit} 0.0.0.0 255.255.255.255\n   exit\n'
    for number in NODES:
        text += f'interface {number}\n   ip access-group "RING" in\n   name "n{number} eno1"\n   exit\n'
    return f"{text}vlan 20\n   untagged 1-3\n   exit\n"

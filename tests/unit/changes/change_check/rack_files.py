"""The switch configurations of a rack."""


def port(number, *settings):
    return f"interface GigabitEthernet1/0/{number}\n" + "".join(f" {text}\n" for text in settings)


def access(number, name, vlan):
    return port(number, f"description {name}", f"switchport access vlan {vlan}", "switchport mode access")


def trunk(number, name, vlans):
    return port(
        number, f"description {name}", f"switchport trunk allowed vlan {vlans}", "switchport mode trunk"
    )


def switch(name, *blocks):
    return (
        f"version 15.2\nhostname {name}\nvtp mode transparent\nvlan 10\nvlan 20\nvlan 30\n{''.join(blocks)}"
    )


GATEWAY = "interface Vlan10\n ip address 10.0.10.1 255.255.255.0\n"
HOSTS = access(1, "web", 10) + access(2, "db", 10) + access(3, "cam", 20) + trunk(4, "hypervisor", "10,20")
RACK = switch("rack", HOSTS, port(5), GATEWAY)

"""Write the running configuration and the LLDP table of a switch in its vendor's syntax."""

import re

from benchmarks.accuracy.diagnosis_cases.sites import Port, Site, Switch

QUERY_INTERVAL_S, RESPONSE_S = 5, 2


def switch_files(site: Site) -> dict[str, str]:
    files = {}
    for switch in site.switches if site.switches_known else ():
        lines = {"junos": _junos, "nxos": _nxos}.get(switch.vendor, _ios_or_eos)(site, switch)
        files[f"{switch.name}.cfg"] = "\n".join(lines) + "\n"
        if site.lldp:
            files[f"{switch.name}-lldp.txt"] = "\n".join(_neighbours(switch)) + "\n"
    return files


def short_name(port: str) -> str:
    return port.replace("GigabitEthernet", "Gi").replace("Ethernet1/", "Eth1/").replace("Ethernet", "Et")


def _ports(switch: Switch) -> list[Port]:
    return sorted(switch.ports, key=lambda port: int(re.findall(r"\d+", port.name)[-1]))


def _access_lists(switch: Switch) -> dict[str, str]:
    """Return the names of a switch's ACLs by the traffic that they drop."""
    traffic = dict.fromkeys(port.denies for port in _ports(switch) if port.denies)
    return {denies: f"EDGE-IN-{number}" for number, denies in enumerate(traffic, 1)}


def _description(site: Site, port: Port) -> str:
    return f"{port.peer} {short_name(port.peer_port)}" if site.descriptions and port.peer else ""


def _ios_or_eos(site: Site, switch: Switch) -> list[str]:
    ios = switch.vendor == "ios"
    if ios:
        lines = ["Building configuration...", "", "Current configuration : 4211 bytes", "!", "version 15.2"]
        lines += ["service timestamps log datetime msec", "!", f"hostname {switch.name}", "!"]
        lines += ["system mtu jumbo 9000"] * site.jumbo + ["vtp mode transparent"]
    else:
        lines = ["! Command: show running-config", f"! device: {switch.name} (DCS-7050TX-64, EOS-4.28.3M)"]
        lines += ["!", "transceiver qsfp default-mode 4x10G", "!", f"hostname {switch.name}", "!"]
    lines += _snooping(site, switch) + ["lldp run"] * (site.lldp and ios)
    lines += [f"spanning-tree mode {'rapid-pvst' if ios else 'mstp'}", "!"]
    for vlan, name in sorted(site.vlans.items()):
        lines += [f"vlan {vlan}", f" name {name}", *[" state suspend"] * (switch.suspended == vlan), "!"]
    for port in _ports(switch):
        lines += [f"interface {port.name}", *(f" {line}" for line in _interface(site, port, ios)), "!"]
    if site.querier and switch.index == 0:
        mask = " 255.255.255.0" if ios else "/24"
        lines += [f"interface Vlan{site.networks[0].vlan}", f" ip address {site.querier_address}{mask}", "!"]
    for denies, acl in _access_lists(switch).items():
        match = {
            "cluster": f"udp any any range {site.udp_port - 5} {site.udp_port + 7}",
            "igmp": "igmp any any",
            "netbios": "udp any any range 137 138",
            "multicast": "udp any 239.0.0.0 0.255.255.255" if ios else "udp any 239.0.0.0/8",
        }[denies]
        lines += [f"ip access-list {'extended ' * ios}{acl}", f" 10 deny {match}", " 20 permit ip any any"]
    lines += ["!", "ntp server 192.0.2.123", "!", "end"]
    return lines if ios else [re.sub("^ ", "   ", line) for line in lines]


def _snooping(site: Site, switch: Switch) -> list[str]:
    prefix = f"ip igmp snooping vlan {site.networks[0].vlan}"
    if not site.snooping:
        return [f"no {prefix}"]
    if not site.querier or switch.index:
        return []
    lines = [
        f"{prefix} querier address {site.querier_address}",
        f"{prefix} querier query-interval {QUERY_INTERVAL_S}",
        f"{prefix} querier max-response-time {RESPONSE_S}",
        f"{prefix} querier",
    ]
    return lines + ["ip igmp snooping querier"] * (switch.vendor == "ios")


def _interface(site: Site, port: Port, ios: bool) -> list[str]:
    lines = [f"description {text}"] if (text := _description(site, port)) else []
    if port.trunk is None:
        lines += [f"switchport access vlan {port.vlan}", *["switchport mode access"] * ios]
        lines += ["spanning-tree portfast"] * port.portfast
    else:
        lines += [f"switchport trunk native vlan {port.vlan}"] * (port.vlan != 1)
        lines += [f"switchport trunk allowed vlan {','.join(map(str, port.trunk))}", "switchport mode trunk"]
    lines += ["switchport protected"] * port.protected + ["l2 mtu 1518"] * port.small_mtu
    if port.denies:
        lines += [f"ip access-group {_access_lists(site.switch_of(port))[port.denies]} in"]
    return lines + ["shutdown"] * port.shut


def _nxos(site: Site, switch: Switch) -> list[str]:
    """Return a configuration without access lists and jumbo frames."""
    lines = ["!Command: show running-config", "version 9.3(10) Bios:version 05.45", f"hostname {switch.name}"]
    lines += ["feature lldp", "ntp server 192.0.2.123", f"vlan 1,{','.join(map(str, sorted(site.vlans)))}"]
    for vlan, name in sorted(site.vlans.items()):
        lines += [f"vlan {vlan}", f"  name {name}"]
    if not site.snooping:
        lines += [f"vlan configuration {site.networks[0].vlan}", "  no ip igmp snooping"]
    elif site.querier and switch.index == 0:
        lines += [
            f"vlan configuration {site.networks[0].vlan}",
            f"  ip igmp snooping querier {site.querier_address}",
            f"  ip igmp snooping query-interval {QUERY_INTERVAL_S}",
            f"  ip igmp snooping query-max-response-time {RESPONSE_S}",
        ]
    for port in _ports(switch):
        lines += ["", f"interface {port.name}", "  switchport"]
        for line in _interface(site, port, ios=False):
            lines.append("  " + line.replace("portfast", "port type edge"))
        lines += ["  no shutdown"] * (not port.shut)
    return [*lines, "line console", "line vty"]


def _junos(site: Site, switch: Switch) -> list[str]:
    lines = ["version 21.4R3-S5.4", f"system host-name {switch.name}", "system services ssh"]
    for port in _ports(switch):
        lines += [f"interfaces {port.name} {line}" for line in _junos_interface(site, port)]
    for denies, acl in _access_lists(switch).items():
        matches = {
            "cluster": ["ip-protocol udp", f"destination-port {site.udp_port - 5}-{site.udp_port + 7}"],
            "igmp": ["ip-protocol igmp"],
            "netbios": ["ip-protocol udp", "destination-port 137-138"],
            "multicast": ["ip-destination-address 239.0.0.0/8", "ip-protocol udp"],
        }[denies]
        term = f"firewall family ethernet-switching filter {acl} term"
        lines += [f"{term} t1 from {match}" for match in matches]
        lines += [f"{term} t1 then discard", f"{term} t2 then accept"]
    lines += ["protocols lldp interface all"] * site.lldp
    snooping = f"protocols igmp-snooping vlan {site.networks[0].name}"
    if site.querier and switch.index == 0:
        lines += [f"{snooping} query-interval {QUERY_INTERVAL_S}"]
        lines += [f"{snooping} query-response-interval {RESPONSE_S}"]
        lines += [f"{snooping} l2-querier source-address {site.querier_address}"]
    elif site.snooping:
        lines += [snooping]
    lines += [f"vlans {name} vlan-id {vlan}" for vlan, name in site.vlans.items()]
    return [f"set {line}" for line in lines]


def _junos_interface(site: Site, port: Port) -> list[str]:
    lines = [f'description "{text}"'] if (text := _description(site, port)) else []
    lines += ["disable"] * port.shut + ["mtu 9216"] * (site.jumbo and not port.small_mtu)
    if port.trunk is not None and port.vlan != 1:
        lines += [f"native-vlan-id {port.vlan}"]
    family = "unit 0 family ethernet-switching"
    lines += [f"{family} interface-mode {'access' if port.trunk is None else 'trunk'}"]
    lines += [f"{family} vlan members {site.vlans[vlan]}" for vlan in port.trunk or [port.vlan]]
    if port.denies:
        lines += [f"{family} filter input {_access_lists(site.switch_of(port))[port.denies]}"]
    return lines


def _neighbours(switch: Switch) -> list[str]:
    ports = [port for port in _ports(switch) if port.carrier and not port.shut]
    if switch.vendor == "junos":
        return [
            f"admin@{switch.name}> show lldp neighbors",
            "Local Interface    Parent Interface    Chassis Id          Port info          System Name",
            *(
                f"{port.name:19}{'-':20}{_chassis(port):20}{short_name(port.peer_port):19}{port.peer}"
                for port in ports
            ),
        ]
    if switch.vendor == "eos":
        return [
            f"{switch.name}#show lldp neighbors",
            "Last table change time   : 0:04:11 ago",
            "",
            "Port          Neighbor Device ID       Neighbor Port ID          TTL",
            "---------- ------------------------ -------------------------- ---",
            *(f"{short_name(port.name):14}{port.peer:25}{port.peer_port:26}120" for port in ports),
        ]
    return [
        f"{switch.name}#show lldp neighbors",
        "",
        "Device ID           Local Intf     Hold-time  Capability      Port ID",
        *(
            f"{port.peer:20}{short_name(port.name):15}{'120':11}{'B' if port.trunk else 'S':16}"
            + short_name(port.peer_port)
            for port in ports
        ),
        "",
        f"Total entries displayed: {len(ports)}",
    ]


def _chassis(port: Port) -> str:
    return "02:1c:" + port.peer.encode()[-4:].rjust(4, b"0").hex(":")

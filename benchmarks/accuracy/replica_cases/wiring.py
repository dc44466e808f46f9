"""Return the scripts that build a site's links, and that make Linux bridges behave like its switches.

All switches share one network namespace. Each VLAN of a switch is a bridge, and a trunk is one veth pair per
VLAN, which works on kernels without 802.1Q. Frames are dropped with nftables, so that no counter of a host
reveals the loss.
"""

from collections.abc import Mapping, Sequence
from random import Random

from benchmarks.accuracy.diagnosis_cases.lab import ip_batch
from benchmarks.accuracy.replica_cases.access_lists import translate_entry
from benchmarks.accuracy.replica_cases.sites import Site, format_address_command, list_bond_commands
from benchmarks.accuracy.replica_cases.switches import Port, Switch, name_uplink

_PORT_QDISC = "tbf rate 2mbit burst 64k limit 256k"
"""Limits the CPU time of a ring that retransmits without pause. Such a ring would stop a virtual clock."""
_BYTES_PER_PERCENT = 1_250_000
"""One per cent of a gigabit link, per second."""
MULTICAST = "ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00 ether daddr != ff:ff:ff:ff:ff:ff"
_TRAFFIC_CLASSES = {"multicast": MULTICAST, "broadcast": "ether daddr ff:ff:ff:ff:ff:ff"}


def _name_bridge(number: int, vlan: int) -> str:
    return f"s{number}v{vlan}"


def _format_bridge_mac(number: int, position: int) -> str:
    return f"00:1c:73:00:0{number}:0{position}"


def _list_devices(site: Site, switch: Switch, port: Port) -> list[tuple[str, int]]:
    """Return each interface of a port with its VLAN, which is 0 if the port does not forward its frames."""
    if port.joins_switches:
        vlans = list(switch.vlans)[: len(site.networks) + 2]
        carried = port.allowed_vlans if port.mode == "trunk" else ()
        return [(f"{port.device}{vlan}", vlan if vlan in carried else 0) for vlan in vlans]
    if not port.device:
        return []
    vlan = port.untagged_vlan if port.untagged_vlan in switch.vlans else 0
    if site.networks[port.network].bond_mode == "active-backup":
        return [(f"{port.device}x{number}", vlan) for number in range(2)]
    return [(port.device, vlan)]


def _list_host_links(site: Site, port: Port, pids: Mapping[str, int]) -> tuple[list[str], list[str]]:
    """Return the commands that create the links of a port, and the switch's end of each link."""
    network, pid = site.networks[port.network], pids[port.host]
    if port.host not in site.nodes:
        nic = name_uplink(port.network if port.host in site.hypervisors else 0)
        mac = f"3c:ec:ef:{site.seed % 251:02x}:0{port.network}:{list(pids).index(port.host):02x}"
        peers = [f"{nic} address {mac}"]
    else:
        node = site.nodes.index(port.host)
        peers = [f"{nic} address {site.mac(node, port.network, n)}" for n, nic in enumerate(network.nics)]
    ends = [f"{port.device}x{number}" for number in range(2)] if network.bond else [port.device]
    commands = []
    for end, peer in zip(ends, peers, strict=True):
        commands.append(
            f"link add {end} mtu {network.mtu} type veth peer {peer} mtu {network.mtu} netns {pid}"
        )
    if network.bond_mode == "802.3ad":
        commands += list_bond_commands(port.device, network, ends)
    return commands, ends


def _list_guest_links(site: Site, pids: Mapping[str, int]) -> list[str]:
    commands, rng = [], Random(f"taps {site.seed}")
    for node, name in enumerate(site.nodes):
        for index, network in enumerate(site.networks):
            tap, mac = site.tap(node, index), site.mac(node, index)
            # Libvirt derives the address of a tap device from the address of the guest.
            tap_mac = "fe" + (mac[2:] if tap.startswith("vnet") else ":" + rng.randbytes(5).hex(":"))
            own = f"{tap} address {tap_mac} mtu {network.mtu} netns {pids[site.hypervisor(node)]}"
            peer = f"{network.nics[0]} address {mac} mtu {network.mtu} netns {pids[name]}"
            commands.append(f"link add {own} type veth peer {peer}")
    return commands


def format_build_script(site: Site, switches: Sequence[Switch], pids: Mapping[str, int]) -> str:
    """Return the script that creates the bridges and all links. The ports are not attached yet."""
    commands, shaped = _list_guest_links(site, pids) if site.hypervisors else [], []
    for node, name in enumerate(site.nodes):
        commands.append(f"link add spare{node} type veth peer {site.spare_nic} netns {pids[name]}")
    for number, switch in enumerate(switches):
        for position, vlan in enumerate(switch.vlans):
            bridge = _name_bridge(number, vlan)
            options = "mcast_snooping 0 mcast_igmp_version 3 mcast_query_use_ifaddr 1"
            commands.append(
                f"link add {bridge} address {_format_bridge_mac(number, position)} type bridge {options}"
            )
            commands += [f"link set {bridge} addrgenmode none", f"link set {bridge} up"]
            if number:
                commands.append(f"link add t0v{vlan} mtu 9216 type veth peer t1v{vlan} mtu 9216")
        for port in switch.ports.values():
            if port.host:
                created, ends = _list_host_links(site, port, pids)
                commands += created
                shaped += ends
    for vlan, network in zip(switches[0].vlans, site.networks, strict=False):
        gateway = bridge = _name_bridge(0, vlan)
        if network.vlan:
            gateway = f"{bridge}.{network.vlan}"
            commands.append(f"link add link {bridge} name {gateway} up type vlan id {network.vlan}")
        commands.append(format_address_command(network, network.gateway, gateway))
    return f"{ip_batch(commands)}\n{_format_shaping(shaped)}"


def _format_shaping(devices: Sequence[str]) -> str:
    lines = [f"qdisc add dev {device} root {_PORT_QDISC}" for device in devices]
    return "\n".join(["tc -batch - <<EOF", *lines, "EOF"])


def list_hypervisor_commands(site: Site, name: str) -> list[str]:
    """Return the ip commands that connect the guests of a hypervisor to its uplinks."""
    commands = ["link set lo up"]
    for index, network in enumerate(site.networks):
        bridge = site.guest_bridge(index)
        taps = [site.tap(node, index) for node in range(len(site.nodes)) if site.hypervisor(node) == name]
        commands.append(f"link add {bridge} up mtu {network.mtu} type bridge")
        commands += [f"link set {port} master {bridge} up" for port in (name_uplink(index), *taps)]
    address = network.address(len(site.nodes) + site.hypervisors.index(name))
    return [*commands, format_address_command(network, address, bridge)]


def _format_storm_limit(level: str) -> str:
    if level.startswith("pps"):
        rate = int(level.removeprefix("pps ").replace("k", "000"))
        return f"limit rate over {rate}/second burst {rate} packets" if rate else ""
    rate = int(float(level) * _BYTES_PER_PERCENT)
    return f"limit rate over {rate} bytes/second" if rate else ""


def _list_port_rules(site: Site, switch: Switch, port: Port, device: str) -> list[str]:
    rules, mtu = [], port.mtu or switch.mtu
    if any(network.mtu > mtu for network in site.networks):
        rules.append(f"from_port iifname {device} meta length > {mtu} drop")
        rules.append(f"to_port oifname {device} meta length > {mtu} drop")
    for traffic, level in port.storm_levels.items():
        rules.append(
            f"from_port iifname {device} {_TRAFFIC_CLASSES[traffic]} {_format_storm_limit(level)} drop"
        )
    if switch.access_lists.get(port.access_list):
        rules.append(f"from_port iifname {device} ether type ip jump list_{device}")
        for _, entry in sorted(switch.access_lists[port.access_list].items()):
            rules.append(f"list_{device} {translate_entry(entry)}")
        rules.append(f"list_{device} drop")
    return rules


def _format_rules(rules: Sequence[str]) -> str:
    table = "bridge switches"
    lines = [f"add table {table}", f"delete table {table}", f"add table {table}"]
    for chain, hook in (("from_port", "prerouting"), ("to_port", "postrouting"), ("queries", "output")):
        lines.append(f"add chain {table} {chain} {{ type filter hook {hook} priority 0; }}")
    lines += [f"add chain {table} {chain}" for chain in sorted({rule.split()[0] for rule in rules})]
    lines += [f"add rule {table} {rule}" for rule in rules]
    return "\n".join(["nft -f - <<EOF", *lines, "EOF"])


def _list_snooping_settings(
    site: Site, switches: Sequence[Switch], number: int
) -> tuple[list[str], list[str]]:
    """Return the ip commands and the rules for the IGMP snooping of one switch.

    Without a querier, a Linux bridge floods, but NX-OS forwards a group only to its remaining members. The
    bridge does the same if its own querier is enabled and the queries are dropped.
    """
    switch, commands, rules = switches[number], [], []
    for position, (vlan, network) in enumerate(zip(switch.vlans, site.networks, strict=False)):
        bridge = _name_bridge(number, vlan)
        snoops = switch.snoops and vlan not in switch.flooded_vlans and network.subnet.version == 4
        is_silent = switch.platform == "nxos" and not any(vlan in other.queriers for other in switches)
        if snoops and vlan in switch.queriers:
            # Enabling the querier again sends a query at once.
            commands.append(f"link set {bridge} type bridge mcast_querier 0")
        queries = snoops and (is_silent or vlan in switch.queriers)
        commands.append(f"link set {bridge} type bridge mcast_snooping {snoops:d} mcast_querier {queries:d}")
        if snoops and is_silent:
            rules.append(f"queries ether saddr {_format_bridge_mac(number, position)} ip protocol igmp drop")
    return commands, rules


def format_state_script(site: Site, switches: Sequence[Switch]) -> str:
    """Return the script that brings the bridges into the configured state, whatever their present state."""
    commands, rules = [], []
    for number, switch in enumerate(switches):
        for port in switch.ports.values():
            for device, vlan in _list_devices(site, switch, port):
                is_bridged = vlan in list(switch.vlans)[: len(site.networks) + 2]
                master = f"master {_name_bridge(number, vlan)}" if is_bridged else "nomaster"
                commands.append(f"link set {device} {master} {'down' if port.is_shut else 'up'}")
                if is_bridged:
                    isolated = "on" if port.is_protected else "off"
                    commands.append(f"link set {device} type bridge_slave isolated {isolated}")
                rules += _list_port_rules(site, switch, port, device)
    for number in range(len(switches)):
        snooping_commands, snooping_rules = _list_snooping_settings(site, switches, number)
        commands += snooping_commands
        rules += snooping_rules
    return f"{_format_rules(rules)}\n{ip_batch(commands)}"

"""Write the configuration files and the firewall rules of a node."""

from collections.abc import Sequence

from benchmarks.accuracy.diagnosis_cases.sites import Card, Host, Site

QNETD_PORT = 5403


def _section(name: str, lines: Sequence[str]) -> list[str]:
    return [f"{name} {{", *(f"  {line}" for line in lines), "}"]


def _ring_name(node: Host, link: int) -> str:
    return f"{node.name}-ring{link}"


def corosync_conf(site: Site) -> str:
    nodes = []
    for node in site.nodes:
        lines = [f"name: {node.name}", f"nodeid: {node.nodeid}", "quorum_votes: 1"]
        for link in range(site.links):
            address = _ring_name(node, link) if site.ring_names else node.cards[link].address
            lines.append(f"ring{link}_addr: {address}")
        nodes += _section("node", lines)
    quorum = ["provider: corosync_votequorum"]
    if site.qnetd:
        even = len(site.nodes) % 2 == 0
        net = [
            f"host: {site.qnetd.cards[0].address}",
            f"algorithm: {'ffsplit' if even else 'lms'}",
            "tls: off",
        ]
        quorum += _section("device", ["model: net", *["votes: 1"] * even, *_section("net", net)])
    elif len(site.nodes) == 2:
        quorum.append("two_node: 1")
    logging = ["to_syslog: yes"]
    if site.logging == "logfile":
        logging += ["to_logfile: yes", "logfile: /var/log/corosync/corosync.log", "timestamp: on"]
    sections = [
        *_section("totem", _totem(site)),
        *_section("nodelist", nodes),
        *_section("quorum", quorum),
        *_section("logging", [*logging, "blackbox: off"]),
        *_section("system", ["sched_rr: no", "move_to_root_cgroup: no"]),
    ]
    return "\n".join(sections) + "\n"


def _totem(site: Site) -> list[str]:
    lines = ["version: 2", f"cluster_name: {site.cluster}", "ip_version: ipv4"]
    if site.transport != "knet" or site.links == 2:
        lines.append(f"transport: {site.transport}")
    if site.token_ms:
        lines.append(f"token: {site.token_ms}")
    if site.coefficient_ms:
        lines.append(f"token_coefficient: {site.coefficient_ms}")
    if site.crypto:
        lines += ["crypto_cipher: aes256", "crypto_hash: sha256"]
    if site.jumbo and site.transport != "knet":
        lines.append("netmtu: 8982")
    for link in range(site.links):
        options = [f"mcastaddr: {site.group}"] if site.transport == "udp" else []
        if site.udp_port != 5405:
            options.append(f"mcastport: {site.udp_port + link}")
        lines += _section("interface", [f"linknumber: {link}", *options])
    return lines


def hosts_file(site: Site) -> str:
    lines = ["127.0.0.1 localhost"] + [f"{host.cards[-1].address} {host.name}" for host in site.hosts]
    if site.ring_names:
        lines += [
            f"{node.cards[link].address} {_ring_name(node, link)}"
            for node in site.nodes
            for link in range(site.links)
        ]
    return "\n".join(lines) + "\n"


def gateway(host: Host) -> str:
    return f"{host.cards[-1].network.prefix}.1"


def network_file(site: Site, host: Host) -> tuple[str, str]:
    """Return the path and the content of the host's network configuration."""
    if site.host_format == "netplan":
        return "/etc/netplan/50-cluster.yaml", _netplan(host)
    lines = ["auto lo", "iface lo inet loopback", ""]
    for card in host.cards:
        lines += _stanzas(card, gateway(host) if card is host.cards[-1] else "")
    lines += [f"iface {name} inet manual\n" for name in host.unused_cards]
    return "/etc/network/interfaces", "\n".join(lines)


def _stanzas(card: Card, router: str) -> list[str]:
    def stanza(name: str, options: Sequence[str] = ()) -> list[str]:
        addressed = name == card.interface
        body = [f"address {card.address}/24", *[f"gateway {router}"] * bool(router)] if addressed else []
        body += [*options, *[f"mtu {card.mtu}"] * (card.mtu != 1500)]
        method = "static" if addressed else "manual"
        return [f"auto {name}", f"iface {name} inet {method}", *(f"\t{line}" for line in body), ""]

    lines, ports = stanza(card.name), card.name
    if card.interface not in (card.name, card.bridge):
        lines += stanza(
            card.interface, [f"pre-up ip link add {card.interface} type veth peer {card.interface}p"]
        )
        ports += f" {card.interface}p"
    if card.bridge:
        options = [f"bridge-ports {ports}", "bridge-stp off", "bridge-fd 0", "bridge-mcsnoop 0"]
        lines += stanza(card.bridge, options)
    return lines


def _netplan(host: Host) -> str:
    ethernets, bridges = [], []
    for card in host.cards:
        address = [f"      addresses: [{card.address}/24]"]
        if card is host.cards[-1]:
            address += ["      routes:", "        - to: default", f"          via: {gateway(host)}"]
        ethernets += [f"    {card.name}:", f"      mtu: {card.mtu}", *([] if card.bridge else address)]
        if card.bridge:
            bridges += [f"    {card.bridge}:", f"      interfaces: [{card.name}]", f"      mtu: {card.mtu}"]
            bridges += [*address, "      parameters:", "        stp: false"]
    lines = [
        "network:",
        "  version: 2",
        "  ethernets:",
        *ethernets,
        *["  bridges:"] * bool(bridges),
        *bridges,
    ]
    return "\n".join(lines) + "\n"


def default_drop_firewall(site: Site, tool: str, allowed: Sequence[tuple[str, int]] | None = None) -> str:
    """Return a shell command that loads a firewall which admits only the listed subnets and UDP ports.

    By default, these are the cluster's own. Connection tracking is limited to TCP, because a node's own
    packets would otherwise open the cluster's port for the replies.
    """
    if allowed is None:
        allowed = [(site.networks[link].subnet, site.udp_port + link) for link in range(site.links)]
    multicast = site.transport == "udp"
    if tool == "nft":
        rules = ['iifname "lo" accept', "meta l4proto tcp ct state established,related accept"]
        rules += ["ip protocol icmp accept", "tcp dport { 22, 2224, 8006 } accept"]
        rules += ["ip protocol igmp accept"] * multicast + ["udp dport { 137, 138 } counter drop"]
        rules += [f"ip saddr {subnet} udp dport {port} counter accept" for subnet, port in allowed]
        chain = _section("chain input", ["type filter hook input priority 0; policy drop;", *rules])
        return "\n".join(["nft -f - <<EOF", *_section("table inet filter", chain), "EOF"])
    rules = ["-i lo", "-p tcp -m conntrack --ctstate RELATED,ESTABLISHED", "-p icmp"]
    rules += ["-p tcp -m multiport --dports 22,2224,8006"] + ["-p igmp"] * multicast
    rules += [f"-s {subnet} -p udp --dport {port}" for subnet, port in allowed]
    lines = ["*filter", ":INPUT DROP [0:0]", ":FORWARD ACCEPT [0:0]", ":OUTPUT ACCEPT [0:0]"]
    lines += ["-A INPUT -p udp --dport 137:138 -j DROP", *(f"-A INPUT {rule} -j ACCEPT" for rule in rules)]
    return "\n".join(["iptables-restore <<EOF", *lines, "COMMIT", "EOF"])

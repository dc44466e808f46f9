"""Seeded firewall rule sets that are meant to load, and the editing errors that can break them."""

import re
from random import Random

from _mcast.net.protocols.firewall import names

TOOLS = ("nft", "iptables", "nft", "ip6tables")
_SLOT = re.compile(r"<(\w+)>")
_TOKEN = re.compile(r'"[^"\n]*"|[{};,]|[^\s{};,]+')
_SLOTS = {
    "port": ("22", "53", "443", "5405", "8006"),
    "service": tuple(names.SERVICES),
    "protocol": tuple(names.PROTOCOLS),
    "icmp": tuple(names.ICMP_TYPES),
    "icmpv6": tuple(names.ICMPV6_TYPES),
    "igmp": tuple(names.IGMP_TYPES),
    "l4": ("tcp", "udp"),
    "interface": ("lo", "eth0", "eth1"),
    "number": ("1", "5", "20"),
    "unit": ("second", "minute", "hour"),
    "mac": ("02:00:00:00:00:01",),
}
_FAMILY_SLOTS = {
    4: {
        "ip": ("ip",),
        "host": ("10.0.0.1", "192.168.1.20"),
        "network": ("10.0.0.0/24", "224.0.0.0/4"),
        "range": ("10.0.2.1-10.0.2.9",),
        "type": ("ipv4_addr",),
        "nft_control": ("icmp type <icmp>", "igmp type <igmp>", "ip protocol <protocol>", "ip ttl > 1"),
        "nft_reply": ("icmp type host-prohibited", "icmp port-unreachable"),
        "control": ("-p icmp --icmp-type echo-request", "-p icmp -m icmp --icmp-type 3/4", "-p igmp"),
        "hops": ("-m ttl --ttl-eq 1", "-m ttl --ttl-gt 4"),
        "reply": ("icmp-host-prohibited", "icmp-port-unreachable"),
    },
    6: {
        "ip": ("ip6",),
        "host": ("fd00::1", "fe80::2"),
        "network": ("fd00::/64", "ff02::/16"),
        "range": ("fd02::1-fd02::9",),
        "type": ("ipv6_addr",),
        "nft_control": ("icmpv6 type <icmpv6>", "ip6 nexthdr <protocol>", "ip6 hoplimit 255"),
        "nft_reply": ("icmpv6 type admin-prohibited", "icmpv6 no-route"),
        "control": ("-p ipv6-icmp -m icmp6 --icmpv6-type 130", "-p icmpv6 --icmpv6-type echo-request"),
        "hops": ("-m hl --hl-eq 255", "-m hl --hl-lt 2"),
        "reply": ("icmp6-adm-prohibited", "icmp6-port-unreachable"),
    },
}
_NFT_RULES = """
iif <interface> accept
iifname "<interface>" <l4> dport <port> accept
iifname { eth0, "vmbr0" } counter accept
iifname != "tap*" meta pkttype multicast accept
ct state established,related accept
ct state { established, related } counter packets 0 bytes 0 accept
ct state vmap { established : accept, related : accept, invalid : drop }
ct state invalid log prefix "invalid: " level warn drop
ct status dnat accept
<ip> saddr <network> <l4> dport { 80, 5404-5412 } accept comment "cluster"
<ip> daddr != <host> udp sport <port> drop
<ip> saddr <range> jump services
<ip> saddr @peers udp dport @ports accept
<ip> saddr $trusted accept
<ip> saddr . tcp dport { <host> . <port> } accept
<nft_control> accept
<nft_control> limit rate <number>/<unit> burst 5 packets accept
meta l4proto { tcp, udp } th dport <port> accept
meta l4proto <protocol> counter name seen accept
tcp dport <service> ct state new accept
tcp dport vmap @verdicts
tcp flags & (fin|syn|rst|ack) != syn ct state new drop
tcp flags syn / syn,ack counter drop
tcp dport <port> update @recent { <ip> saddr limit rate 3/minute } accept
tcp dport <port> reject with tcp reset
udp dport >= 1024 meta length < 1400 accept
fib daddr type { broadcast, multicast } accept
ether saddr <mac> accept
<ip> dscp cs6 accept
meta mark 0x1 accept
udp dport <port> meta mark set 0x2
log prefix "input " group 2
limit rate over 10 mbytes/second drop
reject with <nft_reply>
"""
_NFT_CHAINS = {
    "type filter hook forward priority filter; policy drop;": (
        'iifname "eth0" oifname "eth1" accept',
        "oif eth1 <ip> daddr <network> accept",
        "tcp flags syn tcp option maxseg size set rt mtu",
    ),
    "type filter hook output priority -150;": (
        "oif lo accept",
        "udp dport <port> <ip> dscp set cs6",
        "meta skuid 0 accept",
        "tcp dport <port> ct mark set 1",
    ),
    "type filter hook prerouting priority raw;": (
        "udp dport <port> notrack",
        "fib saddr . iif oif missing drop",
    ),
    "type nat hook postrouting priority srcnat;": (
        'oifname "eth1" masquerade',
        "<ip> saddr <network> snat <ip> to <host>",
    ),
    "type nat hook prerouting priority -100;": (
        "tcp dport <port> redirect to :8080",
        "tcp dport <port> dnat <ip> to <host>",
    ),
}
_NFT_TABLE = """flush ruleset
define trusted = { <host>, <range> }
table <family> filter {
set peers {
type <type>
flags interval
elements = { <network>, <range> }
}
set ports { type inet_service; elements = { 5405, 5406 }; }
set recent { type <type>; flags dynamic; timeout 1m; size 1000; }
map verdicts { type inet_service : verdict; elements = { 22 : accept, 23 : jump services }; }
counter seen { }
chain services {
<l4> dport <port> accept
}
chain input {
type filter hook input priority 0; policy drop;
<rules>
}
chain other {
<chain>
}
}
"""
_NFT_COMMANDS = (
    "add rule <family> filter services udp dport <port> accept",
    "insert rule <family> filter input iif lo accept",
    "add element <family> filter ports { 7000, 7001 }",
    "add chain <family> filter extra { type filter hook output priority 10; }",
    "add set <family> filter more { type ifname; }",
    "flush chain <family> filter services",
    "flush set <family> filter ports",
    "delete chain <family> filter other",
)
_IPTABLES_RULES = """
-A INPUT -i <interface> -j ACCEPT
-A INPUT ! -i tap+ -s <network> -j SERVICES
-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A INPUT -m state --state INVALID -j DROP
-A INPUT -p <l4> --dport <port> -j ACCEPT
-A INPUT -p tcp -m tcp --dport https --syn -j ACCEPT
-A INPUT -s <host> -p udp -m udp --sport 5404 --dport 5405:5412 -m comment --comment "the ring" -j ACCEPT
-A INPUT -p <l4> -m multiport --dports 80,443,5900:5999 -j ACCEPT
-A INPUT -p tcp -m multiport --dports ssh,http -g SERVICES
-A INPUT -p tcp ! --tcp-flags FIN,SYN,RST,ACK SYN -j DROP
-A INPUT -p udp --dport <service> -j ACCEPT
-A INPUT -p <protocol> -j ACCEPT
-A INPUT <control> -j ACCEPT
-A INPUT <control> -m limit --limit <number>/<unit> --limit-burst 10 -j ACCEPT
-A INPUT <hops> -j DROP
-A INPUT -m addrtype --dst-type MULTICAST -j ACCEPT
-A INPUT -m pkttype --pkt-type broadcast -j DROP
-A INPUT -m iprange --src-range <range> -j ACCEPT
-A INPUT -m mac --mac-source <mac> -j ACCEPT
-A INPUT -m mark --mark 0x1/0xff -m length --length 0:1400 -j ACCEPT
-A INPUT -p tcp --dport 22 -m recent --set --name ssh --rsource
-A INPUT -p tcp --dport 22 -m recent --update --seconds 60 --hitcount 4 --name ssh -j DROP
-A INPUT -p tcp -m connlimit --connlimit-above 20 --connlimit-mask 24 -j REJECT --reject-with tcp-reset
-A INPUT -p tcp -m hashlimit --hashlimit-upto 5/min --hashlimit-mode srcip --hashlimit-name web -j ACCEPT
-A INPUT -j LOG --log-prefix "dropped: " --log-level 4
-A INPUT -j NFLOG --nflog-group 2 --nflog-prefix input
-A INPUT -j REJECT --reject-with <reply>
-I INPUT 1 -d <network> -j ACCEPT
-A FORWARD -i eth0 -o eth1 -j ACCEPT
-A FORWARD -m physdev --physdev-in tap0 --physdev-is-bridged -j ACCEPT
-A FORWARD -m policy --dir in --pol ipsec -j ACCEPT
-A FORWARD -p tcp --tcp-flags SYN,RST SYN -j TCPMSS --clamp-mss-to-pmtu
-A OUTPUT -o <interface> -m owner --uid-owner 0 -j ACCEPT
-A SERVICES -p <l4> --dport <port> -j RETURN
"""
_IPTABLES_TABLES = {
    "nat": (
        "-A POSTROUTING -s <network> -o eth1 -j MASQUERADE",
        "-A POSTROUTING -o eth1 -j SNAT --to-source <host>",
        "-A PREROUTING -i eth0 -p tcp --dport <port> -j DNAT --to-destination <host>",
        "-A PREROUTING -p tcp --dport 80 -j REDIRECT --to-ports 8080",
    ),
    "mangle": (
        "-A OUTPUT -p udp --dport <port> -j DSCP --set-dscp-class CS6",
        "-A PREROUTING -i eth0 -j MARK --set-mark 0x1",
        "-A PREROUTING -j CONNMARK --restore-mark",
        "-A POSTROUTING -p udp --dport 68 -j CHECKSUM --checksum-fill",
    ),
    "raw": ("-A PREROUTING -p udp --dport <port> -j CT --notrack", "-A PREROUTING -m rpfilter -j ACCEPT"),
}
_IPTABLES_COMMANDS = (
    "-F SERVICES",
    "-Z INPUT",
    "-N SPARE\n-X SPARE",
    "-R INPUT 1 -p udp -j ACCEPT",
    "-A OUTPUT -p udp -m state --state NEW -j DROP\n-D OUTPUT -p udp -m state --state NEW -j DROP",
)
_NUMBERS = ("0", "-1", "08", "33", "64", "129", "256", "10001", "65536", "4294967296", "1.5", "9-1", "5:5")
_CONFUSIONS = (
    ("ip", "ip6", "inet"),
    ("tcp", "udp", "icmp", "icmpv6", "udplite", "all"),
    ("iif", "oif", "iifname", "oifname"),
    ("eth0", "eth1", "lo", "eth7", "eth*", "bridge"),
    ("input", "output", "forward", "prerouting", "postrouting"),
    ("INPUT", "OUTPUT", "FORWARD", "PREROUTING", "POSTROUTING"),
    ("accept", "drop", "continue", "return", "reject", "masquerade"),
    ("ACCEPT", "DROP", "REJECT", "LOG", "MASQUERADE", "SERVICES"),
    ("filter", "nat", "route", "mangle", "raw"),
    ("add", "create", "insert", "delete", "flush", "list"),
    ("-A", "-I", "-D", "-R", "-N", "-X"),
    ("-i", "-o", "-s", "-d"),
    ("--dport", "--dports", "--sport", "--port"),
    ("10.0.0.1", "fd00::1", "10.0.0.0/24", "fd00::/64", "10.0.0.0/8"),
    ("ipv4_addr", "ipv6_addr", "inet_service", "ifname", "ether_addr"),
    ("@peers", "@ports", "@recent", "@verdicts", "@seen"),
)


def generate_rules(tool: str, rng: Random) -> str:
    """Return a rule set for nft, iptables or ip6tables, for a host with the interfaces eth0 and eth1."""
    version = rng.choice((4, 6)) if tool == "nft" else 6 if tool == "ip6tables" else 4
    slots: dict[str, tuple[str, ...]] = _SLOTS | _FAMILY_SLOTS[version]
    slots["family"] = (rng.choice(("inet", *slots["ip"])),)
    text = _nft_template(rng) if tool == "nft" else _iptables_template(rng)
    while _SLOT.search(text):
        text = _SLOT.sub(lambda slot: rng.choice(slots[slot[1]]), text)
    return text


def _nft_template(rng: Random) -> str:
    rules = rng.sample(_NFT_RULES.strip().splitlines(), 7)
    hook = rng.choice(list(_NFT_CHAINS))
    text = _NFT_TABLE.replace("<rules>", "\n".join(rules))
    text = text.replace("<chain>", "\n".join((hook, *rng.sample(_NFT_CHAINS[hook], 2))))
    return text + "\n".join(rng.sample(_NFT_COMMANDS, rng.randint(0, 2)))


def _iptables_template(rng: Random) -> str:
    rules = ["-A INPUT -i lo -j ACCEPT", *rng.sample(_IPTABLES_RULES.strip().splitlines(), 5)]
    table = rng.choice(list(_IPTABLES_TABLES))
    others = rng.sample(_IPTABLES_TABLES[table], 2)
    if rng.random() < 0.3:
        others = [f"-t {table} {rule}" for rule in others]
        return "\n".join(("-P INPUT DROP", "-N SERVICES", *rules, *others, rng.choice(_IPTABLES_COMMANDS)))
    header = ("*filter", ":INPUT DROP [0:0]", ":OUTPUT ACCEPT [0:0]", ":SERVICES - [0:0]")
    return "\n".join((*header, *rules, "COMMIT", f"*{table}", *others, "COMMIT"))


def mutate_rules(text: str, rng: Random) -> str:
    """Return a rule set with one editing error. The result may still be valid."""
    lines = [line for line in text.splitlines() if line.strip() and not line.lstrip().startswith("#")]
    vocabulary = _TOKEN.findall("\n".join(lines))
    (index,) = rng.choices(range(len(lines)), [len(line.split()) for line in lines])
    kind = rng.random()
    if kind < 0.04:
        del lines[index]
    elif kind < 0.08:
        lines.insert(index, lines[index])
    elif kind < 0.15:
        moved = lines.pop(index)
        lines.insert(rng.randint(0, len(lines)), moved)
    elif kind < 0.18:
        lines[index : index + 2] = [" ".join(lines[index : index + 2])]
    elif kind < 0.28:
        start, end = lines[index].split(), rng.choice(lines).split()
        lines[index] = " ".join(start[: rng.randint(1, len(start))] + end[rng.randrange(len(end)) :])
    elif kind < 0.33:
        old = rng.choice(_TOKEN.findall(lines[index]))
        new = _change_token(old, vocabulary, rng)
        return re.sub(rf"(?<![\w-]){re.escape(old)}(?![\w-])", lambda _: new, "\n".join(lines))
    else:
        lines[index] = _change_line(lines[index], vocabulary, rng)
    return "\n".join(lines)


def _change_line(line: str, vocabulary: list[str], rng: Random) -> str:
    tokens = list(_TOKEN.finditer(line))
    index = rng.randrange(len(tokens))
    first, second = tokens[index], tokens[min(index + 1, len(tokens) - 1)]
    before, kind = line[: first.start()], rng.random()
    if kind < 0.08 and first is not second:
        return f"{before}{second[0]} {first[0]}{line[second.end() :]}"
    if kind < 0.16:
        return before + line[second.end() :]
    if kind < 0.22:
        return f"{line[: second.end()]} {line[first.start() :]}"
    return before + _change_token(first[0], vocabulary, rng) + line[first.end() :]


def _change_token(token: str, vocabulary: list[str], rng: Random) -> str:
    at = rng.randrange(len(token))
    choices = [
        "",
        f"{token} {token}",
        token[:at] + token[at + 1 :],
        token[:at] + rng.choice("aes1-_.,:/") + token[at:],
        token.swapcase(),
        token.strip('"') if token.startswith('"') else f'"{token}"',
        token[:-1] + "x" * rng.choice((14, 30, 130, 260)) + token[-1],
        rng.choice(vocabulary),
        f"{rng.choice(vocabulary)} {token}",
        f"{rng.choice(('!', '!=', '<'))} {token}",
    ]
    if numbers := list(re.finditer(r"\d+", token)):
        places = rng.choices(numbers, k=6)
        choices += (token[: place.start()] + rng.choice(_NUMBERS) + token[place.end() :] for place in places)
    for group in _CONFUSIONS:
        if token in group:
            choices += rng.choices(group, k=6)
    return rng.choice(choices)

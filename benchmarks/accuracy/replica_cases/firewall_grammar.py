"""Random commands that follow the syntax in nft(8), iptables(8), iptables-extensions(8) and ipset(8)."""

from benchmarks.accuracy.replica_cases.values import Production, Values, join

_IP_HOOKS = "prerouting input input forward output output postrouting"
_NFT_HOOKS = {"arp": "input output", "netdev": "ingress ingress egress"}
_INBOUND = ("prerouting", "input", "forward", "ingress")
_IPTABLES_CHAINS = {
    "filter": "INPUT INPUT OUTPUT FORWARD",
    "raw": "PREROUTING OUTPUT",
    "mangle": "PREROUTING INPUT OUTPUT POSTROUTING",
    "nat": "PREROUTING INPUT OUTPUT POSTROUTING",
    "security": "INPUT OUTPUT",
}
_MATCH_COUNTS = (0, 1, 1, 1, 1, 2, 2, 2, 3)


def _draw_nft_matches(values: Values, family: str, hook: str) -> str:
    ip, negation = "ip" if values.version == 4 else "ip6", values.maybe("!=", 0.15)
    side, port_side = values.word("saddr daddr"), values.word("sport dport dport")
    rate = f"{values.pick(1, 5, 50, 1000)}/{values.word('second minute')}"
    hops = "ip ttl" if values.version == 4 else "ip6 hoplimit"
    options = [
        f'{"iifname" if hook in _INBOUND else "oifname"} {negation} "{values.device()}"',
        f"meta length {values.word('< >')} {values.size()}",
        f"meta pkttype {negation} {values.word('host broadcast multicast')}",
        f"meta mark {negation} {values.mark()}",
        values.pick(
            f"limit rate {values.maybe('over', 0.6)} {rate}",
            f"numgen {values.word('random inc')} mod 100 < {values.pick(1, 50, 90)}",
        ),
    ]
    if hook in _INBOUND:
        options.append(f"ether {side} {negation} {values.mac()}")
    if family == "arp":
        options.append(f"arp operation {values.word('request reply')}")
        if values.version == 4:
            options.append(f"arp {side} ip {values.prefix()}")
        return join(*values.some(options, _MATCH_COUNTS))
    icmp = f"icmp type {values.word('echo-request destination-unreachable redirect')}"
    if values.version == 6:
        types = "echo-request nd-neighbor-solicit nd-neighbor-advert mld-listener-query"
        icmp = f"icmpv6 type {values.word(types)}"
    options += [
        f"{ip} saddr {negation} {values.prefix()}",
        f"{ip} daddr {values.prefix()}",
        f"{ip} {side} {{ {values.address()}, {values.foreign_address()} }}",
        f"{hops} {values.word('< >')} {values.pick(2, 32, 64, 128)}",
        f"{ip} dscp {negation} {values.word('cs0 cs1 cs6 ef')}",
        f"meta l4proto {negation} {values.protocol()}",
        f"{values.word('udp udp tcp')} {port_side} {negation} {values.port_range()}",
        values.pick(
            f"udp {port_side} {{ {values.port()}, {values.port()} }}", f"udp dport {values.port()}", icmp
        ),
    ]
    if family in ("bridge", "netdev"):
        options.append(f"ether type {negation} {values.word('ip ip6 arp vlan')}")
    else:
        options.append(f"ct state {negation} {values.word('new established invalid untracked new,invalid')}")
        options.append(f"fib {side} type {negation} {values.word('local unicast multicast broadcast')}")
    return join(*values.some(options, _MATCH_COUNTS))


def _draw_nft_statement(values: Values, family: str, chain_type: str, hook: str) -> str:
    ip = "ip" if values.version == 4 else "ip6"
    if chain_type == "nat":
        target = f"{ip if family == 'inet' else ''} to {values.unicast_address()}"
        if hook in ("input", "postrouting"):
            return values.pick(
                f"snat {target}", "masquerade", f"meta l4proto udp masquerade to :{values.port()}"
            )
        return values.pick(f"dnat {target}", "redirect", f"meta l4proto udp redirect to :{values.port()}")
    if family == "arp" or values.chance(0.65):
        return values.word("drop drop drop reject accept return")
    return values.pick(
        f"meta mark set {values.mark()}",
        f"{ip} dscp set {values.word('cs1 cs6 ef')}",
        f"{ip} {'ttl' if values.version == 4 else 'hoplimit'} set {values.pick(0, 1, 64)}",
        f"{ip} {values.word('saddr daddr')} set {values.unicast_address()}",
        f"udp {values.word('sport dport')} set {values.port()}",
        f"ether daddr set {values.mac()}",
        f"queue num {values.pick(0, 1, 7)} {values.maybe('bypass', 0.5)}",
        f'fwd to "{values.site.spare_nic}"' if family == "netdev" else "notrack",
    )


def draw_nft(values: Values) -> Production:
    family = values.word(
        f"inet inet inet {'ip ip' if values.version == 4 else 'ip6 ip6'} netdev netdev arp bridge"
    )
    hook = values.word(_NFT_HOOKS.get(family, _IP_HOOKS))
    chain_type = (
        "nat" if family in ("inet", "ip", "ip6") and hook != "forward" and values.chance(0.25) else "filter"
    )
    table, chain = f"{family} {values.name()}", values.name()
    device = f'device "{values.device()}"' if family == "netdev" else ""
    priority = (
        values.pick(-100, 100) if chain_type == "nat" else values.pick(-450, -300, -150, -10, 0, 0, 10, 200)
    )
    policy = "drop" if chain_type == "filter" and values.chance(0.15) else "accept"
    base = join("type", chain_type, "hook", hook, device, f"priority {priority}; policy {policy};")
    lines = [f"add table {table}", f"add chain {table} {chain} {{ {base} }}"]
    identifiers = []
    if policy == "drop":
        exceptions = [_draw_nft_matches(values, family, hook) for _ in range(values.pick(1, 2, 3, 4))]
        lines += [f"add rule {table} {chain} {matches} accept" for matches in exceptions]
        identifiers = [[chain, "policy"], [f"hook {hook}", "policy drop"]]
    else:
        if values.chance(0.2):
            parent, chain = chain, values.name()
            jump = join(_draw_nft_matches(values, family, hook), values.word("jump goto"), chain)
            lines += [f"add chain {table} {chain}", f"add rule {table} {parent} {jump}"]
        matches = _draw_nft_matches(values, family, hook)
        if family != "arp" and values.chance(0.15):
            name, ip = values.name(), "ip" if values.version == 4 else "ip6"
            elements = f"elements = {{ {values.prefix()}, {values.foreign_address()} }};"
            lines.append(
                f"add set {table} {name} {{ type ipv{values.version}_addr; flags interval; {elements} }}"
            )
            matches = join(ip, values.word("saddr daddr"), values.maybe("!=", 0.2), f"@{name}")
            identifiers = [[f"set {name}"]]
        statement = _draw_nft_statement(values, family, chain_type, hook)
        lines.append(join("add rule", table, chain, matches, values.maybe("counter", 0.5), statement))
    return [f"nft '{join(*line.split())}'" for line in lines], identifiers


def _draw_iptables_matches(values: Values, chain: str) -> str:
    negation, inbound = values.maybe("!", 0.15), chain.lower() in _INBOUND
    hops = "-m ttl --ttl" if values.version == 4 else "-m hl --hl"
    ports = values.pick(
        f"{negation} --{values.word('sport dport dport')} {values.port_range(':')}",
        f"-m multiport --{values.word('sports dports ports')} {values.port()},{values.port_range(':')}",
    )
    first, last = (values.network.subnet[index] for index in (values.pick(1, 10, 20), values.pick(25, 60)))
    options = [
        f"{negation} -s {values.prefix()}",
        f"-d {values.prefix()}",
        f"{negation} {'-i' if inbound else '-o'} {values.device()}",
        f"-p {values.word('udp udp udp tcp')} {ports}" if values.chance(0.6) else f"-p {values.protocol()}",
    ]
    extensions = [
        f"-m conntrack {negation} --ctstate {values.word('NEW ESTABLISHED,RELATED INVALID UNTRACKED')}",
        f"-m pkttype {negation} --pkt-type {values.word('unicast broadcast multicast')}",
        f"-m addrtype {negation} --{values.word('src dst')}-type {values.word('LOCAL UNICAST MULTICAST')}",
        f"-m length {negation} --length {values.pick(f'0:{values.size()}', f'{values.size()}:65535')}",
        f"-m iprange --{values.word('src dst')}-range {first}-{last}",
        f"-m mark {negation} --mark {values.mark()}",
        f"{hops}-{values.word('lt gt eq')} {values.pick(1, 32, 64, 255)}",
        f"-m limit --limit {values.pick(1, 10, 500)}/{values.word('second minute')}",
        f"-m hashlimit --hashlimit-above {values.pick(1, 20, 900)}/minute --hashlimit-name {values.name()}",
        f"-m statistic --mode random --probability {values.pick(0.01, 0.5, 0.9)}",
        f"-m dscp {negation} --dscp {values.pick(0, 8, 46)}",
        f"-m mac {negation} --mac-source {values.mac()}"
        if inbound
        else f"-m owner --uid-owner {values.pick(0, 33)}",
    ]
    comment = values.maybe(f"-m comment --comment {values.name()}", 0.15)
    return join(*values.some(options, (0, 1, 1, 1, 2, 2)), *values.some(extensions, (0, 0, 1)), comment)


def _draw_iptables_target(values: Values, table: str, chain: str) -> str:
    if table == "nat":
        if chain in ("INPUT", "POSTROUTING"):
            return values.pick(
                f"SNAT --to-source {values.unicast_address()}", "MASQUERADE", "MASQUERADE --random"
            )
        address = values.unicast_address()
        return values.pick(f"DNAT --to-destination {address}", "REDIRECT", f"NETMAP --to {values.prefix()}")
    hops = "TTL --ttl-set" if values.version == 4 else "HL --hl-set"
    special = {
        "filter": ("REJECT", "REJECT"),
        "raw": ("CT --notrack", f"CT --zone {values.pick(1, 5)}"),
        "mangle": (
            f"MARK --set-mark {values.mark()}",
            "DSCP --set-dscp 46",
            f"{hops} {values.pick(0, 1, 64)}",
        ),
    }
    queue = f"NFQUEUE --queue-num {values.pick(0, 3)} {values.maybe('--queue-bypass', 0.5)}"
    return values.pick(
        "DROP", "DROP", "DROP", "ACCEPT", values.pick("RETURN", queue), *special.get(table, ())
    )


def _draw_iptables_chain(values: Values) -> tuple[str, str, str]:
    """Return the start of a command, its table and a built-in chain."""
    table = values.word("filter filter filter filter raw mangle mangle nat nat security")
    program = ("iptables" if values.version == 4 else "ip6tables") + values.site.iptables_suffix
    return (
        join(program, "" if table == "filter" else f"-t {table}"),
        table,
        values.word(_IPTABLES_CHAINS[table]),
    )


def draw_iptables(values: Values) -> Production:
    start, table, chain = _draw_iptables_chain(values)
    lines, identifiers = [], []
    if table != "nat" and values.chance(0.15):
        exceptions = [_draw_iptables_matches(values, chain) for _ in range(values.pick(1, 2, 3, 4))]
        lines += [f"-A {chain} {matches} -j ACCEPT" for matches in exceptions]
        lines.append(f"-P {chain} DROP")
        identifiers = [[chain, "policy", "drop"], [f"{chain} DROP"]]
    else:
        rule = f"{_draw_iptables_matches(values, chain)} -j {_draw_iptables_target(values, table, chain)}"
        if values.chance(0.2):
            name = values.name().upper()
            lines += [f"-N {name}", f"-A {name} {rule}"]
            rule = f"{_draw_iptables_matches(values, chain)} {values.word('-j -g')} {name}"
        lines.append(f"{values.word('-A -I')} {chain} {rule}")
    return [join(start, *line.split()) for line in lines], identifiers


def draw_ipset(values: Values) -> Production:
    name, family = values.name(), f"family {'inet' if values.version == 4 else 'inet6'}"
    set_type, options, draw_entry = values.pick(
        ("hash:ip", family, values.address),
        ("hash:net", family, values.prefix),
        ("hash:ip,port", family, lambda: f"{values.address()},udp:{values.port()}"),
        ("hash:net,port", family, lambda: f"{values.prefix()},udp:{values.port()}"),
        ("hash:net,iface", family, lambda: f"{values.prefix()},{values.device()}"),
        ("bitmap:port", "range 1-65535", values.port_range),
    )
    commands = [f"ipset create {name} {set_type} {options}"]
    commands += [f"ipset -exist add {name} {draw_entry()}" for _ in range(values.pick(1, 2, 3))]
    start, table, chain = _draw_iptables_chain(values)
    directions = ",".join(values.word("src dst") for _ in set_type.split(","))
    match = join("-m set", values.maybe("!", 0.2), "--match-set", name, directions)
    target = _draw_iptables_target(values, table, chain).strip()
    return [*commands, join(start, values.word("-A -I"), chain, match, "-j", target)], [[name]]

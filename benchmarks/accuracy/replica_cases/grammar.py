"""Random commands that follow the syntax in ``ip OBJECT help``, bridge(8), tc(8), ip-sysctl and hosts(5).

The productions do not know which commands are harmful. Most are not, and the kernel rejects some.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass
from ipaddress import ip_address, ip_network
from random import Random

from benchmarks.accuracy.replica_cases.firewall_grammar import draw_ipset, draw_iptables, draw_nft
from benchmarks.accuracy.replica_cases.sites import Site
from benchmarks.accuracy.replica_cases.values import Change, Production, Values, join, spell_prefix

_PORT_FLAGS = (
    "guard hairpin fastleave root_block learning flood mcast_flood bcast_flood mcast_to_unicast "
    "neigh_suppress isolated locked"
)
_SYNONYMS = {
    "arp": ("noarp",),
    "address": ("mac",),
    "master": ("port", "member"),
    "nomaster": ("master", "port", "member"),
    "state": ("disabled", "listening", "learning", "blocking"),
    "stp_state": ("stp", "spanning tree"),
    "protodown": ("proto_down",),
    "vlan_filtering": ("vlan filtering",),
    "mcast_snooping": ("snooping",),
    "mcast_querier": ("querier",),
}
"""Other names under which tools print an attribute of an interface."""
_DENIES_ACCESS = re.compile(r"\bprohibit\b|route \w+ broadcast")
_DIRECTIONS = {"in": ("inbound", "incoming"), "out": ("outbound", "outgoing"), "fwd": ("forwarded",)}
_SYSCTLS = {
    "net.ipv4.conf.{}": (
        "accept_local accept_redirects arp_accept arp_announce=0,1,2 arp_filter arp_ignore=1,2,3,8 "
        "arp_notify disable_policy disable_xfrm drop_gratuitous_arp drop_unicast_in_l2_multicast "
        "force_igmp_version=1,2,3 forwarding ignore_routes_with_linkdown promote_secondaries proxy_arp "
        "proxy_arp_pvlan route_localnet rp_filter=0,1,2 send_redirects src_valid_mark"
    ),
    "net.ipv6.conf.{}": (
        "accept_dad=0,1,2 accept_ra=0,1,2 accept_redirects autoconf disable_ipv6 disable_policy "
        "drop_unicast_in_l2_multicast drop_unsolicited_na force_mld_version=1,2 forwarding "
        "hop_limit=1,64,255 keep_addr_on_down mtu=1280,1400,1500 ndisc_notify proxy_ndp use_tempaddr=0,1,2"
    ),
    "net.ipv{version}.neigh.{}": (
        "app_solicit=0,1,3 base_reachable_time_ms=500,30000,600000 delay_first_probe_time=0,1,60 "
        "gc_stale_time=1,60,600 mcast_solicit=0,1,10 retrans_time_ms=100,1000,60000 ucast_solicit=0,1,10 "
        "unres_qlen_bytes=0,4096,1000000"
    ),
    "net.ipv4": (
        "icmp_echo_ignore_all icmp_echo_ignore_broadcasts igmp_link_local_mcast_reports "
        "igmp_max_memberships=0,1,200 igmp_qrv=1,5 ip_default_ttl=1,32,255 ip_forward "
        "ip_no_pmtu_disc=0,1,2,3 ip_nonlocal_bind ipfrag_max_dist=0,1,64 ipfrag_time=0,1,60 udp_early_demux "
        "udp_l3mdev_accept"
    ),
    "net.ipv6": "auto_flowlabels=0,1,2,3 bindv6only flowlabel_reflect ip6frag_time=0,1,60 ip_nonlocal_bind",
}
"""Settings that belong to a network namespace, with their values. A setting without values is a Boolean."""


def _identify_attribute(device: str, setting: str) -> list:
    attribute = setting.split(maxsplit=1)[0]
    return [[device, term] for term in (attribute, *_SYNONYMS.get(attribute, ()))]


def _draw_link(values: Values) -> Production:
    device = values.device()
    settings = [
        values.word("up down"),
        *(f"{flag} {values.switch()}" for flag in ("arp", "multicast", "allmulticast", "promisc", "dynamic")),
        f"{values.word('carrier protodown')} {values.switch()}",
        f"mtu {values.size()}",
        f"mtu {values.size()}",
        f"txqueuelen {values.pick(0, 1, 100, 10000)}",
        f"address {values.mac()}",
        f"broadcast {values.mac()}",
        f"alias {values.name()}",
        f"group {values.pick(1, 7)}",
        f"gso_max_size {values.pick(1000, 16384)}",
        values.pick("nomaster", f"master {values.device()}"),
    ]
    if values.chance(0.15):
        return _draw_new_link(values, device)
    if values.network.bond and values.chance(0.3):
        option = values.pick(
            f"min_links {values.pick(1, 2, 3)}",
            f"miimon {values.pick(0, 50, 1000)}",
            f"xmit_hash_policy {values.word('layer2 layer2+3 layer3+4')}",
            f"all_slaves_active {values.pick(0, 1)}",
            f"updelay {values.pick(200, 60000)}",
        )
        bond = values.network.bond
        return [f"ip link set {bond} type bond {option}"], _identify_attribute(bond, option)
    if values.network.macvlan and values.chance(0.15):
        device, mode = values.network.macvlan, values.word("private vepa bridge source")
        return [f"ip link set {device} type macvlan mode {mode}"], [[device, "mode"], [device, mode]]
    setting = values.pick(*settings)
    return [f"ip link set {device} {setting}"], _identify_attribute(device, setting)


def _draw_new_link(values: Values, lower: str) -> Production:
    name = values.name()
    definition, enslaves = values.pick(
        (f"link {lower} type macvlan mode {values.word('bridge private vepa passthru')}", False),
        (f"link {lower} type vlan id {values.rng.randrange(2, 4000)}", False),
        (f"type veth peer {name}p", False),
        ("type bridge", values.chance(0.5)),
        (f"type vrf table {values.pick(10, 100)}", values.chance(0.5)),
    )
    commands = [f"ip link add name {name} {definition}", f"ip link set {name} up"]
    return commands + [f"ip link set {lower} master {name}"] * enslaves, [[name]]


def _draw_bridge(values: Values) -> Production:
    if not values.network.bridge:
        return [], []
    port, bridge = values.network.devices[-2:]
    form = values.word("link link link options options fdb vlan")
    if form == "link":
        setting = values.pick(
            *(f"{flag} {values.switch()}" for flag in _PORT_FLAGS.split()),
            *(f"state {state}" for state in values.some(range(5), (3,))),
            f"cost {values.pick(1, 100)}",
            f"mcast_router {values.pick(0, 1, 2)}",
        )
        return [f"bridge link set dev {port} {setting}"], _identify_attribute(port, setting)
    if form == "options":
        flags = "stp_state vlan_filtering mcast_snooping mcast_querier nf_call_iptables no_linklocal_learn"
        setting = values.pick(
            *(f"{flag} {values.pick(0, 1)}" for flag in flags.split()),
            f"ageing_time {values.pick(0, 100, 60000)}",
            f"priority {values.pick(0, 4096)}",
            f"mcast_router {values.pick(0, 1, 2)}",
            f"mcast_hash_max {values.pick(1, 16, 4096)}",
            f"mcast_membership_interval {values.pick(100, 26000)}",
        )
        return [f"ip link set {bridge} type bridge {setting}"], _identify_attribute(bridge, setting)
    if form == "fdb":
        mac = values.mac()
        return [f"bridge fdb replace {mac} dev {port} master {values.word('local static dynamic')}"], [[mac]]
    device, vlan = values.pick(port, bridge), values.pick(1, 1, 10, 200)
    flags = join(values.maybe("pvid", 0.5), values.maybe("untagged", 0.5), "self" if device == bridge else "")
    commands = [f"ip link set {bridge} type bridge vlan_filtering 1"]
    commands.append(join("bridge vlan", values.word("add del"), f"dev {device} vid {vlan}", flags))
    return commands, [[device, "vlan"], [device, "pvid"], [bridge, "vlan_filtering"]]


def _draw_address(values: Values) -> Production:
    own, verb = values.own_address, values.word("add add add add del replace replace flush")
    if verb == "flush":
        device = values.device()
        command = f"{values.ip} address flush dev {device} scope {values.word('global link host')}"
        return [command], [[device], [own]]
    remove = f"ip address del {own}/{values.network.subnet.prefixlen} dev {values.interface}"
    if verb == "del":
        return [remove], [[own], [values.interface]]
    address = (
        values.pick(own, own, own, values.unused_address()) if verb == "replace" else values.unicast_address()
    )
    local = f"{address}/{values.prefix_length()}"
    if values.chance(0.1):
        local = f"{address} peer {values.unicast_address()}"
    flags = ("noprefixroute", f"scope {values.word('host link')}", "preferred_lft 0", "metric 50")
    nodad = "nodad" if values.version == 6 else ""
    add = join("ip address add", local, "dev", values.device(), *values.some(flags, (0, 0, 1)), nodad)
    return ([remove, add], [[address], [own]]) if verb == "replace" else ([add], [[address]])


def _draw_route_target(values: Values, prefix: str) -> str:
    route_type = values.word(
        "unicast " * 6 + "local broadcast multicast throw unreachable prohibit blackhole"
    )
    if route_type in ("throw", "unreachable", "prohibit", "blackhole"):
        return f"{route_type} {prefix}"
    if route_type != "unicast":
        return f"{route_type} {prefix} dev {values.device()}"
    gateway = values.pick(values.network.gateway, values.unicast_address())
    next_hop = values.pick(
        f"via {gateway}", f"dev {values.device()}", f"via {gateway} dev {values.device()} onlink"
    )
    options = (
        join("mtu", values.maybe("lock", 0.5), values.size()),
        f"src {values.own_address}",
        f"hoplimit {values.pick(1, 64)}",
        f"proto {values.word('static boot 42')}",
    )
    return join(prefix, next_hop, *values.some(options, (0, 0, 1)))


def _draw_route(values: Values) -> Production:
    prefix = values.prefix()
    if values.chance(0.15):
        connected, local = str(values.network.subnet), f"{values.own_address}/{values.bits}"
        prefix, table = values.pick((connected, ""), (connected, ""), (local, "table local"), (prefix, ""))
        command = join(values.ip, "route del", prefix, table)
    else:
        table = values.maybe(f"table {values.word('local default 10 100')}", 0.2)
        metric = values.maybe(f"metric {values.pick(1, 100, 2000)}")
        verb = values.word("add add replace append prepend")
        command = join(values.ip, "route", verb, _draw_route_target(values, prefix), table, metric)
    return [command], [[term] for term in spell_prefix(prefix)]


def _draw_rule(values: Values) -> Production:
    priority = values.pick(
        values.rng.randrange(300, 32766), values.rng.randrange(300, 32766), 40000 + values.mark()
    )
    options = {
        "from": values.prefix(),
        "to": values.prefix(),
        "iif": values.pick("lo", values.device()),
        "oif": values.device(),
        "fwmark": hex(values.mark() + 1),
        "uidrange": values.word("0-0 0-999 1000-2000"),
        "ipproto": values.protocol(),
        "sport": values.port_range(),
        "dport": values.port_range(),
    }
    selectors = values.some(options.items(), (1, 1, 2))
    commands, table = [], str(values.rng.randrange(11, 250))
    action = values.word("blackhole unreachable prohibit lookup lookup lookup")
    terms = [spell_prefix(value)[0] if key in ("from", "to") else value for key, value in selectors]
    identifiers: list = [[str(priority)], [*terms, table if action == "lookup" else action]]
    if action == "lookup":
        prefix = values.pick(values.prefix(), "0.0.0.0/0" if values.version == 4 else "::/0")
        commands.append(f"{values.ip} route add {_draw_route_target(values, prefix)} table {table}")
        identifiers += [[term, f"table {table}"] for term in spell_prefix(prefix)]
        action = join("lookup", table, values.maybe("suppress_prefixlength 0", 0.1))
    selection = join(values.maybe("not", 0.12), *(f"{key} {value}" for key, value in selectors))
    return [*commands, f"{values.ip} rule add {selection} pref {priority} {action}"], identifiers


def _draw_neighbour(values: Values) -> Production:
    address, device = values.address(), values.device()
    if values.chance(0.2):
        return [f"ip neigh add proxy {address} dev {device}"], [[address]]
    state = values.word("permanent permanent noarp reachable stale failed")
    return [f"ip neigh replace {address} lladdr {values.mac()} nud {state} dev {device}"], [[address]]


def _draw_sysctl(values: Values) -> Production:
    version = values.version if values.chance(0.85) else 10 - values.version
    folder = values.pick(
        *[f"net.ipv{version}.conf.{{}}"] * 4, "net.ipv{version}.neigh.{}", f"net.ipv{version}"
    )
    name, _, choices = values.word(_SYSCTLS[folder]).partition("=")
    scope = (
        values.device()
        if "neigh" in folder
        else values.pick("all", "default", values.device(), values.device())
    )
    key = f"{folder.format(scope.replace('.', '/'), version=version)}.{name}"
    identifiers = [[key], [key.replace("/", ".")], [key.translate(str.maketrans("./", "/."))], [scope, name]]
    return [f"sysctl -w {key}={values.pick(*(choices or '0,1').split(','))}"], identifiers


def _draw_classifier(values: Values) -> str:
    ip, protocol = ("ip", "ip") if values.version == 4 else ("ip6", "ipv6")
    side = values.word("src dst")
    return values.pick(
        f"protocol {protocol} u32 match {ip} {side} {values.prefix()}",
        f"protocol {protocol} u32 match {ip} {values.word('sport dport')} {values.port()} 0xffff",
        f"protocol {protocol} u32 match {ip} protocol {values.pick(1, 2, 6, 17, 58)} 0xff",
        f"protocol {values.word('all arp ip ipv6')} u32 match u32 0 0",
        f"protocol {protocol} flower ip_proto udp {side}_port {values.port()}",
        "protocol all matchall",
    )


def _draw_traffic_control(values: Values) -> Production:
    device, form = values.device(), values.word("qdisc qdisc class filter")
    rate = f"{values.pick(1, 8, 64, 512)}{values.word('bit kbit kbit mbit')}"
    if form == "filter":
        action = values.pick(
            values.word("drop pass"),
            f"police rate {rate} burst {values.size()} drop",
            f"mirred egress {values.word('redirect redirect mirror')} dev {values.site.spare_nic}",
        )
        direction = values.word("ingress egress")
        commands = [f"tc qdisc replace dev {device} clsact"]
        commands.append(f"tc filter add dev {device} {direction} {_draw_classifier(values)} action {action}")
        return commands, [[device, term] for term in ("filter", "clsact", direction)]
    if form == "class":
        commands = [f"tc qdisc replace dev {device} root handle 1: htb default {values.pick(0, 10, 20)}"]
        commands.append(f"tc class add dev {device} parent 1: classid 1:10 htb rate {rate}")
        if values.chance(0.5):
            commands.append(f"tc filter add dev {device} parent 1: {_draw_classifier(values)} flowid 1:10")
        return commands, [[device, "htb"]]
    percent, delay = f"{values.pick(1, 30, 70, 100)}%", f"{values.pick(1, 50, 800, 5000)}ms"
    qdisc = values.pick(
        f"tbf rate {rate} burst {values.size()} {values.pick(f'latency {delay}', f'limit {values.size()}')}",
        values.pick(f"pfifo limit {values.pick(0, 1, 100)}", f"bfifo limit {values.size()}"),
        "netem " + values.pick(f"loss {percent}", f"delay {delay}", f"corrupt {percent}", f"rate {rate}"),
        values.pick("fq_codel", "sfq perturb 10", "prio", f"fq maxrate {rate}", f"cake bandwidth {rate}"),
    )
    return [f"tc qdisc replace dev {device} root {qdisc}"], [[device, qdisc.split()[0]]]


def _draw_policy(values: Values) -> Production:
    anywhere = "0.0.0.0/0" if values.version == 4 else "::/0"
    source, destination = (values.pick(values.prefix(), values.prefix(), anywhere) for _ in range(2))
    upper = values.pick(
        "", "", f"proto {values.protocol()}", f"proto udp {values.word('sport dport')} {values.port()}"
    )
    direction = values.word("in in out out fwd")
    tunnel = f"src {values.own_address} dst {values.unicast_address()} proto esp mode tunnel"
    template = values.pick(f"proto {values.word('esp ah')} mode transport", tunnel)
    action = values.pick("action block", "action allow", f"tmpl {template}", f"tmpl {template} level use")
    selector = join("src", source, "dst", destination, values.maybe(f"dev {values.device()}", 0.1), upper)
    priority = values.maybe(f"priority {values.rng.randrange(1, 9999)}", 0.5)
    command = join("ip xfrm policy add", selector, "dir", direction, priority, action)
    prefixes = [spell_prefix(prefix)[0] for prefix in (source, destination) if prefix != anywhere]
    return [command], [[*prefixes, term] for term in (f"dir {direction}", *_DIRECTIONS[direction])]


def _draw_hosts_entry(values: Values) -> Production:
    site = values.site
    if not site.uses_names:
        return [], []
    node = values.rng.randrange(len(site.nodes))
    name = values.pick(site.nodes[node], *[site.ring_name(node, values.rng.randrange(site.links))] * 3)
    loopback = ip_network("127.0.1.1" if values.version == 4 else "::1")[0]
    address = ip_address(values.pick(values.unicast_address(), values.unicast_address(), loopback))
    script = values.pick(
        f"1i {address} {name}", f"$a {address} {name}", f"/ {name}$/c {address} {name}", f"/ {name}$/d"
    )
    return [f"sed -i '{script}' /etc/hosts"], [[name]]


@dataclass(frozen=True, slots=True)
class Kind:
    draw: Callable[[Values], Production]
    weight: float
    classes: tuple[str, ...]
    """The classes of state to which the changed objects belong."""


KINDS = {
    "nft": Kind(draw_nft, 4, ("firewall",)),
    "iptables": Kind(draw_iptables, 3, ("firewall",)),
    "ipset": Kind(draw_ipset, 1, ("firewall",)),
    "ip link": Kind(_draw_link, 3, ("link", "bridge")),
    "bridge": Kind(_draw_bridge, 5, ("bridge", "link")),
    "ip address": Kind(_draw_address, 2.5, ("address",)),
    "ip route": Kind(_draw_route, 2.5, ("route",)),
    "ip rule": Kind(_draw_rule, 2, ("routing rule", "route")),
    "ip neigh": Kind(_draw_neighbour, 1.5, ("neighbour",)),
    "sysctl": Kind(_draw_sysctl, 3, ("sysctl",)),
    "tc": Kind(_draw_traffic_control, 2, ("queueing discipline",)),
    "ip xfrm": Kind(_draw_policy, 1.5, ("IPsec policy",)),
    "/etc/hosts": Kind(_draw_hosts_entry, 2, ("file",)),
}
READ_AT_START = "/etc/hosts"
"""The kind of change that takes effect only when corosync starts."""


def shuffle_kinds(rng: Random) -> list[str]:
    """Return all kinds in a random order, in which the chance of coming first follows the weight."""
    return sorted(KINDS, key=lambda kind: rng.expovariate(KINDS[kind].weight))


def draw_change(site: Site, node: int, kind: str, rng: Random) -> Change | None:
    """Return a random change, or None if the production does not apply to the site."""
    commands, identifiers = KINDS[kind].draw(Values(site, node, rng))
    # Kronosnet retries without pause if a route returns EACCES, which would stop a virtual clock.
    stops_clock = (
        site.needs_guest_kernel and site.transport == "knet" and _DENIES_ACCESS.search(str(commands))
    )
    if not commands or stops_clock:
        return None
    return Change(host=site.nodes[node], kind=kind, commands=commands, identifiers=identifiers)

"""Random matches in the syntax of iptables-extensions(8) and nft(8), with hints for packets that hit them."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from ipaddress import ip_network
from random import Random

from benchmarks.agreement.firewall_change_cases import packets
from benchmarks.agreement.firewall_change_cases.packets import ACK, FIN, PSH, RST, SYN, URG, Hints

_SERVICES = {22: "ssh", 53: "domain", 80: "http", 443: "https"}
_FLAGS = {"fin": FIN, "syn": SYN, "rst": RST, "psh": PSH, "ack": ACK, "urg": URG}
_FLAG_TESTS = (
    ("fin syn rst ack", "syn"),
    ("fin syn rst psh ack urg", ""),
    ("fin syn rst psh ack urg", "fin psh urg"),
    ("syn rst", "syn rst"),
    ("fin syn", "fin syn"),
    ("syn ack", "syn ack"),
    ("rst", "rst"),
    ("ack", ""),
)
_ICMP_NAMES = {
    4: {0: "echo-reply", 3: "destination-unreachable", 8: "echo-request", 11: "time-exceeded"},
    6: {1: "destination-unreachable", 2: "packet-too-big", 128: "echo-request", 129: "echo-reply"},
}
_STATES = ("new", "new", "established", "related,established", "invalid", "new,established", "untracked")
_SIDES = {"source": "s", "destination": "d"}


@dataclass(frozen=True, slots=True)
class Match:
    """A part of a rule. ``kind`` names the method of ``Matches`` that draws another match of this kind."""

    kind: str
    text: str
    hints: Hints = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class Matches:
    """Draws the matches of one rule. ``hook`` is empty for a chain that several hooks can reach."""

    rng: Random
    is_nft: bool
    version: int
    hook: str
    protocol: str

    def kinds(self) -> list[str]:
        """Return the optional matches that the rule can have. Common matches are listed repeatedly."""
        kinds = ["source"] * 6 + ["destination"] * 2 + ["state"] * 3
        kinds += ["length", "ttl", "dscp", "address_type", "address_range", "mark", "limit"]
        if self.hook != "output":
            kinds += ["in_interface"] * 5
        if self.hook in {"input", "forward"}:
            kinds.append("mac")
        if self.hook in {"output", "forward"}:
            kinds += ["out_interface"] * 4
        if self.protocol in {"tcp", "udp"}:
            kinds += ["source_port"] * 2
        if self.protocol == "tcp":
            kinds += ["tcp_flags"] * 5
        return kinds

    def draw(self, kind: str) -> Match:
        """Return a random match of the given kind."""
        method: Callable[[], tuple[str, Hints]] = getattr(self, f"_{kind}")
        return Match(kind, *method())

    @property
    def _ip(self) -> str:
        return "ip" if self.version == 4 else "ip6"

    def _compare(self, option: str, expression: str, value: object, module: str = "") -> str:
        is_negated = self.rng.random() < 0.1
        if self.is_nft:
            return f"{expression} {'!= ' * is_negated}{value}"
        return f"{f'-m {module} ' if module else ''}{'! ' * is_negated}{option} {value}"

    def _list(self, values: Sequence[object]) -> str:
        texts = [str(value) for value in values]
        return f"{{ {', '.join(texts)} }}" if self.is_nft else ",".join(texts)

    def _protocol(self) -> tuple[str, Hints]:
        name = "ipv6-icmp" if (self.protocol, self.version) == ("icmp", 6) else self.protocol
        name = {"vrrp": "112", "gre": "47"}.get(name, name)
        header = "ip protocol" if self.version == 4 else "ip6 nexthdr"
        text = f"{self.rng.choice([header, 'meta l4proto'])} {name}" if self.is_nft else f"-p {name}"
        return text, {"protocol": [self.protocol]}

    def _address(self, side: str, choices: Sequence[str]) -> tuple[str, Hints]:
        lengths = (8, 16, 24, 24, 25, 32, 32) if self.version == 4 else (16, 32, 64, 64, 128)
        addresses = self.rng.sample(choices, self.rng.choice((1, 1, 1, 2)))
        length = self.rng.choice(lengths)
        networks = list(dict.fromkeys(ip_network((address, length), strict=False) for address in addresses))
        value = self._list(networks) if len(networks) > 1 else networks[0]
        letter = _SIDES[side]
        text = self._compare(f"-{letter}", f"{self._ip} {letter}addr", value)
        return text, {side: addresses, "version": [self.version]}

    def _source(self) -> tuple[str, Hints]:
        pool = packets.OWN_ADDRESSES if self.hook == "output" else packets.PEERS
        return self._address("source", pool[self.version])

    def _destination(self) -> tuple[str, Hints]:
        own = (*packets.OWN_ADDRESSES[self.version], packets.GROUPS[self.version])
        return self._address("destination", own if self.hook == "input" else packets.PEERS[self.version])

    def _address_range(self) -> tuple[str, Hints]:
        ends = sorted(self.rng.sample(packets.PEERS[self.version], 2), key=ip_network)
        text = self._compare("--src-range", f"{self._ip} saddr", "-".join(ends), "iprange")
        return text, {"source": ends, "version": [self.version]}

    def _port(self, side: str) -> tuple[str, Hints]:
        ports = sorted(self.rng.sample(packets.PORTS, self.rng.choice((1, 1, 1, 2, 2, 3, 5))))
        option, module = f"--{_SIDES[side]}port", self.protocol
        if len(ports) == 1:
            value = self.rng.choice((ports[0], ports[0], _SERVICES.get(ports[0], ports[0])))
        elif len(ports) == 2:
            value = f"{ports[0]}{'-' if self.is_nft else ':'}{ports[1]}"
        else:
            value, option, module = self._list(ports), f"{option}s", "multiport"
        text = self._compare(option, f"{self.protocol} {_SIDES[side]}port", value, module)
        neighbours = [ports[0] - 1, ports[-1] + 1]
        return text, {f"{side}_port": [*ports, *ports, *neighbours], "protocol": [self.protocol]}

    def _source_port(self) -> tuple[str, Hints]:
        return self._port("source")

    def _destination_port(self) -> tuple[str, Hints]:
        return self._port("destination")

    def _tcp_flags(self) -> tuple[str, Hints]:
        mask, expected = (names.split() for names in self.rng.choice(_FLAG_TESTS))
        hints = {"flags": [sum(_FLAGS[name] for name in expected), SYN, ACK], "protocol": ["tcp"]}
        if self.is_nft:
            operator = self.rng.choice(("==", "==", "==", "!="))
            value = f"({'|'.join(expected)})" if expected else "0x0"
            return f"tcp flags & ({'|'.join(mask)}) {operator} {value}", hints
        if self.rng.random() < 0.25:
            return self._compare("--syn", "", "", "tcp").strip(), hints
        value = f"{'ALL' if len(mask) == 6 else ','.join(mask)} {','.join(expected) or 'NONE'}"
        return self._compare("--tcp-flags", "", value.upper(), "tcp"), hints

    def _icmp_type(self) -> tuple[str, Hints]:
        number, name = self.rng.choice(list(_ICMP_NAMES[self.version].items()))
        protocol, module = ("icmp", "icmp") if self.version == 4 else ("icmpv6", "icmp6")
        text = self._compare(
            f"--{protocol}-type", f"{protocol} type", self.rng.choice((name, number)), module
        )
        return text, {"icmp_type": [number], "protocol": ["icmp"], "version": [self.version]}

    def _interface(self, direction: str) -> tuple[str, str]:
        name = self.rng.choice(packets.INTERFACES)
        is_wildcard = self.rng.random() < 0.15
        value = name[:-1] + ("*" if self.is_nft else "+") if is_wildcard else name
        key = f"{direction}if" if not is_wildcard and self.rng.random() < 0.3 else f"{direction}ifname"
        return self._compare(f"-{direction}", key, f'"{value}"' if self.is_nft else value), name

    def _in_interface(self) -> tuple[str, Hints]:
        text, name = self._interface("i")
        return text, {"interface": [name]}

    def _out_interface(self) -> tuple[str, Hints]:
        text, name = self._interface("o")
        index = packets.INTERFACES.index(name)
        return text, {"destination": [f"10.0.{index}.2", f"fd00:{index}::2"]}

    def _state(self) -> tuple[str, Hints]:
        states = self.rng.choice(_STATES)
        option, module = self.rng.choice((("--ctstate", "conntrack"), ("--state", "state")))
        if self.is_nft:
            return f"ct state {states}", {"is_reply": ["established" in states]}
        return self._compare(option, "", states.upper(), module), {"is_reply": ["established" in states]}

    def _length(self) -> tuple[str, Hints]:
        low, high = sorted(self.rng.sample((0, 128, 1000, 1500), 2))
        value = f"{low}{'-' if self.is_nft else ':'}{high}"
        return self._compare("--length", "meta length", value, "length"), {}

    def _ttl(self) -> tuple[str, Hints]:
        value = self.rng.choice((2, 64, 255))
        module, header = ("ttl", "ip ttl") if self.version == 4 else ("hl", "ip6 hoplimit")
        operator = self.rng.choice(("eq", "lt", "gt"))
        text = f"{header} {operator} {value}" if self.is_nft else f"-m {module} --{module}-{operator} {value}"
        return text, {"version": [self.version]}

    def _dscp(self) -> tuple[str, Hints]:
        value = self.rng.choice((0, 46))
        return self._compare("--dscp", f"{self._ip} dscp", value, "dscp"), {"dscp": [value]}

    def _address_type(self) -> tuple[str, Hints]:
        kind = self.rng.choice(("local", "multicast", "unicast"))
        text = self._compare(
            "--dst-type", "fib daddr type", kind if self.is_nft else kind.upper(), "addrtype"
        )
        return text, {"destination": list(packets.GROUPS.values()) if kind == "multicast" else []}

    def _mac(self) -> tuple[str, Hints]:
        mac = self.rng.choice(packets.PEER_MACS)
        return self._compare("--mac-source", "ether saddr", mac, "mac"), {"mac": [mac]}

    def _mark(self) -> tuple[str, Hints]:
        return self._compare("--mark", "meta mark", self.rng.choice(("0x0", "0x1", "0x2")), "mark"), {}

    def _limit(self) -> tuple[str, Hints]:
        # The rate is so low that only the burst matters, which makes the kernel's verdicts repeatable.
        burst = self.rng.choice((5, 20, 100))
        if self.is_nft:
            return f"limit rate 1/hour burst {burst} packets", {}
        return f"-m limit --limit 1/hour --limit-burst {burst}", {}

"""Parse the arguments of one iptables call into a command, chain, conditions and target.

Options are parsed like getopt_long(3), so ``--dport=5405``, ``-p2`` and unambiguous prefixes are accepted. An
unknown match or target is recorded and its options are skipped, so that the rest of the rule, especially its
protocol, still applies.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from multicast_harness._internal.net.protocols.firewall.conditions import (
    AnyOf,
    Condition,
    Field,
    NameCondition,
    RangeCondition,
    exactly,
)
from multicast_harness._internal.net.protocols.firewall.names import (
    ICMP_TYPES,
    ICMPV6_TYPES,
    PROTOCOLS,
    SERVICES,
    addresses,
    number,
    number_range,
)
from multicast_harness._internal.net.protocols.firewall.packet import ICMP, ICMPV6, AddressType, State
from multicast_harness._internal.net.protocols.firewall.rules import Action, UnsupportedRuleError

_ALL_BITS = 0xFFFFFFFF
_COMMANDS = {
    "--append": "-A",
    "--insert": "-I",
    "--replace": "-R",
    "--delete": "-D",
    "--policy": "-P",
    "--flush": "-F",
    "--new-chain": "-N",
    "--delete-chain": "-X",
    "--rename-chain": "-E",
    "--zero": "-Z",
}
_GENERAL = {
    "--table": "-t",
    "--protocol": "-p",
    "--source": "-s",
    "--src": "-s",
    "--destination": "-d",
    "--dst": "-d",
    "--in-interface": "-i",
    "--out-interface": "-o",
    "--match": "-m",
    "--jump": "-j",
    "--goto": "-g",
    "--fragments": "-f",
    "--fragment": "-f",
    "--set-counters": "-c",
    "--verbose": "-v",
    "--wait": "-w",
    "--wait-interval": "-W",
    "--numeric": "-n",
    "--exact": "-x",
    "--line-numbers": "-v",
    "--ipv4": "-4",
    "--ipv6": "-6",
}
_LONG = _COMMANDS | _GENERAL
_WITH_VALUE = frozenset("AIRDPNEFXZtpsdiomjgcWw")
"""Short options whose value may be attached without a space, as in ``-p2``."""
_PROTOCOLS_WITH_PORTS = frozenset({6, 17, 33, 132, 136})

_MATCHES = frozenset(
    {"tcp", "udp", "udplite", "sctp", "dccp", "multiport", "addrtype", "pkttype", "state", "conntrack"}
    | {"comment", "ttl", "hl", "length", "mark", "icmp", "icmp6", "icmpv6", "iprange"}
)
"""The iptables match extensions that are at least partly supported."""
_OPTIONS: dict[str, tuple[str, ...]] = {
    "--sport": ("tcp", "udp", "udplite", "sctp", "dccp"),
    "--dport": ("tcp", "udp", "udplite", "sctp", "dccp"),
    "--sports": ("multiport",),
    "--dports": ("multiport",),
    "--ports": ("multiport",),
    "--src-type": ("addrtype",),
    "--dst-type": ("addrtype",),
    "--pkt-type": ("pkttype",),
    "--state": ("state",),
    "--ctstate": ("conntrack",),
    "--comment": ("comment",),
    "--ttl-eq": ("ttl",),
    "--ttl-lt": ("ttl",),
    "--ttl-gt": ("ttl",),
    "--hl-eq": ("hl",),
    "--hl-lt": ("hl",),
    "--hl-gt": ("hl",),
    "--length": ("length",),
    "--mark": ("mark",),
    "--icmp-type": ("icmp",),
    "--icmpv6-type": ("icmp6", "icmpv6"),
    "--src-range": ("iprange",),
    "--dst-range": ("iprange",),
}
"""Maps each iptables match option to the match extensions that provide the option."""
_ALIASES = {
    "--source-port": "--sport",
    "--destination-port": "--dport",
    "--source-ports": "--sports",
    "--destination-ports": "--dports",
}
_TCP_OPTIONS = {"--tcp-flags": 2, "--syn": 0, "--tcp-option": 1}
"""The number of arguments that each iptables TCP option takes.

These options are skipped, because simulated networks carry no TCP.
"""
_TARGETS = {
    "REJECT": Action.DROP,
    "LOG": Action.NOTHING,
    "NFLOG": Action.NOTHING,
    "ULOG": Action.NOTHING,
    "AUDIT": Action.NOTHING,
    "TRACE": Action.NOTHING,
    "NOTRACK": Action.NO_TRACKING,
}
_OTHER_TARGETS = frozenset(
    {"CHECKSUM", "CLASSIFY", "CLUSTERIP", "CONNMARK", "CONNSECMARK", "DNAT", "DNPT", "DSCP", "ECN", "HL"}
    | {"HMARK", "IDLETIMER", "LED", "MASQUERADE", "NETMAP", "NFQUEUE", "QUEUE", "RATEEST", "REDIRECT"}
    | {"SECMARK", "SET", "SNAT", "SNPT", "SYNPROXY", "TCPMSS", "TCPOPTSTRIP", "TEE", "TOS", "TPROXY", "TTL"}
)
"""Built-in targets that cannot be evaluated and must not be mistaken for user-defined chains."""
_TARGET_OPTIONS = ("--reject-with", "--log-", "--nflog-", "--ulog-", "--type", "--save", "--restore")
"""Prefixes of target options that do not affect what happens to the packet."""
_MARKS = ("--set-mark", "--set-xmark", "--or-mark", "--and-mark", "--xor-mark")
_KINDS = {kind.value for kind in AddressType} | {"anycast", "blackhole", "unreachable", "prohibit", "throw"}
_LINK_TYPES = {"unicast": "host", "broadcast": "broadcast", "multicast": "multicast"}
_STATES = {state.value for state in State}


@dataclass(slots=True, kw_only=True)
class Spec:
    """The parsed arguments of one iptables or ip6tables command."""

    table: str = "filter"
    command: str = ""
    chain: str = ""
    number: int = 0
    policy: str = ""
    """The second argument of the command: the policy for -P, or the new chain name for -E."""
    sources: tuple[tuple[Condition, ...], ...] = ()
    destinations: tuple[tuple[Condition, ...], ...] = ()
    conditions: list[Condition] = field(default_factory=list)
    target: str = ""
    action: Action | None = Action.NOTHING
    """The action that the target of an iptables rule performs.

    The value is None if the target is a chain, ACCEPT, DROP or RETURN.
    """
    goes: bool = False
    mark: tuple[int, int] = (0, 0)
    unsupported: list[str] = field(default_factory=list)
    comment: str = ""
    asks_in: bool = False
    asks_out: bool = False
    wrong: str = ""
    """The reason why the real iptables would reject the command, or an empty string if the
    command is valid.
    """


def read_spec(tool: str, arguments: tuple[str, ...], text: str) -> Spec:
    """Parse the arguments of one iptables or ip6tables command.

    Raises UnsupportedRuleError if parsing fails.
    """
    return _Reader(tool, arguments, text).read()


class _Reader:
    def __init__(self, tool: str, arguments: tuple[str, ...], text: str) -> None:
        self._version = 6 if tool == "ip6tables" else 4
        self._words = list(arguments)
        self._text = text
        self._spec = Spec()
        self._basic: dict[str, Condition] = {}
        self._loaded: list[str] = []
        self._negated = False
        self._skipping = False
        """Whether the parser is skipping the options of an unknown match or target."""
        self._protocol: int | None = None

    def read(self) -> Spec:
        while self._words:
            word = self._words.pop(0)
            if word == "!":
                self._negated = True
                continue
            if word.startswith("--") and len(word) > 2:
                self._long(word)
            elif word.startswith("-") and len(word) > 1:
                self._short(word)
            elif not self._skipping:
                raise self._error(f'unexpected argument "{word}"')
            self._negated = False
        self._spec.conditions[:0] = (self._basic[key] for key in sorted(self._basic))
        return self._spec

    # --- tokens ---------------------------------------------------------------------------------------------

    def _error(self, problem: str) -> UnsupportedRuleError:
        return UnsupportedRuleError(f'cannot apply "{self._text}": {problem}')

    def _reject(self, problem: str) -> None:
        self._spec.wrong = self._spec.wrong or problem

    def _value(self, option: str) -> str:
        if not self._words:
            raise self._error(f"option {option} requires an argument")
        return self._words.pop(0)

    def _optional(self) -> str:
        return self._words.pop(0) if self._words and self._words[0][:1] not in ("-", "!") else ""

    def _short(self, word: str) -> None:
        if len(word) > 2:
            self._words.insert(0, word[2:] if word[1] in _WITH_VALUE else f"-{word[2:]}")
        self._general(word[:2])

    def _long(self, word: str) -> None:
        name, equals, value = word.partition("=")
        if equals:
            self._words.insert(0, value)
        known = dict(_LONG) | {option: option for option in _OPTIONS if self._is_available(option)}
        known |= {alias: option for alias, option in _ALIASES.items() if self._is_available(option)}
        found = (
            {known[name]}
            if name in known
            else {option for key, option in known.items() if key.startswith(name)}
        )
        if len(found) == 1:
            (option,) = found
            (self._match if option.startswith("--") else self._general)(option)
        elif self._protocol == PROTOCOLS["tcp"] and name in _TCP_OPTIONS:
            for _ in range(_TCP_OPTIONS[name]):
                self._value(name)
        elif self._spec.target in ("MARK", "CT") and self._option_of_target(name):
            pass
        elif self._spec.target and name.startswith(_TARGET_OPTIONS):
            self._optional()
        elif not self._skipping:
            self._spec.unsupported.append(name)
            self._skipping = True

    def _is_available(self, option: str) -> bool:
        return any(match in self._loaded for match in _OPTIONS[option])

    # --- options of every rule ------------------------------------------------------------------------------

    def _general(self, option: str) -> None:
        if option in _COMMANDS.values():
            self._command(option)
            return
        match option:
            case "-t":
                self._spec.table = self._value(option)
            case "-p":
                self._take_protocol(self._value(option))
            case "-s" | "-d":
                self._take_addresses(option, self._value(option))
            case "-i" | "-o":
                self._take_interface(option, self._value(option))
            case "-m":
                self._take_match(self._value(option))
            case "-j" | "-g":
                self._take_target(option, self._value(option))
            case "-c":
                self._value(option)
                self._value(option)
            case _:
                self._take_other(option)

    def _take_other(self, option: str) -> None:
        if option in ("-w", "-W"):
            if self._words and self._words[0].isdigit():
                self._words.pop(0)
        elif option in ("-4", "-6") and option != f"-{self._version}":
            raise UnsupportedRuleError(f'cannot evaluate "{option}" in "{self._text}"')
        elif option not in ("-v", "-n", "-x", "-4", "-6"):
            self._spec.unsupported.append(option)

    def _command(self, option: str) -> None:
        spec = self._spec
        if spec.command:
            raise self._error("more than one command is specified")
        spec.command = option
        if option in ("-F", "-X", "-Z"):
            spec.chain = self._optional()
        else:
            spec.chain = self._value(option)
        if option in ("-P", "-E"):
            spec.policy = self._value(option)
        elif option in ("-I", "-R", "-D") and self._words and self._words[0].isdigit():
            spec.number = int(self._words.pop(0))

    def _take_protocol(self, word: str) -> None:
        try:
            wanted = number(word, PROTOCOLS | {"all": 0}, 255)
        except ValueError:
            self._spec.unsupported.append(f"-p {word}")
            return
        if wanted:
            self._basic["p"] = exactly(Field.PROTOCOL, wanted, negated=self._negated)
        if not self._negated:
            self._protocol = wanted
            self._loaded.extend(name for name, value in PROTOCOLS.items() if value == wanted)
            self._loaded.extend(("icmp6",) if wanted == ICMPV6 else ())

    def _take_addresses(self, option: str, word: str) -> None:
        match_field = Field.SOURCE if option == "-s" else Field.DESTINATION
        words = word.split(",")
        if self._negated and len(words) > 1:
            self._reject(f'"!" cannot be used with multiple addresses ({word})')
        try:
            found = tuple(
                (addresses(match_field, [address], self._version, negated=self._negated),)
                for address in words
            )
        except ValueError as error:
            self._spec.unsupported.append(f"{option} {error}")
            return
        if option == "-s":
            self._spec.sources = found
        else:
            self._spec.destinations = found

    def _take_interface(self, option: str, word: str) -> None:
        match_field = Field.IN_INTERFACE if option == "-i" else Field.OUT_INTERFACE
        name = word[:-1] + "*" if word.endswith("+") else word
        self._basic[option[1]] = NameCondition(field=match_field, names=(name,), negated=self._negated)
        self._spec.asks_in |= option == "-i"
        self._spec.asks_out |= option == "-o"

    def _take_match(self, name: str) -> None:
        self._skipping = name not in _MATCHES
        if self._skipping:
            self._spec.unsupported.append(f"-m {name}")
            return
        if name == "multiport" and self._protocol not in _PROTOCOLS_WITH_PORTS:
            self._reject("-m multiport requires a preceding -p udp or -p tcp")
        self._loaded.append(name)

    def _take_target(self, option: str, name: str) -> None:
        spec = self._spec
        spec.target, spec.goes = name, option == "-g"
        self._skipping = name in _OTHER_TARGETS
        if name in _OTHER_TARGETS or name in ("MARK", "CT"):
            spec.action = Action.UNKNOWN
            spec.unsupported.extend((f"-j {name}",) if name in _OTHER_TARGETS else ())
        else:
            spec.action = _TARGETS.get(name)

    def _option_of_target(self, name: str) -> bool:
        spec = self._spec
        if spec.target == "CT" and name == "--notrack":
            spec.action = Action.NO_TRACKING
            return True
        if spec.target == "MARK" and name in _MARKS:
            try:
                spec.mark = _parse_mark(name, self._value(name))
            except ValueError:
                return False
            spec.action = Action.SET_MARK
            return True
        return False

    # --- options of matches ---------------------------------------------------------------------------------

    def _match(self, option: str) -> None:
        if self._has_ports(option) and self._protocol not in _PROTOCOLS_WITH_PORTS:
            self._reject(f"option {option} requires -p udp or -p tcp")
        value = self._value(option)
        try:
            self._spec.conditions.extend(self._conditions(option, value))
        except ValueError:
            self._spec.unsupported.append(f"{option} {value}")

    @staticmethod
    def _has_ports(option: str) -> bool:
        return option in ("--sport", "--dport", "--sports", "--dports", "--ports")

    def _conditions(self, option: str, value: str) -> tuple[Condition, ...]:
        if option == "--comment":
            self._spec.comment = value
            return ()
        if option in ("--icmp-type", "--icmpv6-type"):
            return self._message_types(option, value)
        return (self._condition(option, value),)

    def _condition(self, option: str, value: str) -> Condition:
        match option:
            case "--src-type" | "--dst-type":
                return self._kinds(option, value)
            case "--pkt-type":
                return self._named(Field.LINK_TYPE, (_LINK_TYPES[_one_of(value, _LINK_TYPES)],))
            case "--state" | "--ctstate":
                return self._states(option, value)
            case "--src-range" | "--dst-range":
                match_field = Field.SOURCE if option == "--src-range" else Field.DESTINATION
                return addresses(match_field, [value], self._version, negated=self._negated)
            case _:
                return self._ports(option, value) if self._has_ports(option) else self._numbers(option, value)

    def _named(self, match_field: Field, names: tuple[str, ...]) -> NameCondition:
        return NameCondition(field=match_field, names=names, negated=self._negated)

    def _states(self, option: str, value: str) -> Condition:
        """Parse a list of connection tracking states.

        ``--ctstate`` also accepts DNAT and SNAT as alternatives to the ordinary states (xt_conntrack.c).
        """
        words = value.split(",")
        translated = tuple(word.lower() for word in words if word.upper() in ("DNAT", "SNAT"))
        if option == "--state" or self._negated or not translated:
            return self._named(Field.STATE, tuple(_one_of(word, _STATES) for word in words))
        states = tuple(_one_of(word, _STATES) for word in words if word.lower() not in translated)
        options = (
            (NameCondition(field=Field.STATE, names=states),),
            (NameCondition(field=Field.TRANSLATED, names=translated),),
        )
        return AnyOf(options=options)

    def _ports(self, option: str, value: str) -> Condition:
        words = value.split(",") if option.endswith("s") else [value]
        ranges = tuple(number_range(word, ":", SERVICES, 0xFFFF) for word in words)
        if option == "--ports":
            both = (Field.SOURCE_PORT, Field.DESTINATION_PORT)
            either = tuple((RangeCondition(field=match_field, ranges=ranges),) for match_field in both)
            return AnyOf(options=either, negated=self._negated)
        match_field = Field.SOURCE_PORT if option.startswith("--s") else Field.DESTINATION_PORT
        return RangeCondition(field=match_field, ranges=ranges, negated=self._negated)

    def _mark_condition(self, value: str) -> RangeCondition:
        word, _, mask = value.partition("/")
        bits = number(mask, {}, _ALL_BITS) if mask else _ALL_BITS
        wanted = number(word, {}, _ALL_BITS)
        return RangeCondition(field=Field.MARK, ranges=((wanted, wanted),), negated=self._negated, bits=bits)

    def _kinds(self, option: str, value: str) -> Condition:
        """Parse an addrtype match. For IPv6, all listed types must match (xt_addrtype.c, match_type6)."""
        match_field = Field.SOURCE_KIND if option == "--src-type" else Field.DESTINATION_KIND
        names = tuple(_one_of(word, _KINDS) for word in value.split(","))
        if self._version == 4:
            return self._named(match_field, names)
        if not set(names) <= {"unspec", "unicast", "local", "multicast"}:
            raise ValueError(value)
        alternatives = ((name, "local") if name == "unicast" else (name,) for name in names)
        return AnyOf(
            options=(tuple(NameCondition(field=match_field, names=accepted) for accepted in alternatives),),
            negated=self._negated,
        )

    def _message_types(self, option: str, value: str) -> tuple[Condition, ...]:
        icmp = option == "--icmp-type"
        if self._protocol != (ICMP if icmp else ICMPV6):
            self._reject(f"option {option} requires -p with the matching ICMP protocol")
        if value == "any":
            return ()
        word, slash, code = value.partition("/")
        kind = number(word, ICMP_TYPES if icmp else ICMPV6_TYPES, 255)
        conditions = [exactly(Field.MESSAGE_TYPE, kind)]
        if slash:
            conditions.append(exactly(Field.MESSAGE_CODE, number(code, {}, 255)))
        if self._negated:
            return (AnyOf(options=(tuple(conditions),), negated=True),)
        return tuple(conditions)

    def _numbers(self, option: str, value: str) -> Condition:
        name, _, how = option[2:].partition("-")
        if name == "length":
            return RangeCondition(
                field=Field.LENGTH, ranges=(number_range(value, ":", {}, 0xFFFF),), negated=self._negated
            )
        if name == "mark":
            return self._mark_condition(value)
        hops = number(value, {}, 255)
        low, high = {"eq": (hops, hops), "lt": (0, hops - 1), "gt": (hops + 1, 255)}[how]
        return RangeCondition(field=Field.HOPS, ranges=((low, high),), negated=self._negated)


def _parse_mark(option: str, word: str) -> tuple[int, int]:
    """Return the value and mask for ``Action.SET_MARK``, as ``iptables -S`` prints them for --set-xmark."""
    first, _, second = word.partition("/")
    value = number(first, {}, _ALL_BITS)
    bits = number(second, {}, _ALL_BITS) if second else _ALL_BITS
    match option:
        case "--set-mark":
            return value, value | bits
        case "--or-mark":
            return value, value
        case "--and-mark":
            return 0, ~value & _ALL_BITS
        case "--xor-mark":
            return value, 0
        case _:
            return value, bits


def _one_of(word: str, words: set[str] | dict[str, str]) -> str:
    if word.lower() not in words:
        raise ValueError(word)
    return word.lower()

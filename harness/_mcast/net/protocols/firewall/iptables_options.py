"""Parse the arguments of one iptables call into a command, chain, conditions and target.

Options are parsed like getopt_long(3), so ``--dport=5405``, ``-p2`` and unambiguous prefixes are accepted.
Every token becomes a typed value or part of an unknown match or action, so that the rest of the rule,
especially its protocol, still applies.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from _mcast.text import complete
from .conditions import Condition, Field, NameCondition, RangeCondition, UnknownMatch, exactly
from .iptables_extensions import (
    MATCHES,
    NEEDS_NO_OPTION,
    TARGETS,
    UNKNOWN_MATCHES,
    USER_CHAIN,
    VALUE_PATTERNS,
    Extension,
    Option,
    flatten,
    unknown_matches,
)
from .iptables_matches import MARK_OPTIONS, match_conditions, parse_mark
from .names import PROTOCOLS, masked_address, number
from .packet import ICMPV6, TCP, UDP
from .rules import RuleAction, UnknownAction, UnsupportedRuleError, without_ports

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
_IMPLICIT = {PROTOCOLS[name]: name for name in ("tcp", "udp", "dccp", "sctp", "udplite", "icmp", "esp", "ah")}
"""The match extension that each protocol loads."""
_IMPLICIT[ICMPV6] = "icmp6"
_NEEDED_PROTOCOLS = {name: {protocol} for protocol, name in _IMPLICIT.items()}
_NEEDED_PROTOCOLS |= {"icmpv6": {ICMPV6}, "multiport": {TCP, UDP, 33, 132, 136}, "tcpmss": {TCP}}
_ONLY_VERSION = {"icmp": 4, "ttl": 4, "icmp6": 6, "icmpv6": 6, "hl": 6, "rt": 6, "frag": 6}
_NEGATABLE = frozenset({"-p", "-s", "-d", "-i", "-o", "-f"})
_RULE_OPTIONS = _NEGATABLE | {"-j", "-g"}
"""The options that a rule may have only once. -g counts as -j."""
_PROTOCOL_NAMES = PROTOCOLS | {"all": 0}
_MAX_INTERFACE_NAME = 15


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
    action: RuleAction | None = RuleAction.NOTHING
    """The action that the target of an iptables rule performs.

    The value is None if the target is a chain.
    """
    goes: bool = False
    mark: tuple[int, int] = (0, 0)
    tables: frozenset[str] = USER_CHAIN.tables
    """The tables in which the target is valid."""
    unknown_matches: list[UnknownMatch] = field(default_factory=list)
    unknown_action: UnknownAction | None = None
    comment: str = ""
    remarks: tuple[str, ...] = ()
    has_rule: bool = False
    problem: str = ""
    """The reason why the real iptables may reject the command, although the command can be applied."""
    asks_in: bool = False
    asks_out: bool = False
    wrong: str = ""
    """The reason why the real iptables would reject the command, or an empty string if the
    command is valid.
    """
    general: list[Option] = field(default_factory=list)
    """The options that belong to no extension, in their short form."""
    extensions: list[Extension] = field(default_factory=list)
    ambiguous: list[str] = field(default_factory=list)
    """The abbreviated options that the real iptables may complete differently."""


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
        self._given: set[str] = set()
        self._extensions = self._spec.extensions
        self._target: Extension | None = None
        self._negated = False
        self._protocol: int | None = None

    def read(self) -> Spec:
        while self._words:
            word = self._words.pop(0)
            if word == "!":
                if self._negated or not self._words:
                    self._reject('"!" must precede an option')
                self._negated = True
                continue
            if word.startswith("--") and len(word) > 2:
                self._long(word)
            elif word.startswith("-") and len(word) > 1:
                self._short(word)
            elif not self._store_unchecked(word):
                raise self._error(f'unexpected argument "{word}"')
            self._negated = False
        self._spec.conditions += (self._basic[key] for key in sorted(self._basic))
        for extension in self._extensions:
            (self._finish_target if extension is self._target else self._finish_match)(extension)
        self._spec.has_rule = bool(self._given or self._extensions)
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
        if name in _LONG:
            self._general(_LONG[name])
            return
        if self._is_ambiguous(name):
            self._spec.ambiguous.append(name)
        for extension in reversed(self._extensions):
            if option := complete(name, extension.known or ()):
                self._take_option(extension, option)
                return
        implicit = _IMPLICIT.get(self._protocol or 0, "")
        if option := complete(name, MATCHES.get(implicit) or UNKNOWN_MATCHES.get(implicit, ())):
            if option != name:
                self._spec.ambiguous.append(name)
            self._take_option(self._load(implicit), option)
        elif self._store_unchecked(name):
            pass
        elif option := complete(name, _LONG):
            self._general(_LONG[option])
        else:
            self._extensions.append(Extension(name, None, [Option(name, negated=self._negated)]))

    def _is_ambiguous(self, name: str) -> bool:
        """Return whether an abbreviation fits several options. A short one may fit one that is not listed."""
        loaded = set(_LONG).union(*(extension.known or () for extension in self._extensions))
        if name in loaded:
            return False
        count = sum(option.startswith(name) for option in loaded)
        return count > 1 or (count == 1 and len(name) < len("--dest"))

    def _store_unchecked(self, word: str) -> bool:
        """Add a token to the last extension if its options are unknown, and return whether they are."""
        if not self._extensions or self._extensions[-1].known is not None:
            return False
        self._extensions[-1].options.append(Option(word, negated=self._negated))
        return True

    def _take_option(self, extension: Extension, name: str) -> None:
        assert extension.known is not None
        values = tuple(self._value(name) for _ in range(extension.known[name]))
        if extension.name != "policy" and any(option.name == name for option in extension.options):
            self._reject(f"option {name} is specified twice")
        if name in VALUE_PATTERNS and not VALUE_PATTERNS[name].fullmatch(values[0]):
            self._doubt(f"{name} {values[0]}")
        if self._negated and (extension is self._target or extension.name in {"comment", "limit"}):
            self._reject(f"option {name} cannot be negated")
        extension.options.append(Option(name, values, self._negated))

    def _doubt(self, name: str) -> None:
        self._spec.problem = self._spec.problem or f'"{name}" is not recognised'

    def _unrecognised(self, name: str, *tokens: str, negated: bool = False) -> None:
        """Record tokens that may be invalid as an unknown match."""
        self._spec.unknown_matches.append(UnknownMatch(name=name, tokens=(name, *tokens), negated=negated))
        self._doubt(name)

    # --- options of every rule ------------------------------------------------------------------------------

    def _general(self, option: str) -> None:
        if self._negated and option not in _NEGATABLE:
            self._reject(f"option {option} cannot be negated")
        if option in _RULE_OPTIONS:
            counted = "-j" if option == "-g" else option
            if counted in self._given:
                self._reject(f"option {option} is specified twice")
            self._given.add(counted)
        following = tuple(self._words)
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
                self._load(self._value(option))
            case "-j" | "-g":
                self._take_target(option, self._value(option))
            case "-f" if self._version == 4:
                fragment = UnknownMatch(name="-f", tokens=("-f",), negated=self._negated, usual=False)
                self._spec.unknown_matches.append(fragment)
            case _:
                self._take_other(option)
        values = following[: len(following) - len(self._words)]
        self._spec.general.append(Option(option, values, self._negated))

    def _take_other(self, option: str) -> None:
        if option in _COMMANDS.values():
            self._command(option)
        elif option == "-c":
            if not (self._value(option) + self._value(option)).isdecimal():
                self._reject("the counters are not valid")
        elif option in ("-w", "-W"):
            if self._words and self._words[0].isdigit():
                self._words.pop(0)
        elif option in ("-4", "-6") and option != f"-{self._version}":
            raise UnsupportedRuleError(f'cannot evaluate "{option}" in "{self._text}"')
        elif option not in ("-v", "-n", "-x", "-4", "-6"):
            self._unrecognised(option, negated=self._negated)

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
        elif option in ("-I", "-R", "-D") and self._words and self._words[0].isdecimal():
            spec.number = int(self._words.pop(0)[:10])
            if not spec.number:
                raise self._error("rule numbers start at 1")

    def _take_protocol(self, word: str) -> None:
        try:
            wanted = number(word, _PROTOCOL_NAMES, 255)
        except ValueError:
            self._unrecognised(f"-p {word}", negated=self._negated)
            return
        if wanted:
            self._basic["p"] = exactly(Field.PROTOCOL, wanted, negated=self._negated)
        elif self._negated:
            self._reject("the rule would never match a protocol")
        if not self._negated:
            self._protocol = wanted

    def _take_addresses(self, option: str, word: str) -> None:
        match_field = Field.SOURCE if option == "-s" else Field.DESTINATION
        if self._negated and "," in word:
            self._reject(f'"!" cannot be used with multiple addresses ({word})')
        found = []
        for address in word.split(","):
            try:
                first, ignored = masked_address(address, self._version)
            except ValueError:
                self._unrecognised(f"{option} {address}", word, negated=self._negated)
                return
            is_prefix = not ignored & (ignored + 1)
            ranges, bits = (((first, first | ignored),), -1) if is_prefix else (((first, first),), ~ignored)
            found.append(
                (RangeCondition(field=match_field, ranges=ranges, negated=self._negated, bits=bits),)
            )
        if option == "-s":
            self._spec.sources = tuple(found)
        else:
            self._spec.destinations = tuple(found)

    def _take_interface(self, option: str, word: str) -> None:
        self._spec.asks_in |= option == "-i"
        self._spec.asks_out |= option == "-o"
        if not 0 < len(word) <= _MAX_INTERFACE_NAME or "*" in word:  # only "+" is a wildcard
            self._unrecognised(f"{option} {word}", negated=self._negated)
            return
        match_field = Field.IN_INTERFACE if option == "-i" else Field.OUT_INTERFACE
        name = word[:-1] + "*" if word.endswith("+") else word
        self._basic[option[1]] = NameCondition(field=match_field, names=(name,), negated=self._negated)

    # --- extensions -----------------------------------------------------------------------------------------

    def _load(self, name: str) -> Extension:
        known = MATCHES.get(name) or UNKNOWN_MATCHES.get(name)
        self._extensions.append(Extension(name, known, protocol=self._protocol))
        return self._extensions[-1]

    def _take_target(self, option: str, name: str) -> None:
        self._spec.target, self._spec.goes = name, option == "-g"
        if option == "-g" and name in TARGETS:
            self._reject(f"{name} is not a chain")
        self._target = Extension(name, TARGETS.get(name, USER_CHAIN).options, protocol=self._protocol)
        self._extensions.append(self._target)

    def _finish_match(self, extension: Extension) -> None:
        name, options, spec = extension.name, extension.options, self._spec
        if extension.known is None or _ONLY_VERSION.get(name, self._version) != self._version:
            self._unrecognised(name if name.startswith("--") else f"-m {name}", *flatten(options))
            return
        if self._protocol not in _NEEDED_PROTOCOLS.get(name, {self._protocol}):
            self._reject(f"-m {name} requires -p with a matching protocol")
        if not options and name not in NEEDS_NO_OPTION:
            self._doubt(f"-m {name}")
        if name == "multiport" and len(options) > 1:
            self._reject("-m multiport takes only one option")
        if name in UNKNOWN_MATCHES:
            try:
                spec.unknown_matches += unknown_matches(name, options)
            except ValueError as error:
                self._unrecognised(f"-m {name} {error}", *flatten(options))
        elif name == "addrtype" and any(not option.values for option in options):
            # --limit-iface-in and --limit-iface-out change the meaning of the other options.
            spec.unknown_matches.append(UnknownMatch(name="--limit-iface", tokens=flatten(options)))
        elif name == "comment":
            spec.comment += "".join(flatten(options)[1:])
        else:
            for option in options:
                self._add_conditions(option)

    def _add_conditions(self, option: Option) -> None:
        try:
            conditions = match_conditions(option, self._version)
        except ValueError:
            self._unrecognised(" ".join((option.name, *option.values)), negated=option.negated)
            return
        if conditions is None:
            match = UnknownMatch(name=option.name, tokens=(option.name, *option.values))
            self._spec.unknown_matches.append(replace(match, negated=option.negated))
        else:
            self._spec.conditions += conditions

    def _finish_target(self, extension: Extension) -> None:
        spec, target, tokens = self._spec, TARGETS.get(extension.name), flatten(extension.options)
        if target is None:
            spec.action = None
            return
        spec.action, spec.tables = target.action, target.tables
        if target.action is not RuleAction.UNKNOWN:
            spec.remarks = (extension.name, *tokens)
            if "--reject-with" in tokens:
                self._check_rejection(tokens[-1])
        elif (extension.name, *tokens) == ("CT", "--notrack"):
            spec.action = RuleAction.NO_TRACKING
        elif extension.name == "MARK" and (mark := _mark(tokens)) is not None:
            spec.action, spec.mark = RuleAction.SET_MARK, mark
        else:
            spec.unknown_action = UnknownAction(
                name=f"-j {extension.name}",
                tokens=tokens,
                effect=target.effect,
                fields=target.fields,
                source=_new_source(tokens) if extension.name == "SNAT" else "",
            )

    def _check_rejection(self, reply: str) -> None:
        if reply.startswith("tcp") and self._protocol != TCP:
            self._reject(f"--reject-with {reply} requires -p tcp")
        elif reply.startswith("icmp-" if self._version == 6 else "icmp6-"):
            self._reject(f"--reject-with {reply} is not valid for IPv{self._version}")


def _mark(tokens: tuple[str, ...]) -> tuple[int, int] | None:
    try:
        return parse_mark(*tokens) if len(tokens) == 2 and tokens[0] in MARK_OPTIONS else None
    except ValueError:
        return None


def _new_source(tokens: tuple[str, ...]) -> str:
    """Return the address in the options of SNAT, without its ports."""
    return without_ports(tokens[1]) if len(tokens) > 1 and "--to-source".startswith(tokens[0]) else ""

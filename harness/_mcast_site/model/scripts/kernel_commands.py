"""Parser for the commands that change the network state of a kernel, in hooks, scripts and fixes."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum, auto
from fnmatch import fnmatchcase
from ipaddress import IPv4Network, IPv6Network, ip_network
from itertools import pairwise

from _mcast.config.linux_commands import sysctl_path
from _mcast.net.addresses import parse_network
from ..openings import ChainAddress
from .card_tuning import tunes_card
from .shell_lines import QUIET, SHELLS, TEE, split_commands


class Subject(StrEnum):
    """The state that a command changes. ``NONE`` affects no traffic, and ``UNKNOWN`` may change anything."""

    ADDRESS = auto()
    ROUTE = auto()
    RULE = auto()
    NEIGHBOUR = auto()
    LINK = auto()
    VLAN = auto()
    FDB = auto()
    MDB = auto()
    QDISC = auto()
    FILTER = auto()
    SYSCTL = auto()
    FIREWALL = auto()
    NONE = auto()
    UNKNOWN = auto()


class Verb(StrEnum):
    """The action of a command. ``ADD`` includes replacing and setting, and ``LOAD`` reads a file."""

    ADD = auto()
    INSERT = auto()
    DELETE = auto()
    LOAD = auto()
    OTHER = auto()


REJECTING = frozenset({"blackhole", "unreachable", "prohibit"})
_ROUTE_TYPES = REJECTING | {"unicast", "throw", "local", "multicast", "broadcast"}
_OBJECTS = {
    "ip": (Subject.ADDRESS, Subject.ROUTE, Subject.RULE, Subject.NEIGHBOUR, Subject.LINK),
    "bridge": (Subject.LINK, Subject.FDB, Subject.MDB, Subject.VLAN),
    "tc": (Subject.QDISC, Subject.FILTER),
}
"""The objects of iproute2, in the order in which the tools resolve an abbreviation."""
_VERBS = {
    **dict.fromkeys(("add", "append", "prepend", "replace", "change", "set"), Verb.ADD),
    "delete": Verb.DELETE,
    "insert": Verb.INSERT,
}
_XTABLES = re.compile(r"(?P<tool>(?:ip6?|eb|arp)tables)(?:-nft|-legacy)?(?P<restore>-restore)?")
_XTABLES_VERBS = {
    **dict.fromkeys(("-A", "--append"), Verb.ADD),
    **dict.fromkeys(("-I", "--insert"), Verb.INSERT),
    **dict.fromkeys(("-D", "--delete"), Verb.DELETE),
    **dict.fromkeys(("-P", "--policy", "-R", "--replace"), Verb.OTHER),
}
_NFT_FAMILIES = frozenset({"ip", "ip6", "inet", "arp", "bridge", "netdev"})
_FRONT_ENDS = frozenset({"ufw", "firewall-cmd", "ipset", "netfilter-persistent"})
_KEYWORDS = frozenset({"if", "elif", "else", "while", "until", "do", "then", "!"})
_WITHOUT_EFFECT = re.compile(
    r"true|false|:|exit|return|set|sleep|logger|echo|printf|test|\[\[?|fi|for|done|grep|cat|date|touch|mkdir"
    r"|modprobe|resolvconf|resolvectl"
)
_DATA_TOOL = re.compile(
    r"[gm]?awk|sed|[ef]grep|jq|tr|cut|head|tail|sort|uniq|wc|cmp|diff|read|mailx?|wall"
    r"|cp|mv|rm|ln|ls|install|chmod|chown|tee|sysctl"
)
"""Matches the programs whose arguments are data."""
_ASSIGNMENT = re.compile(r"\w+=.*")
_SUBSTITUTION = re.compile(r"`|\$\(")
_SYSFS = re.compile(r"/sys/.*?net/(?P<name>[^/]+)/(?:(?P<folder>bridge|brport)/)?(?P<key>.+)")
_SYSFS_KEYS = {
    "unicast_flood": "flood",
    "broadcast_flood": "bcast_flood",
    "hash_max": "mcast_hash_max",
}
_SYSFS_KINDS = {"bridge": "bridge", "brport": "bridge_slave"}
_BRIDGE_ENTRY_WORDS = {
    Subject.VLAN: (("dev", "vid"), ("pvid", "untagged", "tagged", "master")),
    Subject.MDB: (("dev", "port", "grp", "vid"), ("permanent",)),
}
"""The known keywords and flags of the entries of a bridge."""
_TUNING = re.compile(r"txqueuelen|txqlen|tx_queue_len|alias|queues/.*")
_SYNONYMS = {
    "lookup": "table",
    **dict.fromkeys(("pref", "preference", "prio", "order"), "priority"),
}
_IDENTITY = {
    Subject.ROUTE: ("via", "dev", "metric"),
    Subject.RULE: ("priority", "fwmark", "iif", "oif", "dport", "sport"),
    Subject.FILTER: ("dev", "priority"),
}
"""The options that distinguish two entries if both commands specify them. The default is the interface."""
_FAMILY_OPTIONS = frozenset({"-4", "-6"})
_ROUTE_FLAGS = _ROUTE_TYPES | {"to", "onlink", "nexthop"}
_ROUTE_KEYWORDS = {
    **dict.fromkeys(("dev", "table", "vrf", "congctl", "realm", "realms", "rto_min"), r"\S+"),
    **dict.fromkeys(("via", "src"), r"[\da-fA-F.:]+"),
    **dict.fromkeys(("metric", "priority", "preference", "weight", "mtu", "advmss"), r"\d+"),
    **dict.fromkeys(("window", "initcwnd", "initrwnd", "quickack"), r"\d+"),
    **dict.fromkeys(("proto", "protocol"), r"static|boot|kernel|dhcp|ra|\d+"),
    "pref": "low|medium|high",
    "scope": "global|link|host",
}
"""The keywords of ip-route(8), and the patterns for their values."""
_NET_TOOLS_WORDS = {
    **{word: word for word in ("dev", "metric", "window")},
    **dict.fromkeys(("gw", "gateway"), "via"),
    "mss": "advmss",
}
"""The keywords of ip-route(8) for those of route(8)."""
_BOOLEANS = {"on": "1", "off": "0"}


@dataclass(frozen=True, slots=True, kw_only=True)
class KernelCommand:
    """A parsed command. Two commands are equal if they have the same words.

    ``target`` is the destination of a route or a routing rule, an address, the path of a sysctl, the target
    of a firewall rule, a VLAN, a group, a loaded or written file, or a script. ``kind`` is the type of
    a route, a routing rule or a link.
    ``options`` maps each keyword to the following word, and ``settings`` holds the assigned values.
    ``arguments`` holds the words after the verb, or after the ``chain`` of a firewall rule.
    """

    argv: tuple[str, ...]
    subject: Subject
    verb: Verb = Verb.OTHER
    target: str = ""
    kind: str = ""
    arguments: tuple[str, ...] = ()
    options: Mapping[str, str] = field(default_factory=dict, compare=False)
    settings: Mapping[str, str] = field(default_factory=dict, compare=False)
    chain: ChainAddress | None = None
    action: str = ""
    """The full name of the verb of ip, bridge, tc or route, such as "replace"."""
    kind_settings: tuple[str, ...] = ()
    """The keys of the ``settings`` that follow the type of a link."""
    ignored: tuple[str, ...] = ()
    """The options, overridden link settings and unknown arguments, whose effect no field describes."""

    def __str__(self) -> str:
        return shlex.join(self.argv)

    @property
    def interface(self) -> str:
        """The interface that the command names, or an empty string."""
        return self.options.get("dev", "")

    @property
    def table(self) -> str:
        """The table of a route or a routing rule."""
        return self.options.get("table", "main")

    @property
    def gateways(self) -> list[str]:
        """The next hops of a route."""
        words = [word for word in self.arguments if word not in {"inet", "inet6"}]
        return [value for key, value in pairwise(words) if key == "via"]

    @property
    def network(self) -> IPv4Network | IPv6Network | None:
        """The target as a prefix, or None if it is anything else."""
        return _network(self.target, self.argv)

    @property
    def writes_sysfs(self) -> bool:
        """Whether the command redirects its output to a setting of an interface."""
        return self.action == "set" and self.target.startswith("/")

    @property
    def has_variable(self) -> bool:
        """Whether the shell replaces a part of the command."""
        return any("$" in word or "`" in word for word in self.argv)

    @property
    def may_run_arguments(self) -> bool:
        """Whether the command is unknown, and may be an interpreter or a wrapper such as ip netns exec."""
        is_batch = self.argv[0] in _OBJECTS and not {"-b", "-batch"}.isdisjoint(self.argv)
        return self.subject is Subject.UNKNOWN and not (is_batch or _DATA_TOOL.fullmatch(self.argv[0]))

    @property
    def drops(self) -> bool:
        """Whether the command adds a firewall rule or a policy that drops packets."""
        return self.chain is not None and self.verb is not Verb.DELETE and self.target in {"DROP", "REJECT"}

    @property
    def restoring_tool(self) -> str:
        """The tool with which the command loads a file of firewall rules, or an empty string."""
        if self.subject is not Subject.FIREWALL or self.verb is not Verb.LOAD or not self.target:
            return ""
        return self.argv[0].partition("-")[0]

    def is_same_entry(self, other: KernelCommand) -> bool:
        """Return whether two commands may refer to the same entry or setting."""
        if self.subject is not other.subject or Verb.LOAD in {self.verb, other.verb}:
            return False
        if self.subject is Subject.SYSCTL:
            return _covers_sysctl(other.target, self.target)
        if self.subject is Subject.FIREWALL:
            return (self.chain, self.arguments) == (other.chain, other.arguments)
        for key in _IDENTITY.get(self.subject, ("dev",)):
            if key in self.options and key in other.options and self.options[key] != other.options[key]:
                return False
        if self.subject is Subject.LINK:
            return not self.settings.keys().isdisjoint(other.settings)
        # A table may have a name in one command and a number in the other.
        tables = self.table, other.table
        is_comparable = "main" in tables or self.table.isdecimal() == other.table.isdecimal()
        return self._key == other._key and (self.table == other.table or not is_comparable)

    def reverts(self, other: KernelCommand) -> bool:
        """Return whether this command removes the effect of another one."""
        if self.subject is Subject.QDISC and other.subject is Subject.FILTER:
            other = replace(other, subject=Subject.QDISC)  # A qdisc takes its filters with it.
        if other.verb is Verb.OTHER or not self.is_same_entry(other):
            return False
        if self.subject is Subject.SYSCTL:
            return self.settings[self.target] != other.settings[other.target]
        for key in self.settings.keys() & other.settings.keys():
            if len({_BOOLEANS.get(each.settings[key], each.settings[key]) for each in (self, other)}) > 1:
                return True
        return (self.verb is Verb.DELETE) != (other.verb is Verb.DELETE)

    def bypasses(self, other: KernelCommand) -> bool:
        """Return whether this command adds an exception to the route or the rule that another one adds."""
        if self.subject is not other.subject or Verb.DELETE in {self.verb, other.verb}:
            return False
        if self.chain is not None:
            return self.chain == other.chain and other.drops
        own, wider = self.network, other.network
        if own is None or wider is None or not own.overlaps(wider) or self.is_same_entry(other):
            return False
        if self.subject is Subject.RULE:
            return other.table != "main" or other.kind in REJECTING
        return self.kind == "throw" and other.table != "main"

    @property
    def _key(self) -> tuple[object, ...]:
        return self.kind, self.network or self.target, _network(self.options.get("from", "all"), self.argv)


def _network(text: str, argv: Sequence[str]) -> IPv4Network | IPv6Network | None:
    if text in {"default", "all"}:
        return ip_network("::/0" if "-6" in argv else "0.0.0.0/0")
    return parse_network(text)


def _covers_sysctl(pattern: str, path: str) -> bool:
    """Return whether an assignment reaches a sysctl. A new interface inherits the values in ``default``."""
    return fnmatchcase(path, pattern if "/all/" in path else pattern.replace("/default/", "/*/"))


def parse_shell_line(text: str) -> list[KernelCommand]:
    """Return the commands of a line that has no comment, except for those that cannot affect any traffic."""
    commands: list[KernelCommand] = []
    for words in split_commands(TEE.sub("> ", QUIET.sub("", text))):
        while words and (words[0] in _KEYWORDS or _ASSIGNMENT.fullmatch(words[0])):
            words.pop(0)
        if words and words[0].rpartition("/")[2] == "sysctl":
            commands += _sysctls(words[1:])
        elif words:
            commands.append(parse_kernel_command(words))
    if _SUBSTITUTION.search(text):
        commands.append(KernelCommand(argv=("sh",), subject=Subject.UNKNOWN))
    return [command for command in commands if command.subject is not Subject.NONE]


def parse_kernel_command(words: Sequence[str]) -> KernelCommand:
    """Parse the words of one command. The target of an unknown command is its program or its script."""
    program = words[0].rpartition("/")[2]
    command = KernelCommand(argv=(program, *words[1:]), subject=Subject.UNKNOWN)
    if program in _OBJECTS:
        command = _iproute(command)
    elif program in {"arp", "route", "ifconfig"}:
        command = _net_tools(command)
    elif program == "brctl":
        command = _brctl(command)
    elif xtables := _XTABLES.fullmatch(program):
        command = _loading(command) if xtables["restore"] else _xtables(command, xtables["tool"])
    elif program == "nft":
        command = _nft(command)
    elif program in _FRONT_ENDS:
        command = replace(command, subject=Subject.FIREWALL, verb=Verb.LOAD)
    elif program == "sysctl" and len(assignments := list(_sysctls(words[1:]))) == 1:
        command = assignments[0]
    elif program == "ethtool":
        command = _ethtool(command)
    elif _WITHOUT_EFFECT.fullmatch(program):
        command = _redirection(command) if ">" in words[:-1] else replace(command, subject=Subject.NONE)
    else:
        command = replace(command, target=words[1] if program in SHELLS and words[1:] else words[0])
    return command


def sysctl_assignment(key: str, value: str) -> KernelCommand:
    """Return the command that assigns a value to a sysctl."""
    path, value = sysctl_path(key.strip()), " ".join(value.split())
    options = {}
    match path.split("/"):
        case ["net", _, "conf" | "neigh", scope, _] if scope not in {"all", "default"}:
            options["dev"] = scope
    return KernelCommand(
        argv=("sysctl", "-w", f"{key.strip()}={value}"),
        subject=Subject.SYSCTL,
        verb=Verb.ADD,
        target=path,
        options=options,
        settings={path: value},
    )


def _sysctls(arguments: Sequence[str]) -> Iterator[KernelCommand]:
    for word in arguments:
        if "=" in word and not word.startswith("-"):
            yield sysctl_assignment(*word.split("=", 1))
        elif "/" in word or "$" in word:
            yield KernelCommand(
                argv=("sysctl", *arguments), subject=Subject.SYSCTL, verb=Verb.LOAD, target=word
            )


def _redirection(command: KernelCommand) -> KernelCommand:
    """Parse a command that writes to a file, which matters only in procfs and sysfs."""
    position = command.argv.index(">")
    (program, *arguments), (*others, path) = command.argv[:position], command.argv[position + 1 :]
    value = arguments.pop() if arguments else ""
    if path.startswith("/proc/sys/"):
        return sysctl_assignment(path.removeprefix("/proc/sys/"), value)
    if sysfs := _SYSFS.fullmatch(path):
        if others or [program, *arguments] not in (["echo"], ["echo", "-n"], ["printf"]):
            command = replace(command, ignored=(program, *arguments, *others))
        key = _SYSFS_KEYS.get(sysfs["key"], sysfs["key"].replace("multicast_", "mcast_"))
        kind = ["type", _SYSFS_KINDS[sysfs["folder"]]] if sysfs["folder"] else []
        return _link(replace(command, target=path), [sysfs["name"], *kind, key, value])
    return command if "$" in path else replace(command, subject=Subject.NONE)


def _ethtool(command: KernelCommand) -> KernelCommand:
    """Parse a query, some tuning, or a command that may change the speed of a card or filter its frames."""
    _, *words = command.argv
    if len(words) == 1 or tunes_card(command.argv):
        return replace(command, subject=Subject.NONE)
    options = {"dev": words[1]} if words and words[0].startswith("-") else {}
    return replace(command, subject=Subject.LINK, options=options)


def _action(word: str) -> str:
    return next((name for name in _VERBS if word and name.startswith(word)), "")


def _verb(word: str) -> Verb:
    return _VERBS.get(_action(word), Verb.OTHER)


def _without_options(command: KernelCommand) -> tuple[KernelCommand, list[str]]:
    """Return a command that lists its options as ignored, and its other words."""
    program, *words = command.argv
    known = {*_FAMILY_OPTIONS, "-net", "-host"} if program == "route" else _FAMILY_OPTIONS & set(words[:1])
    ignored = tuple(word for word in words if word.startswith("-") and word not in known)
    return replace(command, ignored=ignored), [word for word in command.argv if word and word[0] != "-"]


def _iproute(command: KernelCommand) -> KernelCommand:
    command, (tool, *words) = _without_options(command)
    if len(words) < 3:
        return command
    name = {"neighbor": "neighbour", "class": "qdisc"}.get(words[0], words[0])
    subject = next((subject for subject in _OBJECTS[tool] if subject.startswith(name)), Subject.UNKNOWN)
    if words[1] in {"show", "list", "get"}:
        return replace(command, subject=Subject.NONE)
    if subject is Subject.LINK and "set".startswith(words[1]):
        return _link(command, words[2:])
    if subject is Subject.LINK and _action(words[1]) == "add" and "type" in words[3:-1]:
        return _new_link(command, words[2:])
    match words:
        case ["vlan", "global", "set", "dev", bridge, "vid", vlan, *settings]:
            command = _link(command, [bridge, "type", "bridge", *settings])
            return replace(command, subject=subject, verb=Verb.OTHER, target=vlan)
    return _entry(command, subject, words[1], words[2:])


def _new_link(command: KernelCommand, arguments: Sequence[str]) -> KernelCommand:
    """Parse ``[link PARENT] [name|dev] NAME ... type KIND ...``. The parent becomes the setting ``link``."""
    words = [word for word in arguments if word != "name"]
    if words[0] == "link" and (position := words.index("type")) > 2:
        words = [*words[2:position], *words[:2], *words[position:]]
    command = _link(command, words)
    options = {**dict(pairwise(arguments)), **command.options}
    return replace(command, subject=Subject.LINK, action="add", options=options, arguments=tuple(arguments))


def _brctl(command: KernelCommand) -> KernelCommand:
    """Parse a command of brctl(8). Its settings keep their names, because their unit is the second."""
    match command.argv[1:]:
        case ["addbr", bridge]:
            return _new_link(command, [bridge, "type", "bridge"])
        case ["addif", bridge, port]:
            return _link(command, [port, "master", bridge])
        case ["stp" | "setfd" | "sethello" | "setmaxage" | "setageing" as key, bridge, value]:
            return _link(command, [bridge, "type", "bridge", key.removeprefix("set"), value])
        case _:
            return command


def _entry(command: KernelCommand, subject: Subject, verb: str, words: Sequence[str]) -> KernelCommand:
    options = {_SYNONYMS.get(key, key): value for key, value in pairwise(words)}
    kind = target = ""
    if subject in {Subject.ROUTE, Subject.RULE}:
        kind = next((word for word in words if word in _ROUTE_TYPES), "unicast")
    if subject is Subject.RULE:
        target = options.get("to", "all")
    elif subject in {Subject.QDISC, Subject.FILTER}:
        kind = "root" if {"ingress", "egress", "clsact", "ffff:"}.isdisjoint(words) else "ingress"
    elif subject is Subject.FDB:
        target = words[0].lower()
    elif subject in _BRIDGE_ENTRY_WORDS:
        keywords, flags = _BRIDGE_ENTRY_WORDS[subject]
        known = {*keywords, *flags, *map(options.get, keywords)}
        command = replace(command, ignored=(*command.ignored, *(word for word in words if word not in known)))
        target = options.get("vid" if subject is Subject.VLAN else "grp", "")
    elif subject is Subject.ROUTE:
        target, unknown = _route_destination(words)
        command = replace(command, ignored=(*command.ignored, *unknown))
    else:
        target = next((word for word in words if _network(word, ())), "")
    command = replace(command, subject=subject, verb=_verb(verb), action=_action(verb))
    return replace(command, target=target, kind=kind, options=options, arguments=tuple(words))


def _route_destination(words: Sequence[str]) -> tuple[str, list[str]]:
    """Return the destination among the arguments of a route, and the unknown arguments."""
    destination, unknown = "", []
    remaining = (word for word in words if word not in {"inet", "inet6", "lock"})
    for word in remaining:
        if word in _ROUTE_KEYWORDS:
            if not re.fullmatch(_ROUTE_KEYWORDS[word], next(remaining, "")):
                unknown.append(word)
        elif not destination and _network(word, ()):
            destination = word
        elif word not in _ROUTE_FLAGS:
            unknown.append(word)
    return destination, unknown


def _link(command: KernelCommand, words: Sequence[str]) -> KernelCommand:
    """Parse ``[dev] NAME`` and the settings that follow. The setting ``admin`` is up or down."""
    remaining = iter(words[1:] if words[0] == "dev" else words)
    name, ignored, kind_settings = next(remaining, ""), list(command.ignored), []
    if command.argv[:2] == ("bridge", "link") and words[0] != "dev":
        ignored.append(name)  # Unlike ip, bridge requires the keyword.
    settings: dict[str, str] = {}
    for word in remaining:
        if word in {"up", "down"}:
            key, value = "admin", word
        elif word == "nomaster":
            key, value = "master", ""
        else:
            key, value = word, next(remaining, "")
        if key in settings:
            ignored.append(settings[key])
        if "type" in settings or command.argv[0] == "bridge":
            kind_settings.append(key)
        settings[key] = value
    kind = settings.pop("type", "bridge_slave" if command.argv[0] == "bridge" else "")
    subject = Subject.NONE if all(map(_TUNING.fullmatch, settings)) else Subject.LINK
    command = replace(command, subject=subject, verb=Verb.ADD, action="set", kind=kind, options={"dev": name})
    return replace(command, settings=settings, kind_settings=tuple(kind_settings), ignored=tuple(ignored))


def _net_tools(command: KernelCommand) -> KernelCommand:
    command, positional = _without_options(command)
    match positional:
        case ["arp", *words] if "-s" in command.argv or "-d" in command.argv:
            return _entry(command, Subject.NEIGHBOUR, "add" if "-s" in command.argv else "delete", words)
        case ["route", verb, target, *words]:
            return _net_tools_route(command, verb, target, words)
        case ["ifconfig", name, "mtu" | "txqueuelen" | "up" | "down" as key, *words]:
            return _link(command, [name, key, *words])
        case ["ifconfig", name, *_]:
            return replace(command, options={"dev": name})
        case _:
            return command


def _net_tools_route(command: KernelCommand, verb: str, target: str, words: list[str]) -> KernelCommand:
    """Parse a command of route(8) by translating its arguments to those of ip-route(8)."""
    arguments = []
    ignored = [] if verb in {"add", "del", "delete"} else [verb]
    remaining = iter(words)
    for word in remaining:
        if word == "reject":
            arguments.append("unreachable")
        elif (value := next(remaining, None)) is None:
            arguments += ["dev", word]  # The last argument needs no keyword.
        elif word == "netmask":
            target += f"/{value}"
        else:
            arguments += [_NET_TOOLS_WORDS.get(word, word), value]
            if word not in _NET_TOOLS_WORDS:
                ignored.append(word)
    command = replace(command, ignored=(*command.ignored, *ignored))
    return _entry(command, Subject.ROUTE, verb, [target, *arguments])


def _loading(command: KernelCommand) -> KernelCommand:
    return replace(command, subject=Subject.FIREWALL, verb=Verb.LOAD, target=command.argv[-1].lstrip("<"))


def _xtables(command: KernelCommand, tool: str) -> KernelCommand:
    words, table = [word for word in command.argv[1:] if word not in {"-w", "--wait"}], "filter"
    if "-C" in words or "--check" in words:
        return replace(command, subject=Subject.NONE)
    for option in {"-t", "--table"}.intersection(words[:-1]):
        index = words.index(option)
        table = "".join(words[index + 1 : index + 2])
        del words[index : index + 2]
    start = next((index for index, word in enumerate(words[:-1]) if word in _XTABLES_VERBS), None)
    if start is None:
        return replace(command, subject=Subject.FIREWALL)
    rule = [*words[:start], *words[start + 2 :]]
    if rule and rule[0].isdecimal():  # The position in the chain.
        del rule[0]
    options = dict(pairwise(rule))
    return replace(
        command,
        subject=Subject.FIREWALL,
        verb=_XTABLES_VERBS[words[start]],
        target=options.get("-j") or options.get("--jump") or words[-1],
        options=options,
        arguments=tuple(rule),
        chain=ChainAddress(tool, "", table, words[start + 1]),
    )


def _nft(command: KernelCommand) -> KernelCommand:
    if "-f" in command.argv or "--file" in command.argv:
        return _loading(command)
    words = " ".join(word for word in command.argv[1:] if not word.startswith("--")).split()
    if len(words) > 2 and words[2] not in _NFT_FAMILIES:
        words.insert(2, "ip")
    match words:
        case [verb, "rule" | "chain" as noun, family, table, chain, *rule]:
            verdicts = [word for word in ("drop", "reject", "accept") if word in rule or f"{word};" in rule]
            return replace(
                command,
                subject=Subject.FIREWALL,
                verb=_verb(verb) if noun == "rule" else Verb.OTHER,
                target=verdicts[0].upper() if verdicts else "",
                arguments=tuple(rule),
                chain=ChainAddress("nft", family, table, chain),
            )
        case _:
            return replace(command, subject=Subject.FIREWALL)

"""The options of the iptables match and target extensions, and the meaning of those that are not modelled.

The options and their numbers of arguments follow iptables-extensions(8) of iptables 1.8.9.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from .conditions import Field, MatchKind, UnknownMatch
from .names import header_condition
from .rules import RuleAction, UnmodelledEffect


class Option(NamedTuple):
    """An option of an extension, with its arguments."""

    name: str
    values: tuple[str, ...] = ()
    negated: bool = False


@dataclass(slots=True)
class Extension:
    """A match or target of a rule. If ``known`` is None, all tokens that follow it are its options.

    ``protocol`` is the protocol that the rule specifies before the extension.
    """

    name: str
    known: Mapping[str, int] | None
    options: list[Option] = field(default_factory=list)
    protocol: int | None = None


def _options(text: str) -> dict[str, int]:
    """Map option names to their numbers of arguments. In ``text``, each "=" stands for an argument."""
    return {f"--{word.rstrip('=')}": word.count("=") for word in text.split()}


def flatten(options: Sequence[Option]) -> tuple[str, ...]:
    """Return the tokens of options."""
    tokens: list[str] = []
    for option in options:
        tokens += [*["!"] * option.negated, option.name, *option.values]
    return tuple(tokens)


_PORTS = "sport= dport= source-port= destination-port="
MATCHES = {
    "tcp": _options(f"{_PORTS} tcp-flags== syn tcp-option="),
    "udp": _options(_PORTS),
    "udplite": _options(_PORTS),
    "sctp": _options(f"{_PORTS} chunk-types=="),
    "dccp": _options(f"{_PORTS} dccp-types= dccp-option="),
    "multiport": _options("sports= dports= ports= source-ports= destination-ports="),
    "addrtype": _options("src-type= dst-type= limit-iface-in limit-iface-out"),
    "pkttype": _options("pkt-type="),
    "state": _options("state="),
    "conntrack": _options(
        "ctstate= ctproto= ctorigsrc= ctorigdst= ctreplsrc= ctrepldst= ctorigsrcport= ctorigdstport="
        " ctreplsrcport= ctrepldstport= ctstatus= ctexpire= ctdir="
    ),
    "comment": _options("comment="),
    "ttl": _options("ttl-eq= ttl-lt= ttl-gt="),
    "hl": _options("hl-eq= hl-lt= hl-gt="),
    "length": _options("length="),
    "mark": _options("mark="),
    "icmp": _options("icmp-type="),
    "icmp6": _options("icmpv6-type="),
    "icmpv6": _options("icmpv6-type="),
    "iprange": _options("src-range= dst-range="),
}
"""The options of the match extensions that are at least partly modelled."""
UNKNOWN_MATCHES = {
    "ah": _options("ahspi="),
    "cgroup": _options("path= cgroup="),
    "connbytes": _options("connbytes= connbytes-dir= connbytes-mode="),
    "connlimit": _options("connlimit-upto= connlimit-above= connlimit-mask= connlimit-saddr connlimit-daddr"),
    "connmark": _options("mark="),
    "devgroup": _options("src-group= dst-group="),
    "dscp": _options("dscp= dscp-class="),
    "esp": _options("espspi="),
    "frag": _options("fragid= fraglen= fragres fragfirst fragmore fraglast"),
    "hashlimit": _options(
        "hashlimit= hashlimit-upto= hashlimit-above= hashlimit-burst= hashlimit-mode= hashlimit-srcmask="
        " hashlimit-dstmask= hashlimit-name= hashlimit-htable-size= hashlimit-htable-max="
        " hashlimit-htable-expire= hashlimit-htable-gcinterval="
    ),
    "helper": _options("helper="),
    "limit": _options("limit= limit-burst="),
    "mac": _options("mac-source="),
    "nfacct": _options("nfacct-name="),
    "owner": _options("uid-owner= gid-owner= suppl-groups socket-exists"),
    "physdev": _options("physdev-in= physdev-out= physdev-is-in physdev-is-out physdev-is-bridged"),
    "policy": _options("dir= pol= strict reqid= spi= proto= mode= tunnel-src= tunnel-dst= next"),
    "quota": _options("quota="),
    "recent": _options("name= set rcheck update remove seconds= reap hitcount= rttl rsource rdest mask="),
    "rpfilter": _options("loose validmark accept-local invert"),
    "rt": _options("rt-type= rt-segsleft= rt-len="),
    "set": _options("match-set== return-nomatch"),
    "socket": _options("transparent nowildcard"),
    "statistic": _options("mode= probability= every= packet="),
    "string": _options("algo= from= to= string= hex-string= icase"),
    "tcpmss": _options("mss="),
    "time": _options("datestart= datestop= timestart= timestop= monthdays= weekdays= kerneltz contiguous"),
    "tos": _options("tos="),
    "u32": _options("u32="),
}
"""The options of the match extensions that are recognised, but not modelled."""
NEEDS_NO_OPTION = frozenset({"tcp", "udp", "udplite", "sctp", "dccp", "limit", "rpfilter", "socket", "time"})

_RATE = r"[1-9]\d*(?:/(?:second|sec|s|minute|min|m|hour|h|day|d))?"
VALUE_PATTERNS = {
    "--limit": re.compile(_RATE),
    "--limit-burst": re.compile(r"\d{1,4}|10000"),
    "--log-level": re.compile(r"[0-7]|emerg|panic|alert|crit|err(?:or)?|warn(?:ing)?|notice|info|debug"),
    "--reject-with": re.compile(
        r"tcp-re?s(?:e)?t|(?:icmp6?-)?(?:(?:net|host|port|proto|addr)-unreach(?:able)?"
        r"|(?:net|host|adm(?:in)?)-prohib(?:ited)?|no-route|policy-fail|reject-route)"
    ),
}
"""The valid arguments of common options whose values are not modelled."""

_ALL_TABLES = frozenset({"filter", "mangle", "raw", "nat", "security"})


@dataclass(frozen=True, slots=True, kw_only=True)
class Target:
    """A built-in target. If ``options`` is None, its options are stored without being checked."""

    action: RuleAction = RuleAction.UNKNOWN
    effect: UnmodelledEffect = UnmodelledEffect.MODIFIES
    fields: frozenset[Field] = frozenset()
    options: dict[str, int] | None = None
    tables: frozenset[str] = _ALL_TABLES


USER_CHAIN = Target(action=RuleAction.JUMP, options={})
_TRANSLATION = Target(effect=UnmodelledEffect.TRANSLATES, tables=frozenset({"nat"}))
_MANGLE, _RAW = frozenset({"mangle"}), frozenset({"raw"})
_LOG_OPTIONS = "log-level= log-prefix= log-tcp-sequence log-tcp-options log-ip-options log-uid log-macdecode"
TARGETS = {
    "ACCEPT": Target(action=RuleAction.ACCEPT, options={}),
    "DROP": Target(action=RuleAction.DROP, options={}, tables=_ALL_TABLES - {"nat"}),
    "RETURN": Target(action=RuleAction.RETURN, options={}),
    "REJECT": Target(action=RuleAction.DROP, options=_options("reject-with="), tables=frozenset({"filter"})),
    "LOG": Target(action=RuleAction.NOTHING, options=_options(_LOG_OPTIONS)),
    "NFLOG": Target(
        action=RuleAction.NOTHING,
        options=_options("nflog-group= nflog-prefix= nflog-range= nflog-size= nflog-threshold="),
    ),
    "ULOG": Target(action=RuleAction.NOTHING),
    "AUDIT": Target(action=RuleAction.NOTHING, options=_options("type=")),
    "TRACE": Target(action=RuleAction.NOTHING, options={}),
    "NOTRACK": Target(action=RuleAction.NO_TRACKING, options={}, tables=_RAW),
    "CT": Target(tables=_RAW),
    "SET": Target(effect=UnmodelledEffect.RECORDS),
    **dict.fromkeys(("MARK", "CONNMARK", "HMARK"), Target(fields=frozenset({Field.MARK}))),
    **dict.fromkeys(("DSCP", "TOS"), Target(fields=frozenset({Field.DSCP}), tables=_MANGLE)),
    **dict.fromkeys(("TTL", "HL"), Target(fields=frozenset({Field.HOPS}), tables=_MANGLE)),
    **dict.fromkeys(("DNPT", "SNPT"), Target(fields=frozenset({Field.SOURCE, Field.DESTINATION}))),
    **dict.fromkeys(("DNAT", "SNAT", "MASQUERADE", "NETMAP", "REDIRECT"), _TRANSLATION),
    **dict.fromkeys(("NFQUEUE", "QUEUE", "CLUSTERIP", "SYNPROXY"), Target(effect=UnmodelledEffect.DECIDES)),
    "TPROXY": Target(effect=UnmodelledEffect.DECIDES, tables=_MANGLE),
    "CHECKSUM": Target(tables=_MANGLE),
    **dict.fromkeys(("CLASSIFY", "CONNSECMARK", "ECN", "IDLETIMER", "LED"), Target()),
    **dict.fromkeys(("RATEEST", "SECMARK", "TCPMSS", "TCPOPTSTRIP", "TEE"), Target()),
}

_SET_FIELDS = {"src": Field.SOURCE, "dst": Field.DESTINATION}
_PORT_FIELDS = {"--physdev-in": Field.IN_INTERFACE, "--physdev-out": Field.OUT_INTERFACE}
_HEADER_FIELDS = {"mac": Field.SOURCE_MAC, "dscp": Field.DSCP}
_LISTED_UNITS = {"": "sec", "s": "sec", "m": "min", "h": "hour", "d": "day"}
_DEFAULT_BURST = ("--limit-burst", ("5",))
_NOT_BRIDGED = {"--physdev-is-bridged": False}
_USUAL_POLICIES = {"ipsec": False, "none": True}


def _listed_limit(options: Sequence[Option]) -> Iterator[Option]:
    """Yield the options of a limit as iptables lists them, so that a rule file equals its listing."""
    for option in options:
        if option.name == "--limit" and re.fullmatch(_RATE, option.values[0]):
            count, _, unit = option.values[0].partition("/")
            yield option._replace(values=(f"{count}/{_LISTED_UNITS[unit[:1]]}",))
        elif (option.name, option.values) != _DEFAULT_BURST:
            yield option


def unknown_matches(extension: str, options: Sequence[Option]) -> Iterator[UnknownMatch]:
    """Describe one use of a match extension that is not modelled. Raises ValueError for an invalid value."""
    name = f"-m {extension}"
    if extension == "physdev":
        for option in options:
            yield UnknownMatch(
                name=name,
                tokens=(name, option.name, *option.values),
                negated=option.negated,
                kind=MatchKind.BRIDGE_PORT,
                usual=_NOT_BRIDGED.get(option.name),
                subject="".join(option.values),
                field=_PORT_FIELDS.get(option.name),
            )
        return
    if extension == "limit":
        options = list(_listed_limit(options))
    # The negation of a single option inverts the whole match.
    negated = len(options) == 1 and options[0].negated
    tokens = flatten([options[0]._replace(negated=False)] if negated else options)
    match = UnknownMatch(name=name, tokens=(name, *tokens), negated=negated)
    given = {option.name: option for option in options}
    if extension in {"limit", "hashlimit", "connlimit", "quota"}:
        above = [option for option in options if option.name.endswith("-above")]
        is_inverted = not negated and any(option.negated for option in options)
        match = replace(match, kind=MatchKind.RATE, usual=bool(above) is is_inverted)
    elif extension in _HEADER_FIELDS and len(options) == 1:
        match = replace(match, header=header_condition(_HEADER_FIELDS[extension], options[0].values))
    elif extension == "statistic":
        match = replace(match, kind=MatchKind.RANDOM)
    elif extension == "recent" and "--rcheck" not in given:
        is_set = "--set" in given and not any(option.negated for option in options)
        match = replace(match, kind=MatchKind.HISTORY, usual=is_set or None)
    elif extension == "rpfilter":
        match = replace(match, usual="--invert" not in given)
    elif extension == "policy" and "--pol" in given:
        match = replace(match, usual=_USUAL_POLICIES.get(given["--pol"].values[0]))
    elif extension == "set" and [option.name for option in options] == ["--match-set"]:
        subject, side = options[0].values
        match = replace(match, kind=MatchKind.ADDRESS_SET, subject=subject, field=_SET_FIELDS.get(side))
    yield match

"""Convert ``iptables -L`` and ``ip6tables -L`` listings to the rule syntax of ``iptables -S``.

The options -v, -n and --line-numbers are supported. Columns and keywords follow iptables 1.8
(iptables/nft-shared.c and the ``print`` functions in extensions/). An unknown keyword becomes a match that
cannot be evaluated. An ACCEPT rule without visible conditions is assumed to match an unknown interface,
because only -v shows interfaces and the first such rule often applies only to the loopback interface.
"""

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass

from _mcast.net.protocols.firewall.names import TCP_FLAGS
from ..base.text import Line

LISTING_START = r"^Chain [\w.+-]+ \((?:policy [A-Z]+|\d+ references)"

_CHAIN = re.compile(r"^Chain (?P<name>\S+) \((?:policy (?P<policy>[A-Z]+)|\d+ references)")
_TITLE = re.compile(r"^ *(?P<num>num +)?(?P<counters>pkts +bytes +)?target +prot ")
_COUNTS = re.compile(r"^ *(?:\d+[KMGT]? +)")
_RULE = re.compile(
    r"^(?:(?P<target>[A-Za-z_][\w.:-]*) +)??"
    r"(?P<protocol>!?(?:all|tcp|udp|udplite|icmp|icmpv6|ipv6-icmp|igmp|esp|ah|sctp|dccp|gre|vrrp|pim|ospf"
    r"|\d{1,3}|[a-z][\w-]*(?= +-- ))) +"
    r"(?:(?:--|(?P<fragments>-f|!f)) *)?(?P<rest>.*)$"
)
_MULTICAST = {
    "anywhere": "",
    "base-address.mcast.net/4": "224.0.0.0/4",
    "base-address.mcast.net/24": "224.0.0.0/24",
    "all-systems.mcast.net": "224.0.0.1",
    "igmp.mcast.net": "224.0.0.22",
    "mdns.mcast.net": "224.0.0.251",
    "vrrp.mcast.net": "224.0.0.18",
    "localhost": "127.0.0.1",
    "localhost/8": "127.0.0.0/8",
    "0.0.0.0/0": "",
    "::/0": "",
}
"""Maps the well-known names that ``iptables -L`` prints without -n to their addresses.

These names do not depend on a site's DNS zones.
"""
_VALUED = {
    "ctstate": ("-m conntrack", "--ctstate"),
    "state": ("-m state", "--state"),
    "ipv6-icmptype": ("-m icmp6", "--icmpv6-type"),
    "icmptype": ("-m icmp", "--icmp-type"),
    "length": ("-m length", "--length"),
}
_FLAGS = re.compile(r"flags:(!)?(0x[\dA-F]{2}|[A-Z,]+)/(0x[\dA-F]{2}|[A-Z,]+)")
HIDDEN_INTERFACE = "-m interface-not-shown"


@dataclass(frozen=True, slots=True, kw_only=True)
class RuleLine:
    """A rule in ``iptables -S`` syntax, and the input line it came from."""

    text: str
    line: Line


def without_padding(text: str) -> str:
    """Return a line of ``iptables-save`` without the padding that pvereport adds to three fields."""
    return " ".join(text.split(maxsplit=3)) if text.startswith(("#", ":", "[", "-")) else text


def convert_listing(lines: Sequence[Line]) -> list[RuleLine]:
    """Convert ``iptables -L`` output to rules in ``iptables -S`` syntax."""
    written: list[RuleLine] = []
    chain, counts = "", 0
    for line in lines:
        if begun := _CHAIN.match(line.text):
            chain, policy = begun["name"], begun["policy"]
            written.append(RuleLine(text=f"-P {chain} {policy}" if policy else f"-N {chain}", line=line))
        elif title := _TITLE.match(line.text):
            counts = (title["num"] is not None) + 2 * (title["counters"] is not None)
            written.append(RuleLine(text="#", line=line))
        elif chain and (rule := _RULE.match(_strip_counters(line.text, counts))):
            text = _rule(rule, shows_interfaces=counts > 1)
            written.append(RuleLine(text=f"-A {chain} {text}".rstrip(), line=line))
    return written


def _strip_counters(text: str, counts: int) -> str:
    """Strip the numeric columns that precede the target in a line of ``iptables -L`` output."""
    for _ in range(counts):
        text = _COUNTS.sub("", text, count=1)
    return text.lstrip()


def _rule(rule: re.Match[str], *, shows_interfaces: bool) -> str:
    words = rule["rest"].split()
    options: list[str] = []
    if shows_interfaces:
        options += _interface("-i", words) + _interface("-o", words)
    options += _address("-s", words) + _address("-d", words)
    if rule["protocol"].strip("!") not in {"all", "0"}:
        options.append(_negated(f"-p {rule['protocol'].strip('!')}", rule["protocol"]))
    if rule["fragments"]:
        options.append(_negated("-f", rule["fragments"]))
    matches, goes = _matches(" ".join(words))
    bare = not options and not matches
    if bare and not shows_interfaces and rule["target"] == "ACCEPT":
        matches = [HIDDEN_INTERFACE]
    target = f"{'-g' if goes else '-j'} {rule['target']}" if rule["target"] else ""
    return " ".join(word for word in (*options, *matches, target) if word)


def _negated(option: str, word: str) -> str:
    return f"! {option}" if word.startswith("!") else option


def _interface(option: str, words: list[str]) -> list[str]:
    name = words.pop(0) if words else "*"
    return [] if name in {"*", "any"} else [_negated(f"{option} {name.lstrip('!')}", name)]


def _address(option: str, words: list[str]) -> list[str]:
    word = words.pop(0) if words else "anywhere"
    bare = word.lstrip("!")
    address = _MULTICAST.get(bare.lower(), bare)
    return [_negated(f"{option} {address}", word)] if address else []


def _matches(text: str) -> tuple[list[str], bool]:
    """Convert the text after the address columns of an ``iptables -L`` rule to command-line options.

    Also return whether the rule is marked ``[goto]``.
    """
    text = re.sub(r"/\* .*? \*/", "", text)
    goes = "[goto]" in text
    # Target options end the line. They start with the target's name, or "reject-with" for REJECT.
    text = re.split(r"\b(?:LOG (?:flags|level)|reject-with|nflog-|MARK (?:set|xset|or|and|xor)|to:)", text)[0]
    words = text.replace("[goto]", "").split()
    options: list[str] = []
    while words:
        options.append(_match(words))
    return [option for option in options if option], goes


def _match(words: list[str]) -> str:
    """Consume the tokens of one iptables match, and return the equivalent command-line options.

    An unknown match consumes the rest of the line.
    """
    word = words.pop(0)
    negated = word == "!" and bool(words)
    word = words.pop(0) if negated else word
    option = ""
    if (ports := re.match(r"^(?P<end>[sd])pts?:(?P<value>!?\S+)$", word)) is not None:
        option = _negated(f"--{ports['end']}port {ports['value'].lstrip('!')}", ports["value"])
    elif flags := _FLAGS.fullmatch(word + ("".join(words[:1]) if word == "flags:!" else "")):
        del words[: word == "flags:!"]
        option = f"{'! ' * bool(flags[1])}--tcp-flags {_flag_names(flags[2])} {_flag_names(flags[3])}"
    elif word in _VALUED and words:
        module, name = _VALUED[word]
        option = _valued(module, name, words, negated=negated)
    elif word == "multiport" and len(words) >= 2:
        option = _valued("-m multiport", f"--{words.pop(0)}", words)
    elif word == "mark" and words[:1] == ["match"] and (mark := " ".join(words[1:2])).startswith("0x"):
        del words[:2]
        option = f"-m mark --mark {mark}"
    elif word == "ADDRTYPE" and words[:1] == ["match"]:
        option = _addrtype(words)
    elif word == "PKTTYPE" and len(words) >= 2:
        sign, kind = words.pop(0), words.pop(0)
        option = f"-m pkttype {'! ' if sign == '!=' else ''}--pkt-type {kind}"
    elif word not in {"tcp", "udp", "icmp", "ipv6-icmp", "udplite", "sctp", "dccp"}:
        option = _unknown_match(word, words)
    return option


def _flag_names(text: str) -> str:
    """Convert TCP flags to names, if -n has printed them as a number."""
    if not text.startswith("0x"):
        return text
    return ",".join(name.upper() for name, bit in TCP_FLAGS.items() if bit & int(text, 16)) or "NONE"


def _valued(module: str, option: str, words: list[str], *, negated: bool = False) -> str:
    """Consume the value of an option. A negation precedes the value, with or without a space."""
    value = words.pop(0)
    if value == "!" and words:
        value += words.pop(0)
    return f"{module} {'! ' if negated or value.startswith('!') else ''}{option} {value.lstrip('!')}"


def _addrtype(words: list[str]) -> str:
    words.pop(0)
    found = "-m addrtype"
    while len(words) >= 2 and words[0] in {"src-type", "dst-type"}:
        option, value = words.pop(0), words.pop(0)
        found += f" {_negated(f'--{option} {value.lstrip(chr(33))}', value)}"
    return found


def _unknown_match(word: str, words: list[str]) -> str:
    """Convert an unrecognised match in ``iptables -L`` output to ``iptables -S`` syntax.

    The match consumes the rest of the line.
    """
    text = " ".join((word, *words))
    words.clear()
    return (
        "-m physdev --physdev-is-bridged"
        if "--physdev-is-bridged" in text
        else f"-m other {shlex.quote(text)}"
    )

"""The command language of Cisco IOS, NX-OS and Arista EOS: abbreviations, modes, values and defaults.

All patterns match at the start of a command whose abbreviations have been expanded.
"""

import re
from collections.abc import Sequence

from ..configs.base.ports import parse_port_list
from .editor import CommandError
from .status import TicketLineStatus


def _any_of(*patterns: str) -> re.Pattern[str]:
    return re.compile(rf"(?:{'|'.join(patterns)})(?= |$)")


_FORMS = [
    [position.split("|") for position in form.split()]
    for form in (
        "switchport mode access|trunk|dynamic auto|desirable",
        "switchport access|voice vlan",
        "switchport trunk allowed vlan add|remove|except|all|none",
        "switchport trunk native|pruning vlan",
        "switchport trunk encapsulation dot1q",
        "switchport nonegotiate|port-security|host",
        "shutdown|description|default|hostname|name|speed|duplex|mtu|end|exit|write|configure|copy|commit",
        "interface range",
        "vlan configuration",
        "state active|suspend",
        "switch * provision|priority|renumber",
        "channel-group * mode active|passive|on|desirable|auto",
        "spanning-tree portfast trunk|edge|disable|default|bpduguard",
        "spanning-tree bpduguard|bpdufilter enable|disable",
        "spanning-tree port type",
        "spanning-tree vlan * priority|root|cost",
        "storm-control broadcast|multicast|unicast level",
        "ip address|access-group|access-list|route|routing|helper-address",
        "ip igmp snooping querier address|version|query-interval",
        "ip igmp snooping vlan * querier|mrouter|immediate-leave address|interface",
    )
]
"""The commands whose keywords may be abbreviated. The earlier form wins a tie, and ``*`` is any value."""
_SNOOPING = r"(?:ip igmp|ipv6 mld) snooping(?: vlan \d+)?"
SNOOPING_LIST = re.compile(r"((?:no |default )?(?:ip igmp|ipv6 mld) snooping vlan )(\d+[,-][\d,-]+)(.*)")
VLAN_SET = re.compile(
    r"(?P<start>(?:spanning-tree|ip dhcp snooping|ip arp inspection) vlan )(?P<vlans>\d[\d,-]*)"
    r"(?:(?P<keyword> (?:priority|hello-time|forward-time|max-age))(?P<value> \d+)?|(?<=\d))$"
)
"""Matches a setting that has a value for each VLAN. A device saves one line for all VLANs with that value."""
LAG_SETTING = re.compile(r"switchport(?:$| mode| access| trunk)|mtu")
"""Matches the settings that IOS and NX-OS copy from a port channel to its members."""
FEATURE_SETTINGS = {
    "lacp": re.compile(r"lacp |channel-group .*mode (?:active|passive)"),
    "vpc": re.compile(r"vpc "),
    "interface-vlan": re.compile(r"interface Vlan(?!1$)"),
}
"""Maps features of NX-OS to the lines that are erased if the feature is disabled."""
VLAN_QUERIER = re.compile(r"(ip igmp snooping) vlan \d+( querier)")

WITHOUT_EFFECT = {
    TicketLineStatus.NAVIGATION: re.compile(r"(?i)en(?:able)?|configure(?: t\w*)?|logout"),
    TicketLineStatus.READ_ONLY: re.compile(
        r"(?i)(?:do )?(?:sh(?:ow?)?|term(?:inal)?|ping|traceroute|dir|clear counters)(?<!^sh(?! ))(?: [^;]*)?"
    ),
    TicketLineStatus.SAVE: re.compile(
        r"(?i)(?:do )?(?:wr(?:ite)?(?: m\w*)?|copy r[\w-]* \S+|reload (?:in \S+|cancel)|checkpoint [^;]*)"
    ),
    TicketLineStatus.BANNER: re.compile(r"no banner \S+"),
}
"""Maps a status to the whole commands that do not affect the running configuration."""
BLOCK = _any_of(
    r"interface|vlan (?:configuration )?\d[\d, -]*$|vlan access-map|router|line|route-map",
    r"(?:ip|ipv6|mac) access-list(?! resequence)|vrf (?:definition|context|instance)|ip vrf(?! forwarding)",
    r"vpc domain|mlag configuration|spanning-tree mst configuration|port-profile|template|control-plane",
    r"ip dhcp pool|ip igmp profile|aaa group server|(?:radius|tacacs) server|management \S+|object-group",
    r"(?:class|policy)-map|key chain|system qos|mld snooping|monitor session \S+$",
    r"l2vpn evpn|evpn$|ip(?:v6)? prefix-list \S+$",
)
"""Matches a global command that enters a configuration mode."""
GLOBAL = _any_of(
    r"hostname|switchname|feature|username|aaa|snmp-server|ntp (?:server|source|peer)|access-list|system",
    r"ip (?:route|routing|multicast-routing|domain\S*|name-server|default-gateway|prefix-list)|errdisable",
    r"(?:ip igmp|ipv6 mld|ip dhcp) snooping vlan|ip arp inspection vlan|vlan|vtp \S+|monitor session",
    r"spanning-tree (?:mode|vlan(?:-id)? \S+(?:$| priority| root)|.* default)|mac address-table",
    r"port-channel load-balance|shutdown vlan|boot|ip dhcp snooping$|dot1x system-auth-control",
    r"lacp system-\S+|(?:cdp|lldp) run",
    r"(?:ip igmp|ipv6 mld) snooping(?:$| querier)|ipv6 (?:route|unicast-routing|prefix-list)",
    r"ip (?:virtual-router mac-address|pim rp-address)|spanning-tree (?:uplinkfast|backbonefast|pathcost)",
)
"""Matches any other command that leaves the current mode, even if it is indented."""
PORT_ONLY = _any_of(r"switchport(?! default)|shutdown$|description|channel-group|name|mtu|ip address")
"""Matches a command that is invalid in global configuration mode."""
MODE_COMMANDS = {
    "interface": _any_of(
        PORT_ONLY.pattern,
        r"speed|duplex|negotiation|spanning-tree|storm-control|lacp|vpc|mlag|vrf|encapsulation|standby|vrrp",
        r"(?:ip|ipv6|mac) (?:port )?(?:access-group|traffic-filter)|service-policy|load-interval|bandwidth",
        r"ip(?:v6)? (?:address|enable|mtu|vrf|ospf|router|pim|helper-address|redirects|unreachables)",
        r"ip igmp(?! snooping)|ip (?:dhcp snooping|arp inspection) (?:trust|limit)",
        r"cdp enable|lldp (?:transmit|receive)|logging event|snmp trap|udld|flowcontrol|power inline|mdix",
        r"keepalive|inherit|source template|authentication|dot1x (?:pae|port-control)|mab|channel-protocol",
        r"ip (?:verify|virtual-router|proxy-arp)|port-channel|autostate|vxlan|member",
        r"ip (?:unnumbered|directed-broadcast)|hsrp|media-type|priority-flow-control|mls qos trust|auto qos",
        r"ip(?:v6)? dhcp relay|ipv6 nd|mac-address|isis|bfd (?:interval|template)",
        r"ospfv3|ip (?:nat (?:inside|outside)$|policy|\d\S*)|preempt|priority",
        r"mcast-group|ingress-replication",
    ),
    "vlan configuration": _any_of(_SNOOPING),
    "vlan": _any_of(r"name|state|shutdown$|trunk group|vn-segment|private-vlan|remote-span|mode"),
    "line": _any_of(r"transport|\w+-timeout|login|password|(?:ipv6 )?access-class|logging synchronous"),
    "router": _any_of(
        r"bgp|neighbor|network|redistribute|passive-interface|router-id|area|timers|distance|graceful-restart",
        r"aggregate-address|summary-address|auto-cost|default-\S+|max\S+|log-\S+|bestpath|distribute-list|bfd",
        r"remote-as|local-as|update-source|send-community|next-hop-self|ebgp-multihop|inherit|prefix-list",
        r"description|password|shutdown$|rd|route-target",
    ),
    "": _any_of(
        r"\d+|permit|deny|remark|description|match|set|network|host|seq|sequence|continue|import|export",
        r"router-id|transport|exec-timeout|login|password|instance|name|revision|shutdown$|mtu",
        r"peer-\S+|role|domain-id|switchport|state|server|rd|route-target|default-router|dns-server|range",
    ),
}
"""Maps the start of a block's header to the commands that belong to the block even without indentation."""
NESTED = re.compile(
    r"(?:router|vrf|neighbor|template) .*\naddress-family |router .*\nvrf \S+$|policy-map .*\nclass "
    r"|(?:router bgp|vrf) .*\n(?:neighbor|template peer) \S+$|interface .*\n(?:hsrp \d+|member vni \d+)$"
)
"""Matches a block's header and, on a second line, a command that enters a mode within that block."""

_VALUE = _any_of(
    r"description|name|hostname|switchname|state|speed|duplex|mtu|ip mtu|bandwidth|encapsulation|shutdown$",
    r"switchport(?:$| mode| (?:access|voice) vlan| trunk encapsulation| (?:nonegotiate|port-security)$)",
    r"switchport trunk (?:native|allowed|pruning) vlan(?! tag)|channel-group|lacp (?:rate|timer)",
    r"(?:vpc|mlag)(?= \d|$)|system (?:mtu(?: jumbo| routing)?|jumbomtu)|storm-control \S+ level|vtp mode",
    r"spanning-tree (?:mode|(?:portfast|bpduguard|bpdufilter|guard|link-type|port type)(?!.*default))",
    r"ip address(?! virtual|.* secondary)|ip (?:port )?access-group|ip default-gateway",
    r"(?:ip )?vrf (?:forwarding|member)|inherit port-profile|source template|port-channel load-balance",
    r"snmp-server (?:location|contact)|vn-segment|vxlan (?:source-interface|(?:vlan|vrf) \S+ vni)",
    r"rd|router-id|peer-(?:address|link)",
    r"vxlan(?: vlan \d+)? flood vtep(?! add)|ip address virtual(?!.* secondary| source-nat)",
    r"(?:standby(?: \d+)?|vrrp \d+) ip(?:v4)?(?!.* secondary)|ip(?= [\d.]+$)|ip virtual-router mac-address",
    r"(?:neighbor \S+ )?(?:remote-as|update-source)|neighbor \S+ (?:description|peer.group(?= \S))",
    r"(?:neighbor \S+ )?(?:route-map|prefix-list)(?= \S+ (?:in|out)$)|ip policy route-map|default-router",
    r"(?:mac|ipv6) (?:port )?(?:access-group|traffic-filter)|service-policy(?: type \S+)? (?:in|out)put",
    rf"{_SNOOPING} querier(?: address|(?= \d|$))|flowcontrol \S+|transport input|exec-timeout",
    r".*(?:priority|cost|interval|time|timeout|version|count|limit|maximum|min-links|variable)(?= \d+$|$)",
)
"""Matches the keywords of a setting that has at most one value, so that a new value replaces the old one."""
_REPEATABLE = _any_of(
    r"network|(?:neighbor|area) \S+(?: [a-z-]+)*$|passive-interface|route-target|aggregate-address|match",
    r"member|vlan|vni|switchport (?:trunk group|port-security mac-address)|.* secondary|(?:\d+ )?remark",
    r"(?:ip|ipv6) (?:route|prefix-list|helper-address|name-server|dhcp|arp|pim|virtual-router address)|seq",
    r"ip(?:v6)? (?:address|igmp|mld|routing)|access-list|permit|deny|spanning-tree vlan\S*",
    r"logging|ntp|snmp-server|username|aaa|\S+-server|server|host|feature|mac address-table|monitor|source",
    r"vxlan(?: vlan \d+)? flood vtep add|trunk group|instance|redistribute|area \S+ range|errdisable",
)
"""Matches a command that adds a line, even if a similar line exists."""
_LAST_VALUES = re.compile(r"(?: \S*[\dA-Z_]\S*)+(?=(?: [a-z-]+)*$)")
"""Matches the last values in a command. Unlike keywords, they contain a digit, a capital or an underscore."""
ON_BY_DEFAULT = _any_of(
    rf"switchport$|{_SNOOPING}(?: report-suppression| optimise-multicast-flood)?$|spanning-tree vlan\S* \S+$",
    r"cdp (?:enable|run)|lldp (?:transmit|receive)|logging (?:console$|monitor$|event)|snmp trap|keepalive$",
    r"ip (?:redirects|unreachables|proxy-arp|source-route|domain.lookup|http \S*server)|autostate",
    r"(?:mdix|negotiation|negotiate) auto|lacp (?:suspend-individual|graceful-convergence)",
    r"service (?:dhcp|pad)",
)
"""Matches a setting whose ``no`` form appears in a saved configuration."""
DEFAULT = re.compile(
    rf"no shutdown|no ip address|state active|switchport|{_SNOOPING}|(?:speed|duplex) auto|cdp enable"
    r"|switchport (?:access vlan 1|trunk native vlan 1|trunk allowed vlan (?:all|1-4094))"
    r"|lldp (?:transmit|receive)|ip (?:redirects|unreachables|proxy-arp)|service (?:dhcp|pad)"
)
"""Matches a whole line that only states a default, and that a saved configuration therefore omits."""

_HAS_DIRECTION = re.compile(r"(?:access-group|traffic-filter|(?<!policy )route-map|prefix-list)$")
_PORTS = re.compile(r"([A-Za-z][A-Za-z-]*) ?(\d[\d/.:, -]*)")
_REPEATED_TYPE = re.compile(r"(?<=\d) ?- ?[A-Za-z][A-Za-z-]* ?")


def expand_keywords(text: str) -> str:
    """Expand the abbreviations in a command, such as ``no sw tr all vlan``."""
    words = text.split()
    if len(words[0]) < 2:
        return " ".join(words)
    keywords = max((_matching_keywords(words, form) for form in _FORMS), key=len)
    first = keywords[0] if keywords else words[0].lower()
    if first in {"no", "default"} and len(words) > 1:
        return f"{first} {expand_keywords(' '.join(words[1:]))}"
    return " ".join((*keywords, *words[len(keywords) :]))


def _matching_keywords(words: Sequence[str], form: Sequence[Sequence[str]]) -> list[str]:
    keywords = []
    for word, choices in zip(words, form, strict=False):
        matches = [word] if "*" in choices else [item for item in choices if item.startswith(word.lower())]
        if not matches:
            break
        keywords.append(matches[0])
    return keywords


def without_negation(command: str) -> str:
    """Return the setting that a command names, without a leading ``no`` or ``default``."""
    return re.sub(r"^(?:no|default) ", "", command)


def is_known_command(text: str) -> bool:
    """Return whether a line starts with the keywords of a known command, in any case."""
    command = without_negation(expand_keywords(text.lower()))
    patterns = (BLOCK, GLOBAL, _VALUE, _REPEATABLE, ON_BY_DEFAULT, *MODE_COMMANDS.values())
    is_setting = not command[0].isdecimal() and any(pattern.match(command) for pattern in patterns)
    is_session = any(pattern.fullmatch(command) for pattern in WITHOUT_EFFECT.values())
    return is_setting or is_session or command in {"end", "exit"} or command.startswith("write ")


def setting_key(text: str) -> str:
    """Return the part of a line that identifies its setting, without the value and without ``no``."""
    text = text.removeprefix("no ")
    match = _VALUE.match(text)
    if match is None:
        return text.lower() if text.startswith("ipv6 address") else text
    return f"{match[0]} {text.split()[-1]}" if _HAS_DIRECTION.search(match[0]) else match[0]


def match_vlan_set(text: str) -> re.Match[str] | None:
    """Match a command against ``VLAN_SET``, ignoring a leading ``no``."""
    match = VLAN_SET.match(text.removeprefix("no "))
    # "no spanning-tree vlan 7" is a line of its own, which disables the protocol.
    if match is None or (match["start"].startswith("spanning-tree") and not match["keyword"]):
        return None
    return match


def channel_protocol(text: str) -> str:
    """Return the protocol that a ``channel-group`` command selects: lacp, pagp or static."""
    words = set(text.split())
    if words & {"active", "passive"}:
        return "lacp"
    return "pagp" if words & {"desirable", "auto"} else "static"


def may_replace(new: str, old: str) -> bool:
    """Return whether a command differs from a line only in a value, and is not known to add a second line."""
    is_similar = _LAST_VALUES.sub("", new) == _LAST_VALUES.sub("", old)
    return is_similar and not (_VALUE.match(new) or _REPEATABLE.match(new))


def is_known_setting(text: str) -> bool:
    """Return whether the default of a setting is known, so that resetting it has a certain effect."""
    return bool(_VALUE.match(text) or ON_BY_DEFAULT.match(text))


def parse_interfaces(text: str) -> list[tuple[str, str]]:
    """Return the type and number of each interface in a list such as ``range gi1/0/1 - 4, po1``.

    Raises CommandError if the list is invalid.
    """
    text = _REPEATED_TYPE.sub("-", text.removeprefix("range "))
    groups = [(kind, parse_port_list(numbers.strip(", "))) for kind, numbers in _PORTS.findall(text)]
    has_stray_text = _PORTS.sub("", text) or re.search(r"\d ?[A-Za-z]", text)
    if not groups or has_stray_text or not all(numbers for _, numbers in groups):
        raise CommandError("this is not a valid interface or range of interfaces")
    return [(kind, number) for kind, numbers in groups for number in numbers or ()]

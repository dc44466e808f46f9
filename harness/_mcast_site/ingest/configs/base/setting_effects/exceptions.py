"""Statements whose effect differs from the effect of the feature that they belong to."""

from ..line_rules import Effect
from .common import (
    GATEWAY_GROUP,
    JUNOS_OPTIONS,
    JUNOS_PORT,
    JUNOS_UNIT,
    MLAG_DOMAIN,
    ROUTING_PROTOCOL,
    VTEP,
    irrelevant,
    setting,
    unmodelled,
)

_ROUTEROS_FILTER = r"/ip(?:v6)? firewall (?:filter|raw)"
_FIREWALL = "the rules of the router's firewall are not modelled"

DESCRIPTIONS = irrelevant(
    "description",
    r"description|remark|comment|/\S+(?: [^\s=]+)* comment",
    r"port description",
    rf"(?:{JUNOS_PORT}|{JUNOS_UNIT}|(?:vlans|routing-instances) \S+) description",
)

EXCEPTIONS = (
    setting(
        Effect.RESTRICTS,
        "this statement turns a function off",
        rf"(?:{ROUTING_PROTOCOL}|{VTEP}|{MLAG_DOMAIN}|{GATEWAY_GROUP}|vrf|evpn) (?:\S+ )*shutdown",
        rf"{ROUTING_PROTOCOL}(?: (?:group|neighbor|area|interface) \S+)* disable|{GATEWAY_GROUP} disabled?",
        r"/ip settings ip-forward=no|/ipv6 settings (?:disable-ipv6=yes|forward=no)",
        r"/ip dhcp-server lease block-access=yes|/ip settings rp-filter=(?:strict|loose)",
        r"system processes \S+ disable|/system package disabled=yes",
    ),
    setting(Effect.ENABLES, "hosts may use this name server", r"/ip dns allow-remote-requests=yes"),
    setting(
        Effect.TUNES,
        _FIREWALL,
        r"/ip(?:v6)? firewall \S+(?= .*action=(?:log|passthrough|fasttrack-connection|change-mss))",
    ),
    setting(Effect.RESTRICTS, _FIREWALL, rf"{_ROUTEROS_FILTER}(?= .*action=(?:drop|reject|tarpit))"),
    setting(
        Effect.INTERRUPTS,  # a port forwarding names its port, and its public address or its uplink
        "this NAT rule also diverts traffic that is addressed to other hosts or services",
        r"/ip(?:v6)? firewall nat(?= .*chain=dstnat)(?=.*action=(?:dst-nat|redirect|netmap))"
        r"(?!(?=.* dst-port=(?!!)).* (?:dst-address|in-interface)(?:-list|-type)?=(?!!|0\.0\.0\.0/0))",
    ),
    setting(
        Effect.INTERRUPTS,
        "this rule exempts traffic from the NAT rules after it",
        r"/ip(?:v6)? firewall nat(?= .*action=(?:accept|return|jump))",
    ),
    setting(Effect.ENABLES, _FIREWALL, rf"{_ROUTEROS_FILTER}(?= .*action=accept)"),
    setting(
        Effect.INTERRUPTS,
        "scripts can change any setting",
        r"event manager|event-options|event-handler|kron|schedule|scheduler (?:job|schedule)|system scripts",
        r"job|nae-(?:script|agent)",
        r"/system (?:script|scheduler)|/tool traffic-monitor|/\S+(?: [^\s=]+)* (?:[\w-]*script|on-[\w-]+)=.*",
    ),
    setting(
        Effect.ENABLES,
        "this statement exempts a port from inspection",
        r"arp[- ](?:protect|detection|inspection) trust",
        r"\S+-options secure-access-port interface \S+ dhcp-trusted",
    ),
    setting(
        Effect.INTERRUPTS,
        "DHCP settings are not modelled",
        r"\S+-options secure-access-port (?:vlan|interface) \S+ (?:(?:no-)?examine-dhcp|no-dhcp-trusted)",
    ),
    setting(
        Effect.INTERRUPTS,
        "Auto Smartport is not modelled",
        # A port of the type "unknown" runs no macro. The mode "controlled" is the default.
        r"macro auto (?:disabled|controlled|processing type \S+ disabled|smartport dynamic_type unknown)",
    ),
    unmodelled(Effect.INTERRUPTS, "a default for all ports", r"switchport default|interface defaults"),
    setting(
        Effect.TUNES,
        "the source of a mirror session keeps forwarding",
        r"monitor session \d+$|monitor session \S+ (?:source|filter)|\S+-options analyzer \S+ input",
        r"mirroring-group \d+ (?:local|mirroring-port)",
        r"mirror session \d+(?:$| source| enable| comment| destination (?:tunnel|cpu))",
        r"monitor$|monitor all|mon(?:itor)? ethe(?:rnet)? \S+ (?:both|input|output)",
    ),
    setting(
        Effect.TUNES,
        "this setting only selects which of the redundant devices is active",
        rf"{MLAG_DOMAIN} (?:role |primary-)priority|{GATEWAY_GROUP} (?:priority(?:-level)?|preempt)",
        r"(?:switch|stack member) \d+ priority|virtual-chassis member \d+ (?:location|mastership-priority)",
        r"/interface bridge mlag priority",
    ),
    setting(
        Effect.TUNES,
        "this statement restates a default or opens a block",
        rf"{VTEP} vxlan udp-port 4789|control-plane$|copp profile strict|vdc \S+ id 1(?:$| limit-resource)",
        rf"(?:lacp|port-channel) min-links 1$|{JUNOS_OPTIONS} minimum-links 1$",
        r"channel-protocol lacp$|redundancy$|udld message|errdisable (?:detect|flap-setting)",
    ),
)

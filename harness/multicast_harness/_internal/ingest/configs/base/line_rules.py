"""Rules that classify the switch configuration statements that no parser uses.

A statement is considered irrelevant only if a rule in this file declares it irrelevant. The first matching
rule applies. Patterns match at the start of a statement, without its ``no``, ``undo`` or ``default`` prefix,
and must end at a word boundary. The statements inside a block inherit the rule of the line that opens the
block. Junos statements are matched as complete ``set`` paths.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property

from multicast_harness._internal.assumptions import AssumptionTopic


class Impact(Enum):
    """The possible effect of a statement on cluster traffic."""

    NONE = auto()
    """The statement cannot affect forwarding."""
    ROUTING = auto()
    """The statement affects only traffic between subnets."""
    ON_CHANGE = auto()
    """The statement does not filter traffic on a working network, but changing the statement can take a link
    down.
    """
    UNMODELLED = auto()
    """The statement can cause traffic to be dropped, and the simulation does not model this effect."""


@dataclass(frozen=True)
class Rule:
    """A group of related configuration statements and their possible impact on cluster traffic.

    ``reason`` is displayed next to each matching line.
    """

    impact: Impact
    reason: str
    patterns: tuple[str, ...]
    topic: AssumptionTopic | None = None

    @cached_property
    def pattern(self) -> re.Pattern[str]:
        """Return all of the rule's patterns combined into one regular expression."""
        return re.compile(rf"(?:{'|'.join(self.patterns)})(?![\w-])", re.IGNORECASE)


def _rule(impact: Impact, reason: str, *patterns: str) -> Rule:
    return Rule(impact, reason, patterns)


def _unmodelled(feature: str, *patterns: str, topic: AssumptionTopic | None = None) -> Rule:
    return Rule(Impact.UNMODELLED, f"{feature} is not modelled", patterns, topic)


_JUNOS_PORT = r"interfaces (?:interface-range )?\S+"
_JUNOS_UNIT = rf"{_JUNOS_PORT} unit \S+"
_JUNOS_OPTIONS = rf"{_JUNOS_PORT} (?:gig|fast|aggregated-)?ether-options"
_JUNOS_ANY = r"(?:interfaces|vlans|protocols|\S+-options) (?:\S+ )*"

PORT_AUTHENTICATION = _unmodelled(
    "port authentication",
    r"aaa (?:authentication )?port-access|dot1x (?:port-control|pae|enable|port-method)|dot1x$",
    r"authentication (?:port-control|order|host-mode)|access-session (?:port-control|closed)|mab",
    r"mac-authentication|protocols dot1x|port-access(?! port-security)",
)
AUTHENTICATION_SERVERS = re.compile(r"aaa|radius|domain|access ", re.IGNORECASE)
"""Matches AAA and RADIUS statements.

These statements determine whether a port forwards traffic, but only on a switch that uses port
authentication.
"""

RULES = (
    _rule(
        Impact.NONE,
        "description",
        r"description|remark|comment",
        rf"(?:{_JUNOS_PORT}|{_JUNOS_UNIT}|(?:vlans|routing-instances) \S+) description",
    ),
    # Features that drop traffic come next, because some start with the same word as a management command.
    PORT_AUTHENTICATION,
    _unmodelled(
        "port security",
        r"(?:switchport |port-access )?port[- ]security|mac-limit|mac-address max-mac-count|mac-learning",
        rf"{_JUNOS_ANY}(?:secure-access-port|interface-mac-limit|mac-limit|no-mac-learning)",
    ),
    _unmodelled(
        "port isolation",
        r"switchport (?:protected(?:-port)?|isolated?|private-vlan|block multicast)|private-vlan|pvlan",
        r"port-isolate|protected-port|filter source-port|portfilter|isolate-list",
    ),
    _unmodelled("disabling layer 2 switching", r"route-only"),
    _unmodelled(
        "port mirroring",
        r"monitor session|switchport monitor|port monitor|mirror(?:-port|ing-group)?|observe-port",
        r"remote-span|\S+-options analyzer",
    ),
    _rule(
        Impact.NONE, "filters only the management port", r"apply access-list \S+ \S+ control-plane vrf mgmt"
    ),
    _rule(
        Impact.ON_CHANGE,
        "control plane protection is not modelled",
        r"control-plane|system control-plane|copp|cpu-defend|system qos|interfaces lo0 (?:\S+ )*filter",
        r"apply access-list \S+ \S+ control-plane",
    ),
    _unmodelled(
        "traffic filtering",
        r"(?:ip |ipv6 |mac )?(?:port )?(?:access-group|traffic-filter)|packet-filter|apply access-list",
        r"vlan (?:filter|access-map)|service-acl|filter multicast|ip multicast boundary",
        r"mac[- ]address[- ]table static .* drop|mac-address blackhole|lockout-mac",
        rf"(?:{_JUNOS_UNIT} family \S+|vlans \S+(?: forwarding-options)?) filter",
        topic=AssumptionTopic.MULTICAST_CONTROL,
    ),
    _unmodelled(
        "IGMP filtering",
        r"ip igmp (?:snooping )?(?:filter|access-group|max-groups?|limit|report-policy)",
        r"igmp-snooping (?:group-policy|group-limit|source-deny|router-port-deny)",
        topic=AssumptionTopic.MULTICAST_CONTROL,
    ),
    _rule(
        Impact.ON_CHANGE,
        "storm control for broadcast and unicast is not modelled",
        r"storm-control (?:broadcast|unicast|unknown-unicast|action)(?!.*multicast)",
        r"(?:broadcast|unicast)-suppression|(?:broadcast|unknown-unicast) limit|switchport block unicast",
        r"rate-limit (?:bcast|broadcast|unknown-unicast|icmp)",
    ),
    _unmodelled(
        "rate limiting",
        r"storm-control|storm-constrain|rate-limit|service-policy|qos (?:apply|lr|car)|traffic-policy",
        r"apply policy|shape|traffic-shape|srr-queue bandwidth limit",
    ),
    _unmodelled(
        "source address validation",
        r"ip (?:arp inspection vlan|verify source|source check)|arp[- ](?:protect|detection|inspection)",
        rf"ip source-lockdown|{_JUNOS_ANY}(?:arp-inspection|ip-source-guard)",
    ),
    _unmodelled(
        "VLAN translation",
        r"switchport (?:vlan (?:mapping|translation)|dot1q)|qinq|vlan (?:mapping|translate)",
        r"port vlan-mapping|switchport trunk native vlan tag|vlan dot1q tag native",
    ),
    _unmodelled(
        "VXLAN",
        rf"interface (?:nve|vxlan) ?\d+|vn-segment|vxlan|evpn|overlay-gateway|{_JUNOS_ANY}(?:vxlan|evpn)",
        topic=AssumptionTopic.VXLAN,
    ),
    _unmodelled(
        "multi-chassis link aggregation", r"vpc|mlag|vsx|vlt|vlt-domain|m-lag|dfs-group|multi-chassis"
    ),
    _rule(
        Impact.NONE,
        "monitoring",
        r"snmp\S*|rmon|logging|log|info-center|syslog|sflow|flow|ip flow|netflow|event-history|telemetry",
        r"archive|call-home|lldp|cdp|isdp|fdp|(?:load|flow)-interval|bandwidth|beacon|location|diagnostic|exception",
        r"service (?:timestamps|call-home|sequence-numbers|compress-config)|feature (?:lldp|sflow)",
        r"system (?:syslog|location|archival|commit|max-configuration\S+|auto-snapshot|phone-home)",
        r"protocols (?:lldp|lldp-med|sflow)|accounting-options|enable (?:snmp|log)",
        rf"{_JUNOS_ANY}(?:traceoptions|(?:no-)?traps)",
    ),
    _rule(
        Impact.NONE,
        "time and name services",
        r"s?ntp|ntp-service|timesync|time|clock|timezone|ip timep|feature ntp|system (?:ntp|time-zone)",
        r"ip (?:domain\S*|name[- ]server|host|dns)|dns",
        r"system (?:host-name|domain-\S+|name-server|static-host\S+)",
    ),
    _rule(
        Impact.NONE,
        "administrative access",
        r"aaa(?! \S+ (?:dot1x|network))|radius\S*|tacacs\S*|hwtacacs\S*|ldap\S*|ip (?:radius|tacacs)|role",
        r"user(?:name|s|-group|-interface)?|local-user|system-user|passwords?|password-\S+|super|domain",
        r"enable (?:secret|password|algorithm-type|aaa|authentication|\S+-password|telnet|user|strict\S+)",
        r"privilege|login|line|(?:exec|session|idle)-timeout|transport (?:input|output|preferred)|alias",
        r"console|serial|terminal|cli|cli-session|prompt|set prompt|banner|header|set clibanner",
        r"ssh|sshcon|stelnet|sftp|scp|telnet|telnetcon|telnet-server|t?ftp|https?|https-server",
        r"ip (?:ssh|scp|telnet|https?|t?ftp|finger|bootp|rcmd|authorized-managers)|web-management",
        r"rest|restconf|netconf\S*|nxapi|aruba-central|activate|manager|oobm|serviceport",
        r"crypto (?:pki|key|certificate|ca)|pki|public-key|rsa|ssl|key|(?:include|encrypt)-credentials",
        r"management (?:api|ssh|console|telnet|security|access-list|access-class|route)",
        r"service (?:password-\S+|pad|tcp-\S+|udp-\S+)|key-string|server-private",
        r"encrypted (?:radius|tacacs|snmp|sntp|ip ssh)\S*",
        r"feature (?:ssh|telnet|nxapi|tacacs\+?|scp-server|sftp-server|bash-shell)",
        r"system (?:login|services|root-authentication|(?:radius|tacplus)-\S+|authentication-order)",
        r"system (?:accounting|ports)",
    ),
    _rule(
        Impact.NONE,
        "not a setting",
        r"boot-(?:start|end)-marker|(?:Building|Current|Running|Startup) configuration|ssd\S*|file ssd",
        r"(?:conf(?:ig(?:ure)?)?(?: t\w*)?|wr(?:ite)?(?: mem\w*)?|\^C)$|copy run\S* start\S*",
        r"Enter(?:ing)? (?:system view|configuration)",
    ),
    _rule(
        Impact.ROUTING,
        "routing between subnets is not modelled",
        r"ip(?:v6)? (?:route|route-static|default-gateway|ospf|rip|router|cef|classless|sla)",
        r"ip(?:v6)? (?:redirects|unreachables|source-route|subnet-zero|nd|forward-protocol|nat)",
        r"ip (?:(?:local-)?proxy-arp|route-cache|load-sharing|split-horizon|directed-broadcast|as-path)",
        r"router (?:ospf\S*|bgp|rip|eigrp|isis)|ospf|bgp|isis|rip|bfd|mpls",
        r"routing-options (?:static|router-id|autonomous-system)|protocols (?:ospf3?|bgp|isis|rip)",
        r"ip(?:v6)? (?:mfib|community-list|verify unicast)",
    ),
    _rule(
        Impact.ON_CHANGE,
        "spanning tree settings are not modelled",
        r"spanning-tree|stp|mstp|rstp|global-stp|protocol spanning-tree|loop-protect|loop\w*-detect(?:ion)?",
        r"protocols (?:stp|rstp|mstp|vstp|layer2-control)|\S+-options bpdu-block",
    ),
    _rule(
        Impact.ON_CHANGE,
        "link settings are not modelled",
        r"speed|duplex|speed-duplex|(?:auto-)?negotiat(?:e|ion)|mdix|mdi|mdix-mode|media-type|medium|fec|phy",
        r"flow-?control|priority-flow-control|link|link-debounce|carrier-delay|keepalive|udld|dldp|uld|eee",
        r"error-correction|dampening|green-mode|energy-efficient-ethernet|gig-default|transceiver|combo",
        r"errdisable|error-down|error-disable|auto-recovery|(?:interface )?breakout|hold-queue|delay",
        r"lacp|port-channel (?:load-\S+|min-links|lacp|linktrap|resilient-hashing|system)|hashing-mode|hash",
        r"link-aggregation (?:global )?load-sharing|load-balance|lag (?:load-balance|system|resilient\S+)",
        r"switchport (?:nonegotiate|trunk encapsulation|autostate|host)|autostate|primary-port|deploy",
        rf"{_JUNOS_PORT} (?:speed|link-mode|hold-time)|chassis",
        rf"{_JUNOS_OPTIONS} (?:(?:no-)?(?:auto-negotiation|flow-control)|minimum-links|fec|link-\S+|speed)",
    ),
    _rule(
        Impact.ON_CHANGE,
        "quality of service is not modelled",
        r"(?:mls |auto )?qos|class-of-service|classofservice|priority-queue|srr-queue|wrr-queue|trust",
        r"queue-set|tx-queue|[um]c-tx-queue|iscsi|voice|auto-voip|dcb\S*|switchport priority",
        r"\S+-options voip",
    ),
    _rule(
        Impact.ON_CHANGE,
        "this PIM or IGMP setting is not modelled",
        r"ip pim (?:rp-\S+|ssm|bsr-\S+|dr-priority|(?:join-prune|query|hello)-\S+)|protocols pim rp",
        r"ip igmp (?:last-member-\S+|startup-\S+|tcn query)",
    ),
    _rule(
        Impact.ON_CHANGE,
        "DHCP settings are not modelled",
        r"ip(?:v6)? dhcp\S*|dhcp\S*|ip arp inspection (?:trust|limit)|device-tracking|ip device tracking",
        r"ip helper-address",
    ),
    _rule(Impact.ON_CHANGE, "gateway redundancy is not modelled", r"standby|hsrp|vrrp|active-gateway"),
    _rule(
        Impact.ON_CHANGE,
        "this system setting is not modelled",
        r"boot|boot-loader|redundancy|switch (?:\d+|forwarding-mode)|stack\S*|irf|vsf|virtual-chassis|fex",
        r"module|slot|unit-type\S*|member|vdc|feature|hardware|platform|sdm|system|scheduler|service|daemon",
        r"power|poe|power-over-ethernet|inline power|fan|event manager|event-options|event-handler|license",
        r"vtp|vlan internal|max-vlans|primary-vlan|management-vlan|default-vlan-id|[gm]vrp|unknown-vlans",
        r"vrf|ip(?:v6)? (?:routing|unicast-routing|vrf|vpn-instance)|routing|memory|profile|hitless-failover",
        r"network (?:parms|protocol|mgmt_vlan|ipv6|javamode)|mac[- ]address[- ]table aging-time|arp",
        r"ip (?:tcp|icmp)|aaa|dot1x system-auth-control|autorun|protocol lldp|vsx-sync|multilink|cfs",
        r"routing-instances \S+ instance-type",
    ),
)

DEFINITION = re.compile(
    r"(?:(?:ip |ipv6 |mac )?access-list(?: (?:standard|extended|ip|ipv6|mac))?|ip(?:v6)? prefix-list"
    r"|acl(?: (?:ipv6|number|name|basic|advanced|mac))*|route-map|route-policy|ip igmp profile"
    r"|object-group \S+|time-range"
    r"|(?:class|policy)-map(?: type \S+)?(?: match-\S+)?|class (?:ip|ipv6|mac)|policy|table-map"
    r"|traffic (?:classifier|behavior|policy)|qos policy|template"
    r"|firewall(?: family \S+)? (?:filter|policer)|policy-options \S+)"
    r' "?(?P<name>[^\s"]+)"?(?: name (?P<alias>\S+))?',
    re.IGNORECASE,
)
"""Matches the definition of a named object, such as an access list.

Such an object has no effect until another statement refers to it.
"""

REFERENCE = re.compile(
    r"access|acl|filter|polic|class|match|group|profile|map|list|apply|boundary|traffic|template|permit|deny",
    re.IGNORECASE,
)
"""Matches a statement that may refer to a named object, such as an access list.

Without this check, "vlan 10" would be taken as a reference to access list 10.
"""

BUILT_IN = re.compile(r"copp|cpp|control-plane|^default", re.IGNORECASE)
"""Matches the names of built-in policies, which a switch applies even if no statement refers to them."""

"""Features that drop traffic."""

from _mcast.assumptions import AssumptionTopic
from ..line_rules import Effect, TrafficSelector
from .common import JUNOS_ANY, JUNOS_PORT, JUNOS_UNIT, VTEP, irrelevant, setting, unmodelled

_ACL_ENTRY = r"(?:access-list \S+ |(?:seq(?:uence)? |rule )?\d+ |rule )?"
_STORM_CONTROL = "storm control for broadcast and unicast is not modelled"
_CONTROL = AssumptionTopic.MULTICAST_CONTROL

SOURCE_VALIDATION = unmodelled(
    Effect.RESTRICTS,
    "source address validation",
    r"ip (?:arp inspection vlan|verify source|source check)|arp[- ](?:protect|detection|inspection)",
    rf"ip source-lockdown|{JUNOS_ANY}(?:arp-inspection|ip-source-guard)",
    selector=TrafficSelector.SENDER,
)
"""These features accept only the addresses that DHCP snooping has learned."""
ZERO_STORM_LEVEL = unmodelled(
    Effect.RESTRICTS,
    "a storm control level of 0, which can block all broadcast or unicast traffic,",
    r"(?:storm-control (?:broadcast|unicast|all)|broadcast-suppression|rate-limit (?:bcast|broadcast))"
    r" (?:\D+ )?0+(?:\.0+)?(?![.\d])",
)
"""ARP needs broadcast. A Catalyst then blocks all unicast, whereas Dell limits only unknown unicast."""
PORT_AUTHENTICATION = unmodelled(
    Effect.LIMITS,
    "port authentication",
    r"aaa (?:authentication )?port-access|dot1x (?:port-control|pae|enable|port-method)|dot1x$",
    r"authentication (?:port-control|order|host-mode)|access-session (?:port-control|closed)|mab",
    r"mac-authentication|protocols dot1x|port-access(?! port-security)|/interface dot1x",
    selector=TrafficSelector.SENDER,
)
RATE_LIMIT = unmodelled(
    Effect.RESTRICTS,
    "rate limiting",
    r"rate-limit|service-policy|qos (?:apply|lr|car)|traffic-policy",
    r"service-profile|apply policy|shape|traffic-shape|srr-queue bandwidth limit",
    r"(?:(?:mls )?qos|\S*tx-queue|class-of-service) (?:\S+ )*(?:\S*policer?|shap\S+|rate-limit)",
    r"/queue \S+ (?:max-limit|\S+-rate)",
)
ACCESS_MAP = unmodelled(Effect.INTERRUPTS, "traffic filtering", r"vlan access-map", topic=_CONTROL)
"""The definition of a map, which has no effect until ``vlan filter`` applies it."""
MLAG = unmodelled(
    Effect.INTERRUPTS,
    "the protocol between MLAG peers",
    r"vpc|mlag|vsx|vlt|vlt-domain|m-lag|dfs-group|multi-chassis",
)
SINGLE_MIRROR_PORT = unmodelled(
    Effect.RESTRICTS,
    "port mirroring",
    r"(?:monitor|mirror) session (?:\S+ )*destination (?:interface )?[^\s,]+$",
    selector=TrafficSelector.SENDER,
)

FILTERS = (
    PORT_AUTHENTICATION,
    unmodelled(
        Effect.LIMITS,
        "port security",
        r"(?:switchport |port-access )?port[- ]security|mac-limit|mac-address max-mac-count|mac-learning",
        rf"{JUNOS_ANY}(?:secure-access-port|interface-mac-limit|mac-limit|no-mac-learning)",
        selector=TrafficSelector.SENDER,
    ),
    unmodelled(
        Effect.INTERRUPTS,
        "port isolation",
        r"switchport (?:protected(?:-port)?|isolated?|private-vlan|block multicast)|private-vlan|pvlan",
        r"port-isolate|protected-port|filter source-port|portfilter|isolate-list",
    ),
    unmodelled(Effect.INTERRUPTS, "Auto Smartport", r"macro auto", selector=TrafficSelector.SENDER),
    unmodelled(
        Effect.INTERRUPTS, "a stack port", r"irf-port \S+ port group", selector=TrafficSelector.SENDER
    ),
    unmodelled(Effect.INTERRUPTS, "a port of a virtual network", r"virtual-network \S+ member-interface"),
    unmodelled(Effect.RESTRICTS, "disabling layer 2 switching", r"route-only"),
    setting(
        Effect.RESTRICTS,
        "port mirroring is not modelled",
        # An ERSPAN source sends its copies through a tunnel, so it takes no port out of service.
        r"monitor session \d+ type erspan-source(?! destination interface)|monitor erspan origin",
    ),
    SINGLE_MIRROR_PORT,
    unmodelled(
        Effect.RESTRICTS,
        "port mirroring",
        r"monitor session|switchport monitor|port monitor|mirror(?:-port|ing-group)?|observe-port",
        r"remote-span|\S+-options analyzer",
        selector=TrafficSelector.SENDER,
    ),
    irrelevant("filters only the management port", r"apply access-list \S+ \S+ control-plane vrf mgmt"),
    setting(
        Effect.INTERRUPTS,
        "control plane protection is not modelled",
        r"control-plane|system control-plane|copp|cpu-defend|system qos|interfaces lo0 (?:\S+ )*filter",
        r"apply access-list \S+ \S+ control-plane",
    ),
    unmodelled(
        Effect.RESTRICTS,
        "traffic filtering",
        r"ipv6 (?:port )?(?:access-group|traffic-filter)|(?:packet-filter|apply access-list) ipv6",
        rf"{JUNOS_UNIT} family inet6 filter",
        topic=_CONTROL,
        selector=TrafficSelector.IPV6,
    ),
    unmodelled(
        Effect.RESTRICTS,
        "traffic filtering",
        r"(?:ip |mac )?(?:port )?(?:access-group|traffic-filter)|packet-filter|apply access-list",
        r"vlan filter|service-acl|filter multicast|ip multicast boundary",
        r"mac[- ]address[- ]table static .* drop|mac-address blackhole|lockout-mac",
        rf"(?:{JUNOS_UNIT} family \S+|vlans \S+(?: forwarding-options)?) filter|{_ACL_ENTRY}deny",
        topic=_CONTROL,
    ),
    unmodelled(Effect.ENABLES, "traffic filtering", rf"{_ACL_ENTRY}permit", topic=_CONTROL),
    ACCESS_MAP,
    unmodelled(
        Effect.INTERRUPTS,
        "this multicast routing setting",
        r"router pim(?! sparse-mode)|mls ip multicast",
        selector=TrafficSelector.MULTICAST,
    ),
    unmodelled(
        Effect.RESTRICTS,
        "IGMP filtering",
        r"ip igmp (?:snooping )?(?:filter|access-group|max-groups?|limit|report-policy)",
        r"igmp-snooping (?:group-policy|group-limit|source-deny|router-port-deny)",
        r"protocols (?:igmp|mld) interface \S+ group-(?:policy|limit)",
        topic=_CONTROL,
        selector=TrafficSelector.MULTICAST,
    ),
    ZERO_STORM_LEVEL,
    setting(
        Effect.RESTRICTS,
        _STORM_CONTROL,
        r"storm-control action (?:shut|err|block)\S*|switchport block unicast",
        r"storm-control unicast level",  # IOS also counts the unicast to known addresses
        r"(?:storm-control |rate-limit )?(?:broadcast|bcast|(?:unknown-)?unicast)\S* (?:\D+ )?0+(?:\.0+)?$",
    ),
    setting(
        Effect.TUNES,
        _STORM_CONTROL,
        r"storm-control (?:broadcast|unicast|unknown-unicast|action)(?!.*multicast)",
        r"(?:broadcast|unicast)-suppression|(?:broadcast|unknown-unicast) limit",
        r"rate-limit (?:bcast|broadcast|unknown-unicast|icmp)",
    ),
    unmodelled(
        Effect.RESTRICTS,
        "rate limiting",
        r"storm-control|storm-constrain|\S+-options storm-control\S*",
        r"broadcast-limit",  # Some ProCurve models also count multicast.
        rf"{JUNOS_UNIT} family \S+ storm-control",
        selector=TrafficSelector.MULTICAST,
    ),
    setting(
        Effect.RESTRICTS,
        "the shaping of a single queue is not modelled",
        r"srr-queue bandwidth shape",
    ),
    RATE_LIMIT,
    SOURCE_VALIDATION,
    unmodelled(
        Effect.INTERRUPTS,
        "VLAN tagging on a port with several units",
        rf"{JUNOS_PORT} (?:encapsulation flexible-ethernet-services|(?:flexible-)?vlan-tagging)",
        selector=TrafficSelector.UNTAGGED,
    ),
    unmodelled(
        Effect.INTERRUPTS,
        "VLAN translation",
        r"switchport (?:vlan (?:mapping|translation)|dot1q)|qinq|vlan (?:mapping|translate)",
        r"port vlan-mapping|switchport trunk native vlan tag|vlan dot1q tag native",
        rf"encapsulation|{JUNOS_PORT} encapsulation",
        selector=TrafficSelector.FRAME,
    ),
    unmodelled(
        Effect.ENABLES,
        "VXLAN",
        r"interface vxlan ?\d+ vxlan (?:(?:vlan|vrf) \S+ vni|(?:vlan \S+ )?flood|virtual-router)",
        r"evpn$|nv overlay evpn",
        r"interface nve ?\d+ member vni",
        r"vn-segment|evpn vni|vlans \S+ vxlan|protocols evpn (?:extended-vni-list|vni-options)",
        topic=AssumptionTopic.VXLAN,
        selector=TrafficSelector.MULTICAST,
    ),
    unmodelled(
        Effect.INTERRUPTS,
        "VXLAN",
        rf"{VTEP}|vxlan|evpn|overlay-gateway|{JUNOS_ANY}(?:vxlan|evpn)",
        r"switch-options (?:vtep-source-interface|route-distinguisher|vrf-\S+)",
        r"nve|virtual-network \d+|\S+-options vxlan-(?:port|routing)",
        topic=AssumptionTopic.VXLAN,
        selector=TrafficSelector.MULTICAST,
    ),
    MLAG,
)

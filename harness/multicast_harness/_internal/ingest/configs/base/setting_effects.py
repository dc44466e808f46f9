"""The table of switch statements that the device model does not store, each with its possible effect.

A statement is considered harmless only if a rule in this table says so. The first matching rule applies.
Patterns match at the start of a statement, without its ``no``, ``undo`` or ``default`` prefix, and must end
at a word boundary. A statement inside a block is matched together with the lines that open the block, so it
inherits the rule of the block unless an earlier rule is more specific. Junos statements are matched as
complete ``set`` paths, and RouterOS properties as ``/menu property=value``, followed by the
identity of their item.
"""

from __future__ import annotations

from multicast_harness._internal.assumptions import AssumptionTopic
from multicast_harness._internal.ingest.configs.base.line_rules import Effect, Impact, Rule


def _irrelevant(reason: str, *patterns: str) -> Rule:
    return Rule(Impact.NONE, Effect.NONE, reason, patterns)


def _routing(effect: Effect, *patterns: str) -> Rule:
    return Rule(Impact.ROUTING, effect, "routing between subnets is not modelled", patterns)


def _setting(effect: Effect, reason: str, *patterns: str) -> Rule:
    """Return a rule for statements that drop no traffic on a working network."""
    return Rule(Impact.ON_CHANGE, effect, reason, patterns)


def _unmodelled(effect: Effect, feature: str, *patterns: str, topic: AssumptionTopic | None = None) -> Rule:
    """Return a rule for statements that may drop traffic on a working network."""
    return Rule(Impact.UNMODELLED, effect, f"{feature} is not modelled", patterns, topic)


_JUNOS_PORT = r"interfaces (?:interface-range )?\S+"
_JUNOS_UNIT = rf"{_JUNOS_PORT} unit \S+"
_JUNOS_OPTIONS = rf"{_JUNOS_PORT} (?:gig|fast|aggregated-)?ether-options"
_JUNOS_ANY = r"(?:interfaces|vlans|protocols|\S+-options) (?:\S+ )*"
_JUNOS_STP = r"protocols (?:stp|rstp|mstp|vstp(?: vlan \S+)?)"
_JUNOS_VRF = r"(?:routing-instances \S+ )?"
_ROUTEROS_BRIDGE = r"/interface bridge(?: port)?"
_ROUTEROS_PORT = r"/interface (?:ethernet|bonding|vlan)"
_PROTOCOL = rf"(?:router (?:bgp|ospf\S*|isis)|{_JUNOS_VRF}protocols (?:bgp|ospf3?|isis))"
_ACL_ENTRY = r"(?:access-list \S+ |(?:seq(?:uence)? |rule )?\d+ |rule )?"
_IN_PROTOCOL = rf"{_PROTOCOL} (?:\S+ )*"
_VTEP = r"interface (?:nve|vxlan) ?\d+"
_MLAG_DOMAIN = r"(?:mlag configuration|vpc domain \d+|vsx|vlt[- ]domain \d+)"
_GATEWAY_GROUP = rf"(?:standby|hsrp|vrrp|vrrp-group|{_JUNOS_UNIT} family \S+ address \S+ vrrp\S*)(?: \d+)?"
_ROUTEROS_FILTER = r"/ip(?:v6)? firewall (?:filter|raw)"
_ROUTEROS_LOGIN = r"(?:2[123]|80|161|443|8291|872[89])\b"
"""Matches the ports of FTP, SSH, Telnet, WebFig, SNMP, WinBox and the API."""
_WIRELESS = r"/(?:caps-man|interface (?:wireless|wifi|wifiwave2))"
_STP = r"(?:spanning-tree|stp)"
_STP_SCOPE = rf"{_STP}(?: (?:vlan(?:-id)?|mst|instance|ethernet))?(?: [\w/,-]*\d[\w/,-]*)?"
"""Matches the start of a spanning tree statement, with its optional list of VLANs, instances or ports."""

_SPANNING_TREE = "spanning tree settings are not modelled"
_LINK = "link settings are not modelled"
_DHCP = "DHCP settings are not modelled"
_SYSTEM = "this system setting is not modelled"
_GATEWAY = "gateway redundancy is not modelled"
_FIREWALL = "the rules of the router's firewall are not modelled"
_RADIO = "wireless settings are not modelled"
_STORM_CONTROL = "storm control for broadcast and unicast is not modelled"
_CONTROL = AssumptionTopic.MULTICAST_CONTROL

PORT_AUTHENTICATION = _unmodelled(
    Effect.LIMITS,
    "port authentication",
    r"aaa (?:authentication )?port-access|dot1x (?:port-control|pae|enable|port-method)|dot1x$",
    r"authentication (?:port-control|order|host-mode)|access-session (?:port-control|closed)|mab",
    r"mac-authentication|protocols dot1x|port-access(?! port-security)|/interface dot1x",
)

DESCRIPTIONS = _irrelevant(
    "description",
    r"description|remark|comment|/\S+(?: [^\s=]+)* comment",
    rf"(?:{_JUNOS_PORT}|{_JUNOS_UNIT}|(?:vlans|routing-instances) \S+) description",
)

_EXCEPTIONS = (
    _setting(
        Effect.RESTRICTS,
        "this statement turns a function off",
        rf"(?:{_PROTOCOL}|{_VTEP}|{_MLAG_DOMAIN}|{_GATEWAY_GROUP}|vrf|evpn) (?:\S+ )*shutdown",
        rf"{_PROTOCOL}(?: (?:group|neighbor|area|interface) \S+)* disable|{_GATEWAY_GROUP} disabled?",
        r"/ip settings ip-forward=no|/ipv6 settings (?:disable-ipv6=yes|forward=no)",
        r"/ip dhcp-server lease block-access=yes|/ip settings rp-filter=(?:strict|loose)",
        r"system processes \S+ disable|/system package disabled=yes",
    ),
    _setting(Effect.ENABLES, "hosts may use this name server", r"/ip dns allow-remote-requests=yes"),
    _setting(
        Effect.TUNES,  # rules for management access, and the default rules for invalid or unsolicited packets
        _FIREWALL,
        r"/ip(?:v6)? firewall filter(?= .*(?:connection-state=invalid |=!dstnat))",
        rf"/ip(?:v6)? firewall filter(?= .*chain=input)(?=.* dst-port=(?:{_ROUTEROS_LOGIN},?)+(?!\S))",
        r"/ip firewall filter(?= .*chain=input)(?=.* protocol=icmp(?!\S))",
        r"/ip(?:v6)? firewall \S+(?= .*action=(?:log|passthrough|fasttrack-connection|change-mss))",
    ),
    _setting(Effect.RESTRICTS, _FIREWALL, rf"{_ROUTEROS_FILTER}(?= .*action=(?:drop|reject|tarpit))"),
    _setting(
        Effect.INTERRUPTS,  # a port forwarding names its public address, or its port and its uplink
        "this NAT rule also diverts traffic that is addressed to other hosts",
        r"/ip(?:v6)? firewall nat(?= .*chain=dstnat)(?=.*action=(?:dst-nat|redirect|netmap))"
        r"(?!.* dst-address(?:-list|-type)?=(?!!|0\.0\.0\.0/0))"
        r"(?!(?=.* dst-port=).* in-interface(?:-list)?=(?!!))",
    ),
    _setting(
        Effect.INTERRUPTS,
        "this rule exempts traffic from the NAT rules after it",
        r"/ip(?:v6)? firewall nat(?= .*action=(?:accept|return|jump))",
    ),
    _setting(Effect.ENABLES, _FIREWALL, rf"{_ROUTEROS_FILTER}(?= .*action=accept)"),
    _setting(
        Effect.INTERRUPTS,
        "scripts can change any setting",
        r"event manager|event-options|event-handler|kron|schedule|scheduler (?:job|schedule)|system scripts",
        r"/system (?:script|scheduler)|/tool traffic-monitor|/\S+(?: [^\s=]+)* (?:[\w-]*script|on-[\w-]+)=.*",
    ),
    _unmodelled(Effect.INTERRUPTS, "a default for all ports", r"switchport default|interface defaults"),
    _setting(
        Effect.TUNES,
        "the source of a mirror session keeps forwarding",
        r"monitor session \d+$|monitor session \S+ (?:source|filter)|\S+-options analyzer \S+ input",
        r"mirroring-group \d+ (?:local|mirroring-port)",
    ),
    _setting(
        Effect.TUNES,
        "this setting matters only during a failure or a restart",
        rf"{_MLAG_DOMAIN} (?:reload-delay|dual-primary|heartbeat-interval|peer-address heartbeat)",
        rf"{_MLAG_DOMAIN} (?:delay[ -]restore|auto-recovery|linkup-delay-timer|ip(?:v6)? \S+ synchronize)",
        rf"{_MLAG_DOMAIN} (?:role |primary-)priority|link tracking group \S+(?: recovery delay \d+)?$",
        rf"{_GATEWAY_GROUP} (?:priority(?:-level)?|preempt|track(?:ed-object)?)",
        r"redundancy(?: mode sso| protocol sso)?$|chassis redundancy|protocols \S+ nonstop-bridging",
        r"(?:switch|stack member) \d+ priority|virtual-chassis member \d+ (?:location|mastership-priority)",
        # In aggressive mode, some switches disable a port whose neighbour does not run UDLD.
        r"udld (?:enable|port$|message)|errdisable (?:detect|flap-setting)",
    ),
    _setting(
        Effect.TUNES,
        "this statement restates a default or opens a block",
        rf"{_VTEP} vxlan udp-port 4789|control-plane$|copp profile strict|vdc \S+ id 1(?:$| limit-resource)",
        rf"(?:lacp|port-channel) min-links 1$|{_JUNOS_OPTIONS} minimum-links 1$",
    ),
)
"""Statements whose effect differs from the effect of the feature that they belong to."""

_FILTERS = (
    PORT_AUTHENTICATION,
    _unmodelled(
        Effect.LIMITS,
        "port security",
        r"(?:switchport |port-access )?port[- ]security|mac-limit|mac-address max-mac-count|mac-learning",
        rf"{_JUNOS_ANY}(?:secure-access-port|interface-mac-limit|mac-limit|no-mac-learning)",
    ),
    _unmodelled(
        Effect.INTERRUPTS,
        "port isolation",
        r"switchport (?:protected(?:-port)?|isolated?|private-vlan|block multicast)|private-vlan|pvlan",
        r"port-isolate|protected-port|filter source-port|portfilter|isolate-list",
    ),
    _unmodelled(Effect.RESTRICTS, "disabling layer 2 switching", r"route-only"),
    _unmodelled(
        Effect.RESTRICTS,
        "port mirroring",
        r"monitor session|switchport monitor|port monitor|mirror(?:-port|ing-group)?|observe-port",
        r"remote-span|\S+-options analyzer",
    ),
    _irrelevant("filters only the management port", r"apply access-list \S+ \S+ control-plane vrf mgmt"),
    _setting(
        Effect.INTERRUPTS,
        "control plane protection is not modelled",
        r"control-plane|system control-plane|copp|cpu-defend|system qos|interfaces lo0 (?:\S+ )*filter",
        r"apply access-list \S+ \S+ control-plane",
    ),
    _unmodelled(
        Effect.RESTRICTS,
        "traffic filtering",
        r"(?:ip |ipv6 |mac )?(?:port )?(?:access-group|traffic-filter)|packet-filter|apply access-list",
        r"vlan filter|service-acl|filter multicast|ip multicast boundary",
        r"mac[- ]address[- ]table static .* drop|mac-address blackhole|lockout-mac",
        rf"(?:{_JUNOS_UNIT} family \S+|vlans \S+(?: forwarding-options)?) filter|{_ACL_ENTRY}deny",
        topic=_CONTROL,
    ),
    _unmodelled(Effect.ENABLES, "traffic filtering", rf"{_ACL_ENTRY}permit", topic=_CONTROL),
    _unmodelled(Effect.INTERRUPTS, "traffic filtering", r"vlan access-map", topic=_CONTROL),
    _unmodelled(
        Effect.RESTRICTS,
        "IGMP filtering",
        r"ip igmp (?:snooping )?(?:filter|access-group|max-groups?|limit|report-policy)",
        r"igmp-snooping (?:group-policy|group-limit|source-deny|router-port-deny)",
        topic=_CONTROL,
    ),
    _setting(
        Effect.RESTRICTS,
        _STORM_CONTROL,
        r"storm-control action (?:shut|err|block)\S*|switchport block unicast",
        r"(?:storm-control |rate-limit )?(?:broadcast|bcast|(?:unknown-)?unicast)\S* (?:\D+ )?0+(?:\.0+)?$",
    ),
    _setting(
        Effect.TUNES,
        _STORM_CONTROL,
        r"storm-control (?:broadcast|unicast|unknown-unicast|action)(?!.*multicast)",
        r"(?:broadcast|unicast)-suppression|(?:broadcast|unknown-unicast) limit",
        r"rate-limit (?:bcast|broadcast|unknown-unicast|icmp)",
    ),
    _unmodelled(
        Effect.RESTRICTS,
        "rate limiting",
        r"storm-control|storm-constrain|rate-limit|service-policy|qos (?:apply|lr|car)|traffic-policy",
        r"service-profile|apply policy|shape|traffic-shape|srr-queue bandwidth (?:limit|shape)",
        r"\S+-options storm-control\S*",
        r"(?:(?:mls )?qos|\S*tx-queue|class-of-service) (?:\S+ )*(?:\S*policer?|shap\S+|rate-limit)",
        r"/queue \S+ (?:max-limit|\S+-rate)",
    ),
    _unmodelled(
        Effect.RESTRICTS,
        "source address validation",
        r"ip (?:arp inspection vlan|verify source|source check)|arp[- ](?:protect|detection|inspection)",
        rf"ip source-lockdown|{_JUNOS_ANY}(?:arp-inspection|ip-source-guard)",
    ),
    _unmodelled(
        Effect.INTERRUPTS,
        "VLAN translation",
        r"switchport (?:vlan (?:mapping|translation)|dot1q)|qinq|vlan (?:mapping|translate)",
        r"port vlan-mapping|switchport trunk native vlan tag|vlan dot1q tag native",
        rf"encapsulation|{_JUNOS_PORT} (?:encapsulation|(?:flexible-)?vlan-tagging)",
    ),
    _unmodelled(
        Effect.ENABLES,
        "VXLAN",
        r"interface vxlan ?\d+ vxlan (?:(?:vlan|vrf) \S+ vni|(?:vlan \S+ )?flood|virtual-router)",
        r"evpn$|nv overlay evpn",
        r"interface nve ?\d+ member vni",
        r"vn-segment|evpn vni|vlans \S+ vxlan|protocols evpn (?:extended-vni-list|vni-options)",
        topic=AssumptionTopic.VXLAN,
    ),
    _unmodelled(
        Effect.INTERRUPTS,
        "VXLAN",
        rf"{_VTEP}|vxlan|evpn|overlay-gateway|{_JUNOS_ANY}(?:vxlan|evpn)",
        r"switch-options (?:vtep-source-interface|route-distinguisher|vrf-\S+)",
        topic=AssumptionTopic.VXLAN,
    ),
    _unmodelled(
        Effect.INTERRUPTS,
        "multi-chassis link aggregation",
        r"vpc|mlag|vsx|vlt|vlt-domain|m-lag|dfs-group|multi-chassis",
    ),
)
"""Features that drop traffic. They precede the other rules, because some of them start with the same word as
a management command.
"""

_MANAGEMENT = (
    _setting(Effect.ENABLES, "phones learn their VLAN here", r"(?:lldp (?:med )?)?network-policy"),
    _irrelevant(
        "monitoring",
        r"snmp\S*|rmon|logging|log|info-center|syslog|sflow|flow|ip flow|netflow|event-history|telemetry",
        r"archive|hidekeys|notify syslog|call-home|lldp|cdp|isdp|fdp|(?:load|flow)-interval",
        r"bandwidth|beacon|location|diagnostic|exception",
        r"service (?:timestamps|call-home|sequence-numbers|compress-config)|feature (?:lldp|sflow)",
        r"system (?:syslog|location|archival|commit|max-configuration\S+|auto-snapshot|phone-home)",
        r"protocols (?:lldp|lldp-med|sflow)|protocol lldp|accounting-options|enable (?:snmp|log)",
        r"services (?:analytics|rpm|flow-monitoring)|forwarding-options sampling|daemon TerminAttr",
        r"queue-monitor|event-monitor|fault-finder(?!.*disable)|ip accounting|chassis alarm|callhome",
        rf"{_JUNOS_ANY}(?:traceoptions|(?:no-)?traps)|{_JUNOS_UNIT} family \S+ sampling",
        r"/(?:snmp|system (?:logging|note|leds|health|resource)|ip (?:neighbor|traffic-flow|accounting))",
        r"/tool (?:e-mail|graphing|bandwidth-server|sms|sniffer)",
        r"/(?:lcd|dude|system (?:ups|gps))|monitor (?:connectivity|layer1|telemetry)|icam|hardware counter",
        r"(?:counters|statistics) per-entry|platform qfp utilization|ip sla (?:responder|enable)",
    ),
    _irrelevant(
        "time and name services",
        r"s?ntp|ntp-service|timesync|time|clock|timezone|ip timep|feature ntp|system (?:ntp|time-zone)",
        r"ip (?:domain\S*|name[- ]server|host|dns)|dns",
        r"system (?:host-name|domain-\S+|name-server|static-host\S+)|/system (?:clock|ntp)|/ip (?:dns|cloud)",
    ),
    _irrelevant(
        "administrative access",
        r"aaa(?! \S+ (?:dot1x|network))|radius\S*|tacacs\S*|hwtacacs\S*|ldap\S*|ip (?:radius|tacacs)|role",
        r"user(?:name|s|-group|-interface)?|local-user|system-user|passwords?|password-\S+|super|domain",
        r"enable (?:secret|password|algorithm-type|aaa|authentication|\S+-password|telnet|user|strict\S+)",
        r"privilege|login|line|(?:exec|session|idle)-timeout|transport (?:input|output|preferred)|alias",
        r"console|serial|terminal|cli|cli-session|prompt|set prompt|banner|header|set clibanner",
        r"ssh|sshcon|stelnet|sftp|scp|telnet|telnetcon|telnet-server|t?ftp|https?|https-server",
        r"ip (?:ssh|scp|telnet|https?|t?ftp|finger|bootp|rcmd|authorized-managers)|web-management",
        r"rest|restconf|netconf\S*|nxapi|aruba-central|activate|manager|oobm|serviceport",
        r"crypto (?:pki|key|certificate|ca)|pki|public-key|rsa|ssl|key(?! chain)",
        r"(?:include|encrypt)-credentials",
        r"management (?:api|ssh|console|telnet|security|access-list|access-class|route|cvx|defaults)",
        r"service (?:password-\S+|pad|tcp-\S+|udp-\S+)|key-string|server-private|vstack",
        r"encrypted (?:radius|tacacs|snmp|sntp|ip ssh)\S*",
        r"feature (?:ssh|telnet|nxapi|tacacs\+?|scp-server|sftp-server|bash-shell)",
        r"system (?:login|services(?! dhcp)|root-authentication|(?:radius|tacplus)-\S+|authentication-order)",
        r"system (?:accounting|ports)|security (?:ssh-known-hosts|certificates|pki)",
        r"/(?:user|radius|certificate|console|port|ip (?:service|ssh|smb|upnp)|tool (?:mac-server|romon))",
        r"/(?:file|special-login|system console|ip (?:tftp|media|socks))|platform console|mop|mmi",
        r"management (?:accounts|tech-support|ldap)|file (?:prompt|verify)|vrf context management",
        r"feature (?:netconf|restconf|grpc|openconfig|telemetry|netflow|privilege)",
        r"system (?:management-instance|(?:inet6-)?backup-router|extensions|schema|name-resolution)",
    ),
    _irrelevant(
        "not a setting",
        r"boot-(?:start|end)-marker|(?:Building|Current|Running|Startup) configuration|ssd\S*|file ssd",
        r"(?:conf(?:ig(?:ure)?)?(?: t\w*)?|wr(?:ite)?(?: mem\w*)?|\^C)$|copy run\S* start\S*",
        r"Enter(?:ing)? (?:system view|configuration)",
    ),
)

_ROUTING = (
    _routing(
        Effect.RESTRICTS,  # a distance of 255 keeps a route out of the routing table
        rf"{_IN_PROTOCOL}(?:passive\S*|distance (?:\S+ )*255)",
        rf"{_JUNOS_VRF}routing-options (?:\S+ )*no-install",
    ),
    _routing(
        Effect.INTERRUPTS,  # authentication must match at both ends, and a policy overrides the routes
        rf"{_IN_PROTOCOL}(?:password|authentication\S*)",
        r"ip ospf (?:authentication\S*|message-digest-key)|ip(?:v6)? policy route-map",
    ),
    _routing(
        Effect.ROUTES,  # a filter drops routes, and a session parameter must match at both ends
        rf"{_IN_PROTOCOL}(?:(?:route-map|\w+-list) \S+ (?:in|out)|peer[ -]group \S+)",
        rf"{_IN_PROTOCOL}(?:update-source|ttl\S*|inherit|summary-only|neighbor \S+ local-as)",
        rf"{_IN_PROTOCOL}(?:maximum-(?:prefix|routes [1-9]\d?\d?)|(?:neighbor|group) \S+ (?:import|export))",
        r"ip(?:v6)? route (?:\S+ )*track",
    ),
    _routing(
        Effect.TUNES,
        rf"{_IN_PROTOCOL}(?:description|timers|hold-time|graceful-restart\S*|log-\S+|distance|bfd\S*|metric)",
        rf"{_IN_PROTOCOL}(?:maximum-(?:paths|routes)|max-lsa|multipath|bestpath|update wait-\S+)",
        rf"{_IN_PROTOCOL}(?:exit-address-family|(?:auto-cost )?reference-bandwidth|mtu-discovery)",
        r"ipv6 nd (?:raguard|ra)|/ipv6 nd (?:ra-\S+|advertise-dns)|/routing \S+ \S+ (?:keepalive|hold)-time",
        r"router bfd|bfd|ip(?:v6)? ospf cost|isis metric|ip address virtual source-nat",
        r"ip(?:v6)? (?:cef|classless|redirects|unreachables|source-route|subnet-zero|m?route-cache)",
        r"ip (?:load-sharing|forward-protocol nd)|ip(?:v6)? route vrf (?:mgmt|management)(?:-vrf|-intf)?",
    ),
    _routing(
        Effect.ENABLES,
        rf"{_IN_PROTOCOL}(?:neighbor|network|redistribute|address-family|vlan(?:-aware-bundle)?|vrf)",
        rf"{_IN_PROTOCOL}(?:default-information|listen range|area \S+ interface \S+$)",
        rf"{_IN_PROTOCOL}(?:peer|local)-as|routing-options autonomous-system",
        r"router (?:bgp|ospf) \S+$|ip(?:v6)? (?:ospf (?:\d+ )?area|router ospf)|isis enable",
        r"ip(?:v6)? prefix-list \S+ (?:seq \d+ )?permit|ip attached-host|/routing bgp \S+ output.network",
        r"routing-instances \S+ (?:route-distinguisher|vrf-target|vrf-table-label)",
    ),
    _routing(
        Effect.SERVES,
        rf"ip(?:v6)? (?:route|route-static|default-gateway)|{_JUNOS_VRF}routing-options (?:rib \S+ )?static",
        r"vrf context \S+ ip(?:v6)? route|/ip(?:v6)? route",
    ),
    _routing(Effect.SERVES, r"ip nat (?:inside|outside)|security nat|/ip(?:v6)? firewall nat"),
    _routing(Effect.SERVES, r"/interface wireguard peers|/ip ipsec peer"),
    _routing(
        Effect.ROUTES,
        r"ip(?:v6)? (?:ospf\S*|rip|router|sla|eigrp|summary-address|policy|mtu|netflow)",
        r"ip(?:v6)? (?:nd|forward-protocol|nat)",
        r"ip (?:(?:local-)?proxy-arp|split-horizon|directed-broadcast|as-path|security|nhrp)",
        rf"key chain|tunnel|crypto (?:isakmp|ikev2|ipsec|map|keyring)|{_JUNOS_UNIT} tunnel",
        r"router (?:traffic-engineering|path-selection|adaptive-virtual-topology)",
        r"routing-instances \S+ (?:vrf-(?:im|ex)port|protocols evpn ip-prefix-routes)",
        r"router (?:ospf\S*|bgp|rip|eigrp|isis|general)|ospf\S*|bgp|isis|rip|mpls|track|peer-filter",
        r"ip(?:v6)? (?:mfib|(?:prefix|(?:ext|large-)?community)-list|verify unicast|bgp-community)",
        r"(?:ip(?:v6)? )?router-id",
        rf"{_JUNOS_VRF}routing-options(?! multicast)|{_JUNOS_UNIT} family (?:iso|mpls|\S+ rpf-check)",
        rf"{_JUNOS_VRF}protocols (?:ospf3?|bgp|isis|rip\S*|ldp|mpls|rsvp|bfd|router-advertisement)",
        r"security (?:policies|address-book|ike|ipsec|screen|alg|flow|log)|applications",
        r"/ip(?:v6)? (?:firewall|nd|ipsec)|/routing (?:ospf\S*|bgp|rip\S*|isis|bfd|rpki|filter)|/mpls",
        r"/routing (?:table|rule|route|id|settings)|/interface list|/ip (?:nat-pmp|proxy)",
    ),
)

_SPANNING_TREE_SETTINGS = (
    _setting(
        Effect.TUNES,
        _SPANNING_TREE,
        rf"{_STP} (?:\S+ ){{0,3}}(?:(?:bpdu-?(?:guard|filter)|portfast) disable|guard none)",
        rf"{_STP_SCOPE} (?:(?:port-)?priority|(?:path-?)?cost|root (?:primary|secondary))",
        rf"{_STP_SCOPE} (?:link-type|point-to\S+)|/interface bridge port (?:point-to-point|edge=(?:no|auto))",
        rf"{_STP_SCOPE} (?:hello-time|forward-(?:time|delay)|max-(?:age|hops)|timer|transmit|auto-edge\S*)",
        rf"{_STP} (?:extend|logging|log|trap|(?:uplink|backbone)fast|etherchannel guard|pathcost\S*)",
        rf"{_STP} (?:loopguard|guard loop|loop-guard|tcn-guard|optimize|root super|port type normal)",
        # These modes interoperate. Cisco's "mst" blocks a boundary port if a PVST neighbour is the root.
        rf"{_STP} mode (?:(?:rapid-)?pvst|rstp|mstp)",
        rf"{_JUNOS_STP}(?: msti \S+)? (?:bridge-priority|hello-time|forward-delay|max-age)",
        rf"{_JUNOS_STP} interface \S+ (?:cost|priority|mode)",
        rf"{_ROUTEROS_BRIDGE} (?:priority|(?:internal-)?path-cost|port-cost-mode)",
        r"/interface bridge (?:forward-delay|max-message-age|transmit-hold-count|protocol-mode=r?stp)",
        r"loop-protect|loop\w*-detect(?:ion)?|/interface \S+ loop-protect\S*",
    ),
    _setting(
        Effect.FILTERS_BPDUS,
        _SPANNING_TREE,
        rf"{_STP} (?:\S+ )*bpdu-?filter|{_STP} (?:mode none|disable)|{_JUNOS_STP}(?: interface \S+)? disable",
        r"/interface bridge protocol-mode=none",
    ),
    _setting(
        Effect.BLOCKS_BPDUS,
        _SPANNING_TREE,
        rf"{_STP} (?:\S+ )*(?:bpdu-?(?:guard|protection)|guard root|root-?(?:guard|protect\S*))",
        r"stp-bpdu-guard",
        r"(?:\S+-options|protocols layer2-control) bpdu-block",
        rf"{_JUNOS_STP} (?:\S+ )*(?:bpdu-block\S*|no-root-port)",
        r"/interface bridge port (?:bpdu-guard|restricted-role)=yes",
    ),
    _setting(
        Effect.MARKS_EDGE,
        _SPANNING_TREE,
        rf"{_STP} (?:\S+ )*(?:portfast(?! network)|edged?-port|admin-edge\S*|type edge)",
        rf"{_JUNOS_STP} interface \S+ edge|switchport host|/interface bridge port edge",
    ),
    _setting(
        Effect.RUNS_SPANNING_TREE,
        _SPANNING_TREE,
        rf"{_STP}(?: vlan(?:-id)? [\d,-]+| (?:global )?enable| 802-1w)?$|{_JUNOS_STP}(?: interface \S+)?$",
    ),
    _setting(
        Effect.INTERRUPTS,
        _SPANNING_TREE,
        r"spanning-tree|stp|mstp|rstp|global-stp|protocol spanning-tree|/interface bridge msti",
        r"protocols (?:stp|rstp|mstp|vstp|layer2-control)|/interface bridge (?:protocol-mode|region-\S+)",
    ),
)

_LINK_SETTINGS = (
    _setting(
        Effect.TUNES,
        _LINK,
        r"flow-?control|priority-flow-control|link-debounce|link debounce|carrier-delay|keepalive|eee|delay",
        r"dampening|green-mode|energy-efficient-ethernet|hold-queue|mdix auto|speed auto$|duplex auto$",
        r"errdisable recovery|error-down auto-recovery|error-disable recovery|auto-recovery",
        r"transceiver (?:qsfp default-mode 4x10G|type all|monitor\S*)|switchport trunk encapsulation dot1q",
        r"lacp (?:rate|timer|timeout|period|(?:port|system)-priority)|hashing-mode|hash|load-balance",
        r"port-channel (?:load-\S+|linktrap|resilient-hashing|hash\S*)|lag (?:load-balance|resilient\S+)",
        r"link-aggregation (?:global )?load-sharing|forwarding-options (?:enhanced-)?hash-key",
        rf"{_JUNOS_PORT} hold-time|{_JUNOS_OPTIONS} (?:(?:no-)?flow-control|lacp periodic)",
        r"/interface ethernet (?:[rt]x-flow-control|disable-running-check|(?:orig-)?mac-address)",
        r"/interface bridge (?:port hw|fast-forward)",
        r"/interface bonding (?:transmit-hash-policy|lacp-rate|mii-interval|primary|(?:up|down)-delay)",
    ),
    _setting(
        Effect.ENABLES,
        _LINK,
        r"(?:allow|service)[ -]unsupported-transceiver|lacp fallback|port-channel lacp fallback",
        r"chassis aggregated-devices|voice vlan|switchport voice|\S+-options voip|switchport phone",
    ),
    _setting(
        Effect.RESTRICTS,
        _LINK,
        r"udld|dldp|uld|errdisable|error-down|error-disable|(?:lacp|port-channel) (?:min-links|max-bundle)",
        rf"{_JUNOS_OPTIONS} minimum-links|/interface bonding min-links",
        r"/interface bridge(?: port)? ingress-filtering=yes|autostate",
    ),
    _setting(Effect.STOPS_NEGOTIATION, _LINK, r"switchport nonegotiate"),
    _setting(Effect.ENABLES, _LINK, r"/interface bridge(?: port)? ingress-filtering=no"),
    _setting(
        Effect.INTERRUPTS,
        _LINK,
        r"speed|duplex|speed-duplex|(?:auto-)?negotiat(?:e|ion)|mdix|mdi|mdix-mode|media-type|medium|fec|phy",
        r"link|error-correction|gig-default|transceiver|combo|(?:interface )?breakout|lacp|chassis",
        r"port-channel (?:lacp|system)|lag system|primary-port|deploy",
        r"switchport (?:trunk encapsulation|autostate)|mac-address \S+$|port-type",
        rf"mac security|macsec|mka|{_JUNOS_PORT} (?:speed|link-mode)",
        rf"{_JUNOS_OPTIONS} (?:(?:no-)?auto-negotiation|fec|link-\S+|speed)",
        r"/interface ethernet (?:speed|advertise|auto-negotiation|full-duplex|sfp-\S+|fec-mode)",
    ),
    _setting(
        Effect.RESTRICTS,
        "power over Ethernet is not modelled",
        r"power inline (?:never|\S*(?: )?(?:max|consumption))",
        r"poe (?:\S+ )*disabled?|/interface \S+ (?:poe )?poe-out=off",
    ),
    _setting(
        Effect.ENABLES,
        "power over Ethernet is not modelled",
        r"power inline|poe|power-over-ethernet|inline power|/interface ethernet (?:poe )?poe-\S+",
    ),
)

_SERVICES = (
    _setting(
        Effect.TUNES,
        "quality of service is not modelled",
        r"(?:mls |auto )?qos|class-of-service|classofservice|priority-queue|srr-queue|wrr-queue|trust",
        r"queue-set|tx-queue|[um]c-tx-queue|iscsi|voice|auto-voip|dcb\S*|switchport priority|/queue",
    ),
    _setting(
        Effect.ENABLES,
        "this PIM or IGMP setting is not modelled",
        r"ip pim rp-address|router pim sparse-mode(?: vrf \S+)?(?: ipv4)?(?:$| rp address)",
        r"multicast6? fast-convergence",
    ),
    _setting(
        Effect.INTERRUPTS,
        "this PIM or IGMP setting is not modelled",
        r"router pim sparse-mode",
        r"ip pim (?:rp-\S+|ssm|bsr-\S+|dr-priority|(?:join-prune|query|hello)-\S+)|protocols pim rp",
        r"ip igmp (?:last-member-\S+|startup-\S+|tcn query)",
    ),
    _setting(
        Effect.ENABLES,
        _DHCP,
        r"(?:ip(?:v6)? )?dhcp\S* (?:snooping )?(?:trust|authorized-server)|ip arp inspection trust",
        r"/interface bridge port trusted",
    ),
    _setting(
        Effect.TUNES,  # a host without a reservation or an option still receives an address
        _DHCP,
        r"ip dhcp (?:excluded-address|conflict|ping|snooping database)|device-tracking|ip device tracking",
        r"ip(?:v6)? dhcp pool \S+ (?:lease|dns-server|domain-name)",
        r"access address-assignment pool \S+ family \S+ host",
        r"/ip(?:v6)? dhcp-server lease-time",
        r"/ip dhcp-server network (?:dns-server|ntp-server|domain|dhcp-option\S*)",
        r"/ip(?:v6)? dhcp-server (?:lease|binding|alert|config|option)|/ip dhcp-client use-peer-\S+",
    ),
    _setting(
        Effect.LIMITS,
        _DHCP,
        r"(?:ip(?:v6)? )?dhcp\S*[ -](?:snooping|guard)|ipv6 snooping",
        r"vlans \S+ forwarding-options dhcp-security|ip arp inspection validate",
        r"ip arp inspection limit|/interface bridge dhcp-snooping",
    ),
    _setting(
        Effect.SERVES,
        _DHCP,
        r"ip(?:v6)? dhcp\S*|dhcp\S*|ip(?:v6)? helper-address",
        r"ip local pool|service dhcp|system services dhcp\S*",
        rf"{_JUNOS_VRF}(?:forwarding-options (?:dhcp-relay|helpers)|access address-assignment)",
        r"/ip(?:v6)? (?:dhcp-\S+|pool)",
    ),
    _setting(
        Effect.TUNES,
        "gateway redundancy is not modelled",
        r"/interface vrrp (?:priority|preemption-mode|group-\S+|sync-connection-tracking|remote-address)",
    ),
    _setting(
        Effect.ENABLES,
        _GATEWAY,
        rf"{_GATEWAY_GROUP} (?:ip|ipv[46]|address|virtual-address)|active-gateway|/interface vrrp",
        rf"{_JUNOS_UNIT} (?:family \S+ address \S+ )?virtual-gateway-\S+",
        r"ip(?:v6)? virtual-router (?:mac-)?address|fabric forwarding (?:anycast-gateway-mac|mode)",
    ),
    _setting(Effect.INTERRUPTS, _GATEWAY, rf"{_GATEWAY_GROUP} (?:authentication|version)"),
    _setting(Effect.SERVES, _GATEWAY, _GATEWAY_GROUP),
    _setting(
        Effect.TUNES,
        _RADIO,
        rf"{_WIRELESS} (?:channels?|rates|steering|sniffer|snooper|align)",
        rf"{_WIRELESS} (?:\S*\.)?(?:country|frequency\S*|\S*width|installation|distance)",
        rf"{_WIRELESS} (?:\S*\.)?(?:tx-power\S*|antenna-gain|wps\S*|wmm-support|\S*roaming|default-name)",
        r"/interface wireless security-profiles (?:default|supplicant-identity)",
    ),
    _setting(Effect.INTERRUPTS, _RADIO, _WIRELESS),
    _setting(
        Effect.TUNES,
        _SYSTEM,
        r"boot|boot-loader|license|fan|memory|scheduler|autorun|multilink|vlan internal|ip (?:tcp|icmp)",
        r"mac[- ]address[- ]table (?:aging-time|notification)|mac-age-time|arp (?:aging|timeout)",
        r"service (?:counters|nagle|config|linenumber|internal)",
        r"service (?:interface inactive|prompt|finger|private-config-encryption)|config-register|system l1",
        r"ptp|sync-e|frequency synchronization|protocols ptp|environment|power redundancy\S*",
        r"platform punt-keepalive|subscriber templating|chassis auto-image-upgrade|small-frame",
        r"dot1x (?:timeout|reauth\S+|max-\S+)|authentication (?:periodic|timer)|system no-redirects\S*",
        r"system (?:license|processes|arp|internet-options)",
        rf"{_ROUTEROS_BRIDGE} (?:admin-mac|auto-mac|ageing-time|arp-timeout)",
        r"/system (?:routerboard|swos|package|watchdog|identity|upgrade)|/tool netwatch",
        r"/(?:disk|partitions|container|iot|interface (?:detect-internet|lte (?:apn|settings)))",
        r"/ip (?:hotspot (?:profile|user|service-port)|settings)|/ipv6 settings",
        r"/interface ovpn-server server",
        r"/interface ethernet switch (?:l3-hw-offloading|l3hw-settings|numbers|name|qos)",
        r"system (?:compress-\S+|configuration-database|default-address-selection|no-ping-\S+|tracing|proxy)",
        r"chassis (?:lcd-menu|routing-engine)|forwarding-options load-balance|protocols dcbx",
        r"protocols l2-learning global-mac-table-aging-time",
    ),
    _setting(
        Effect.ENABLES,
        _SYSTEM,
        r"feature|ip(?:v6)? (?:routing|unicast-routing|enable)|routing$|module|switch \d+ provision",
        r"vrf (?:definition|context|instance)|ip (?:vrf|vpn-instance) \S+$",
        r"routing-instances \S+ instance-type",
        r"/interface (?:wireguard|\S+-server|\S+-client)|/ppp|/ipv6 address",
        r"/interface (?:veth|gre6?|ipip|ipipv6|6to4|eoip|eoipv6)|/zerotier|service routing protocols model",
        rf"vtp mode (?:transparent|off)|(?:{_ROUTEROS_BRIDGE}|{_ROUTEROS_PORT}) arp=(?:enabled|proxy-arp)",
    ),
    _setting(
        Effect.INTERRUPTS,
        _SYSTEM,
        r"redundancy|switch (?:\d+|forwarding-mode)|stack\S*|irf|vsf|virtual-chassis|fex|slot|unit-type\S*",
        r"member|vdc|hardware|platform|sdm|system|service|daemon|power",
        r"vtp|max-vlans|primary-vlan|management-vlan|default-vlan-id|[gm]vrp|unknown-vlans",
        r"vrf|ip(?:v6)? (?:vrf|vpn-instance)|routing|profile|hitless-failover|arp|aaa|vsx-sync|cfs",
        r"network (?:parms|protocol|mgmt_vlan|ipv6|javamode)|dot1x",
        r"/(?:system|tool|ip|ipv6|interface lte)",
        rf"(?:{_ROUTEROS_BRIDGE}|{_ROUTEROS_PORT}) arp",
    ),
)

RULES = (
    DESCRIPTIONS,
    *_EXCEPTIONS,
    *_FILTERS,
    *_MANAGEMENT,
    *_ROUTING,
    *_SPANNING_TREE_SETTINGS,
    *_LINK_SETTINGS,
    *_SERVICES,
)

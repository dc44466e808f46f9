"""The possible effects of the host options that the device model does not store.

The options are those of systemd.network(5), systemd.netdev(5), systemd.link(5), netplan and ifupdown2. A
pattern matches a whole line, and a line of systemd-networkd has the form ``Section.Key=value``. An option
that can affect interfaces other than its own, such as a routing rule, is deliberately missing, unless adding
it is harmless.
"""

from ..base.line_rules import Effect, Impact, Rule

_ON = r"(?:yes|true|on|1)"
_OFF = r"(?:no|false|off|0)"
_ZERO = r"0[a-z]*"
_HOOK = r"(?:pre-|post-)?up (?:\S*/)?"
_FORWARDING = r"net.ipv[46].(?:ip_forward|conf.\S+.forwarding)"
_CLIENT = r"(?:DHCP(?:v[46])?|IPv6AcceptRA)"
_ADVERTISEMENT = r"IPv6(?:SendRA|PrefixDelegation|Prefix|RoutePrefix|PREF64Prefix)"
_DELEGATION = r"DHCP(?:v6)?PrefixDelegation"
_QUEUES = (
    r"(?:QDisc|NetworkEmulator|TokenBucketFilter|\w*PIE|Stochastic\w+|[BP]FIFO\w*|CAKE|\w*ControlledDelay"
    r"|DeficitRoundRobin\w+|EnhancedTransmissionSelection|GenericRandomEarlyDetection|\w*FairQueueing\w*"
    r"|TrivialLinkEqualizer|HierarchyTokenBucket\w*|HeavyHitterFilter)"
)
_TUNNELS = (
    r"(?:VXLAN|GENEVE|BareUDP|L2TP\w*|MACsec\w*|Tunnel|FooOverUDP|WireGuard\w*|Xfrm|Peer|Tun|Tap|IPoIB"
    r"|(?:MAC|IP)V(?:LAN|TAP)|BatmanAdvanced)"
)

_RULES = (
    Rule(
        Impact.ON_CHANGE,
        Effect.RESTRICTS,
        "this setting can withhold addresses or routes",
        (
            rf"{_CLIENT}\.(?:Use(?:Gateway|Routes|Address|\w*Prefix)|DHCPv6Client)={_OFF}",
            rf"{_ADVERTISEMENT}\.(?:(?:Router|Valid|Preferred)?LifetimeSec={_ZERO}|(?:OnLink|Address\w+)={_OFF})",
            rf"{_DELEGATION}\.(?:Announce|Assign)={_OFF}|DHCPServer\.EmitRouter={_OFF}",
            rf"ip6?-forward {_OFF}|use-routes: {_OFF}",
        ),
    ),
    Rule(
        Impact.ON_CHANGE,
        Effect.SERVES,
        "hosts may depend on the router advertisements",
        (rf"Network\.IPv6(?:SendRA|PrefixDelegation)=(?:{_ON}|static)",),
    ),
    Rule(
        Impact.ON_CHANGE,
        Effect.ENABLES,
        "hosts may depend on this address, interface or service",
        (
            rf"Network\.(?:IP(?:v[46])?Forward(?:ing)?|IPMasquerade|DHCPServer|{_DELEGATION})=(?!{_OFF}$).+",
            rf"Network\.(?:IPv6AcceptRA|IPv6ProxyNDP|ConfigureWithoutCarrier|IPv4AcceptLocal)={_ON}",
            r"Network\.(?:IPv6ProxyNDPAddress|(?:MAC|IP)V(?:LAN|TAP)|Tunnel|Xfrm|L2TP)=.+",
            rf"{_ADVERTISEMENT}\.(?:(?:Prefix|Route)=.+|(?:Managed|Assign)={_ON})|DHCPServerStaticLease\..+",
            rf"Link\.ARP={_ON}|Address\.AutoJoin={_ON}|VLAN\.[GM]VRP={_ON}",
            rf"(?:ip6?-forward|mpls-enable|accept[-_]ra:?|autoconf|ignore-carrier:) (?:{_ON}|2)",
            rf"{_HOOK}(?:echo 1 ?> ?/proc/sys/{_FORWARDING}|sysctl(?: -[qw]+)* {_FORWARDING}=1)",
        ),
    ),
    Rule(
        Impact.ON_CHANGE,
        Effect.INTERRUPTS,
        "this setting determines which addresses or routes are assigned",
        (
            r"DHCPServer\.(?:ServerAddress|Pool\w+|Router|Relay\w+|BindToInterface|Send\w*Option|IPv6Only\w+)=.*",
            rf"{_CLIENT}\.(?:\w*(?:Allow|Deny|Black)List|RouteTable|ListenPort|Token|WithoutRA)=.*",
            rf"(?:{_DELEGATION}|IPv6Prefix)\.(?:UplinkInterface|SubnetId|Token)=.*",
            r"Network\.IPv6(?:Token|StableSecretAddress|LinkLocalAddressGenerationMode)=.*",
            r"ipv6-address-(?:generation|token): .*|(?:address-virtual-)?ipv6-addrgen .*",
        ),
    ),
    Rule(
        Impact.ON_CHANGE,
        Effect.ENABLES,
        "without this setting, a failure can cause a longer outage",
        (rf"Network\.IgnoreCarrierLoss=(?!{_OFF}$).+|clagd-backup-ip .*",),
    ),
    Rule(
        Impact.ON_CHANGE,
        Effect.INTERRUPTS,
        "this timer determines how long the spanning tree needs to recover from a failure",
        (r"mstpctl-(?:maxage (?!20$)|fdelay (?!15$)|hello (?![12]$)).*",),
    ),
    Rule(
        Impact.ROUTING,
        Effect.INTERRUPTS,
        "this setting can make a route unusable",
        (
            r"Route\.(?:Type=(?!unicast)|Table=(?!main)|(?:Source|MTUBytes|NextHop|MultiPathRoute)=).*",
            rf"(?:- )?(?:type: (?!unicast)|table: |mtu: ).*|{_HOOK}ip .* (?:table (?!main(?: |$))|mtu ).*",
        ),
    ),
    Rule(
        Impact.NONE,
        Effect.NONE,
        "",
        (
            # Descriptions, DNS, NTP, LLDP, boot delays, DHCP client options and the default route
            r"(?:NetDev|Network|Link)\.(?:Description|Alias|AlternativeName\w*|Required\w*ForOnline)=.*",
            r"Network\.(?:DNS\w*|\w*Domains|NTP|LLMNR|MulticastDNS|(?:Emit)?LLDP|Gateway)=.*",
            r"Network\.(?:IPv6PrivacyExtensions|LinkLocalAddressing|KeepConfiguration)=.*",
            r"Address\.(?:Label|NetLabel|Broadcast|RouteMetric)=.*|VLAN\.(?:In|E)gressQOSMaps=.*",
            rf"(?:VRF\.Table|LLDP\.\w+|{_CLIENT}\.(?!UseMTU|RouteMTU)\w+)=.*",
            r"(?:use-(?:dns|ntp|hostname|domains)|send-hostname|hostname): \S+|dhcp[46]-overrides:",
            # The queues and offloads of a network card
            r"Link\.(?:WakeOnLan\w*|\w+Offload\w*|\w+Channels|\w+BufferSize|\w*Coalesce\w*|\w+Queue(?:s|Length))=.*",
            r"ring-[rt]x \d+",
            # Default values
            r"(?:Bridge\.VLAN|VLAN\.)Protocol=802\.1q|Link\.ActivationPolicy=(?:always-)?up|Address\.Scope=global",
            rf"Bridge\.(?:UnicastFlood|Learning|UseBPDU|AllowPortToBeRoot)={_ON}",
            rf"(?:Address\.AddPrefixRoute|VLAN\.ReorderHeader)={_ON}",
            rf"(?:Link\.Unmanaged|Bridge\.(?:Isolated|HairPin|NeighborSuppression|ProxyARP\w*))={_OFF}",
            rf"Network\.(?:IP(?:v[46])?Forward(?:ing)?|IPMasquerade|DHCPServer|{_DELEGATION})={_OFF}",
            rf"Network\.(?:ConfigureWithoutCarrier|IgnoreCarrierLoss|IPv6(?:SendRA|AcceptRA|ProxyNDP))={_OFF}",
            rf"(?:Network\.(?:IPv4)?ProxyARP=|VLAN\.[GM]VRP=|disable-ipv6 ){_OFF}",
        ),
    ),
    Rule(
        Impact.ON_CHANGE,
        Effect.TUNES,
        "this setting only tunes the interface",
        (
            rf"(?:DHCPServer|{_ADVERTISEMENT}|{_DELEGATION}|IPv6AddressLabel)\.\w+=.*",
            r"Network\.(?:IPv6DuplicateAddressDetection|IPv6RetransmissionTimeSec|ActiveSlave)=.*",
            r"Address\.(?:HomeAddress|ManageTemporaryAddress)=.*|Link\.(?:Group|\w+FlowControl)=.*",
            r"VXLAN\.(?:TOS|FDBAgeingSec|FlowLabel|PortRange)=.*|(?:vxlan-(?:ageing|tos)|tunnel-tos) .*",
            r"(?:bridge[-_.])?(?:fd|(?:forward.?)?delay|hello|max.?age)\w*[ :=].*",
            r"mstpctl-(?:tree(?:port)?(?:prio|cost)|portpathcost|ageing|maxage|fdelay|hello|txholdcount) .*",
            r"mstpctl-(?:vlan-\w+|port-vlan-[\w-]+) .*",
            r"(?:clagd|vrrp)-priority .*",
            r"(?:route-metric|type-of-service|flow-label): \d+",
        ),
    ),
    Rule(
        Impact.UNMODELLED,
        Effect.TUNES,
        "this setting is not modelled, but cannot remove a path",
        (
            rf"Link\.Promiscuous=.*|{_HOOK}ip link set (?:(?:dev )?\S+ promisc on|promisc on dev \S+)",
            r"address-virtual .*",  # the comparison of the addresses covers this option
        ),
    ),
    Rule(
        Impact.UNMODELLED,
        Effect.RESTRICTS,
        "this setting can drop traffic, and is not modelled",
        (
            rf"Link\.ARP={_OFF}|Network\.(?:BindCarrier|IPv6HopLimit)=.+",
            rf"Address\.(?:Scope=.+|PreferredLifetime={_ZERO}|AddPrefixRoute={_OFF})",
            rf"Bridge\.(?:(?:Isolated|Locked|NeighborSuppression)={_ON}|(?:UnicastFlood|Learning)={_OFF})",
            rf"(?:mstpctl-bpduguard|disable-ipv6|neigh-suppress:) {_ON}",
            rf"bridge-(?:unicast-flood|broadcast-flood|allow-untagged) {_OFF}",
        ),
    ),
    Rule(
        Impact.UNMODELLED,
        Effect.INTERRUPTS,
        "this setting is not modelled and could affect the traffic of its interface",
        (
            rf"(?:{_QUEUES}|Neighbor|BridgeFDB|SR-IOV|CAN|Bond|VLAN)\.\w+=.*",
            rf"{_TUNNELS}\.(?!Route|Mode=passthru)\w+=.*|NetDev\.Kind=(?!bridge|bond|vlan|vxlan|vrf).+",
            r"Network\.IPv6MTUBytes=.*|Address\.DuplicateAddressDetection=.*|ipv6-mtu: \d+",
            r"(?:clag-id|es-sys-mac|link-lanes|rx-vlan-filter|vlan-bridge-binding|preferred-lifetime) .*",
            r"(?:mstpctl-(?:port(?:admin|auto)edge|portp2p|bpduguard)|bond-(?:ad|arp|lacp|use)-[\w-]+) .*",
            r"(?:tunnel-\w+|xfrm-\w+|vxlan-(?:learning|port|ttl|udp-csum)) .*",
            r"bridge-(?:learning|arp-nd-suppress) .*",
            r"(?:arp-[\w-]+|ad-select|packets-per-\w+|ttl|port|mac-learning|do-not-fragment|keepalive): .*",
        ),
    ),
)
"""The first matching rule applies, so the exceptions within a section come before the whole section."""


def rule_for(option: str) -> Rule | None:
    """Return the rule for an option and its value, or None if the effect of the option is unknown."""
    return next((rule for rule in _RULES if rule.pattern.fullmatch(option)), None)

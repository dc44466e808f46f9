"""Statements that affect only the traffic between subnets."""

from ..line_rules import Effect
from .common import JUNOS_UNIT, JUNOS_VRF, ROUTING_PROTOCOL, routing, setting

_IN_PROTOCOL = rf"{ROUTING_PROTOCOL} (?:\S+ )*"

CONVERGENCE = routing(
    Effect.TUNES,
    rf"{_IN_PROTOCOL}(?:timers|hold-time|graceful-restart\S*|bfd\S*)",
    r"router bfd|bfd|/routing \S+ \S+ (?:keepalive|hold)-time",
)
"""The statements that determine how long routed traffic is lost after a failure."""

ROUTING = (
    routing(
        Effect.RESTRICTS,  # a distance of 255 keeps a route out of the routing table
        rf"{_IN_PROTOCOL}(?:passive\S*|distance (?:\S+ )*255)",
        rf"{JUNOS_VRF}routing-options (?:\S+ )*no-install",
    ),
    routing(
        Effect.INTERRUPTS,  # authentication must match at both ends, and a policy overrides the routes
        rf"{_IN_PROTOCOL}(?:password|authentication\S*)",
        r"ip ospf (?:authentication\S*|message-digest-key)|ip(?:v6)? policy route-map",
    ),
    routing(
        Effect.ROUTES,  # a filter drops routes, and a session parameter must match at both ends
        rf"{_IN_PROTOCOL}(?:(?:route-map|\w+-list) \S+ (?:in|out)|peer[ -]group \S+)",
        rf"{_IN_PROTOCOL}(?:update-source|ttl\S*|inherit|summary-only|neighbor \S+ local-as)",
        rf"{_IN_PROTOCOL}(?:maximum-(?:prefix|routes [1-9]\d?\d?)|(?:neighbor|group) \S+ (?:import|export))",
        r"ip(?:v6)? route (?:\S+ )*track",
        rf"{JUNOS_VRF}routing-options (?:rib \S+ )?static defaults (?:preference|metric)",
    ),
    CONVERGENCE,
    routing(
        Effect.TUNES,
        rf"{_IN_PROTOCOL}(?:description|log-\S+|distance|metric)",
        rf"{_IN_PROTOCOL}(?:maximum-(?:paths|routes)|max-lsa|multipath|bestpath|update wait-\S+)",
        rf"{_IN_PROTOCOL}(?:exit-address-family|(?:auto-cost )?reference-bandwidth|mtu-discovery)",
        r"ipv6 nd (?:raguard|ra)|/ipv6 nd (?:ra-\S+|advertise-dns)",
        r"ip(?:v6)? ospf cost|isis metric|ip address virtual source-nat",
        r"ip(?:v6)? (?:cef|classless|redirects|unreachables|source-route|subnet-zero|m?route-cache)",
        r"ip (?:load-sharing|forward-protocol nd)|ip(?:v6)? route vrf (?:mgmt|management)(?:-vrf|-intf)?",
        r"ip (?:ttl-expires|port-unreachable|mask-reply|fast-forwarding|adjacency notify)",
        rf"{JUNOS_UNIT} (?:bandwidth|family \S+ no-redirects)",
    ),
    routing(
        Effect.ENABLES,
        rf"{_IN_PROTOCOL}(?:neighbor|network|redistribute|address-family|vlan(?:-aware-bundle)?|vrf)",
        rf"{_IN_PROTOCOL}(?:default-information|listen range|area \S+ interface \S+$)",
        rf"{_IN_PROTOCOL}(?:peer|local)-as|routing-options autonomous-system",
        r"router (?:bgp|ospf) \S+$|ip(?:v6)? (?:ospf (?:\d+ )?area|router ospf)|isis enable",
        r"ip(?:v6)? prefix-list \S+ (?:seq \d+ )?permit|ip attached-host|/routing bgp \S+ output.network",
        r"routing-instances \S+ (?:route-distinguisher|vrf-target|vrf-table-label)",
    ),
    routing(
        Effect.SERVES,
        rf"ip(?:v6)? (?:route|route-static|default-gateway)|{JUNOS_VRF}routing-options (?:rib \S+ )?static",
        r"vrf context \S+ ip(?:v6)? route|/ip(?:v6)? route",
    ),
    routing(Effect.SERVES, r"ip nat (?:inside|outside)|security nat|/ip(?:v6)? firewall nat"),
    setting(
        Effect.SERVES,
        "security zones are not modelled",
        r"security zones security-zone \S+ (?:interfaces|host-inbound-traffic)",
    ),
    routing(Effect.SERVES, r"/interface wireguard peers|/ip ipsec peer"),
    routing(
        Effect.ROUTES,
        r"ip(?:v6)? (?:ospf\S*|rip|router|sla|eigrp|summary-address|policy|mtu|netflow)",
        r"ip(?:v6)? (?:nd|forward-protocol|nat)",
        r"ip (?:(?:local-)?proxy-arp|split-horizon|directed-broadcast|as-path|security|nhrp)",
        rf"key chain|tunnel|crypto (?:isakmp|ikev2|ipsec|map|keyring)|{JUNOS_UNIT} tunnel",
        r"router (?:traffic-engineering|path-selection|adaptive-virtual-topology)",
        r"routing-instances \S+ (?:vrf-(?:im|ex)port|protocols evpn ip-prefix-routes)",
        r"router (?:ospf\S*|bgp|rip|eigrp|isis|general)|ospf\S*|bgp|isis|rip|mpls|track|peer-filter",
        r"ip(?:v6)? (?:mfib|(?:prefix|(?:ext|large-)?community)-list|verify unicast|bgp-community)",
        r"(?:ip(?:v6)? )?router-id|router id",
        r"ip (?:forward|default-network|irdp|ttl|netdirbcast|virtual-reassembly|add-host-route-first)",
        r"ipv6 (?:forward|hop-limit)|(?:local-)?proxy-arp|ip arp proxy|default-gateway|ecmp-group|nqa",
        r"ip (?:distribute-list|passive-interface)|ip source \S+ icmp-errors",
        rf"key-chain|ike proposal|{JUNOS_UNIT} (?:proxy-arp|family \S+ targeted-broadcast)",
        rf"{JUNOS_VRF}routing-options(?! multicast)|{JUNOS_UNIT} family (?:iso|mpls|\S+ rpf-check)",
        rf"{JUNOS_VRF}protocols (?:ospf3?|bgp|isis|rip\S*|ldp|mpls|rsvp|bfd|router-advertisement)",
        r"security (?:policies|address-book|ike|ipsec|screen|alg|flow|log)|applications",
        r"/ip(?:v6)? (?:firewall|nd|ipsec)|/routing (?:ospf\S*|bgp|rip\S*|isis|bfd|rpki|filter)|/mpls",
        r"/routing (?:table|rule|route|id|settings)|/interface list|/ip (?:nat-pmp|proxy)",
    ),
)

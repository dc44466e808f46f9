"""Quality of service, DHCP, gateway redundancy, wireless and system settings."""

from ..line_rules import Effect
from .common import GATEWAY_GROUP, JUNOS_UNIT, JUNOS_VRF, ROUTEROS_BRIDGE, setting

_ROUTEROS_PORT = r"/interface (?:ethernet|bonding|vlan)"
_WIRELESS = r"/(?:caps-man|interface (?:wireless|wifi|wifiwave2))"
_DHCP = "DHCP settings are not modelled"
_SYSTEM = "this system setting is not modelled"
_GATEWAY = "gateway redundancy is not modelled"
_RADIO = "wireless settings are not modelled"

SERVICES = (
    setting(
        Effect.TUNES,
        "quality of service is not modelled",
        r"(?:mls |auto )?qos|class-of-service|classofservice|priority-queue|srr-queue|wrr-queue|trust",
        r"queue-set|tx-queue|[um]c-tx-queue|iscsi|voice|auto-voip|dcb\S*|switchport priority|/queue",
        r"cos-queue|rcv-queue|random-detect|qos-map|trust-map|service-class|priority-group|ets mode",
        r"datacenter-bridging|untagged cos|vlan priority|apply qos queue-profile",
    ),
    setting(
        Effect.ENABLES,
        "this PIM or IGMP setting is not modelled",
        r"ip pim rp-address|router pim sparse-mode(?: vrf \S+)?(?: ipv4)?(?:$| rp address)",
        r"multicast6? fast-convergence",
    ),
    setting(
        Effect.INTERRUPTS,
        "this PIM or IGMP setting is not modelled",
        r"router pim sparse-mode",
        r"ip pim (?:rp-\S+|ssm|bsr-\S+|dr-priority|(?:join-prune|query|hello)-\S+)|protocols pim rp",
        r"ip igmp (?:last-member-\S+|startup-\S+|tcn query)",
        r"ip pim (?:anycast-rp|autorp|log-neighbor-changes|pre-build-spt)|(?:ip|protocols) msdp",
    ),
    setting(
        Effect.ENABLES,
        _DHCP,
        r"(?:ip(?:v6)? )?dhcp\S* (?:snooping )?(?:trust|authorized-server)|ip arp inspection trust",
        r"/interface bridge port trusted",
    ),
    setting(
        Effect.TUNES,  # a host without a reservation or an option still receives an address
        _DHCP,
        r"ip dhcp (?:excluded-address|conflict|ping|snooping database)|device-tracking|ip device tracking",
        r"ip(?:v6)? dhcp pool \S+ (?:lease|dns-server|domain-name)",
        r"access address-assignment pool \S+ family \S+ host",
        r"/ip(?:v6)? dhcp-server lease-time",
        r"/ip dhcp-server network (?:dns-server|ntp-server|domain|dhcp-option\S*)",
        r"/ip(?:v6)? dhcp-server (?:lease|binding|alert|config|option)|/ip dhcp-client use-peer-\S+",
    ),
    setting(
        Effect.LIMITS,
        _DHCP,
        r"(?:ip(?:v6)? )?dhcp\S*[ -](?:snooping|guard)|ipv6 snooping",
        r"vlans \S+ forwarding-options dhcp-security|ip arp inspection validate",
        r"ip arp inspection limit|/interface bridge dhcp-snooping",
    ),
    setting(
        Effect.SERVES,
        _DHCP,
        r"ip(?:v6)? dhcp\S*|dhcp\S*|ip(?:v6)? helper-address",
        r"ip local pool|service dhcp|system services dhcp\S*",
        r"ip (?:helper enable|udp-bcast-forward|bootp-gateway)|udp-helper|bootpdhcprelay",
        rf"ipv6 address (?:dhcp|autoconfig)|{JUNOS_UNIT} family \S+ (?:dhcp vendor-id|dhcpv6-client)",
        rf"{JUNOS_VRF}(?:forwarding-options (?:dhcp-relay|helpers)|access address-assignment)",
        r"/ip(?:v6)? (?:dhcp-\S+|pool)",
    ),
    setting(
        Effect.TUNES,
        "gateway redundancy is not modelled",
        r"/interface vrrp (?:priority|preemption-mode|group-\S+|sync-connection-tracking|remote-address)",
    ),
    setting(
        Effect.ENABLES,
        _GATEWAY,
        rf"{GATEWAY_GROUP} (?:ip|ipv[46]|address|virtual-address)|active-gateway|/interface vrrp",
        rf"{JUNOS_UNIT} (?:family \S+ address \S+ )?virtual-gateway-\S+",
        r"ip(?:v6)? virtual-router (?:mac-)?address|fabric forwarding (?:anycast-gateway-mac|mode)",
        r"router vrrp(?:-extended| enable)?$",
    ),
    setting(Effect.INTERRUPTS, _GATEWAY, rf"{GATEWAY_GROUP} (?:authentication|version)"),
    setting(Effect.SERVES, _GATEWAY, GATEWAY_GROUP),
    setting(
        Effect.TUNES,
        _RADIO,
        rf"{_WIRELESS} (?:channels?|rates|steering|sniffer|snooper|align)",
        rf"{_WIRELESS} (?:\S*\.)?(?:country|frequency\S*|\S*width|installation|distance)",
        rf"{_WIRELESS} (?:\S*\.)?(?:tx-power\S*|antenna-gain|wps\S*|wmm-support|\S*roaming|default-name)",
        r"/interface wireless security-profiles (?:default|supplicant-identity)",
    ),
    setting(Effect.INTERRUPTS, _RADIO, _WIRELESS, r"wlan|wireless|ap (?:group|dot11)"),
    setting(
        Effect.TUNES,
        _SYSTEM,
        r"boot|boot-loader|license|fan|memory|scheduler|autorun|multilink|vlan internal|ip (?:tcp|icmp)",
        r"memory-size|macro (?:global )?description|energywise|nmsp|service-routing mdns-sd",
        r"\S+-options port-error-disable",
        r"mac[- ]address[- ]table (?:aging-time|notification)|mac-age-time|arp (?:aging|timeout)",
        r"(?:mac-address|bridge) aging-time|mac-address timer|(?:\S+-options|vlans \S+) mac-table-aging-time",
        r"ip arp(?:-age| timeout)",
        r"service (?:counters|nagle|config|linenumber|internal)",
        r"service (?:interface inactive|prompt|finger|private-config-encryption)|config-register|system l1",
        r"ptp|sync-e|frequency synchronization|protocols ptp|environment|power redundancy\S*",
        r"platform punt-keepalive|subscriber templating|chassis auto-image-upgrade|small-frame",
        r"dot1x (?:timeout|reauth\S+|max-\S+)|authentication (?:periodic|timer)|system no-redirects\S*",
        r"system (?:license|processes|arp|internet-options)",
        rf"{ROUTEROS_BRIDGE} (?:admin-mac|auto-mac|ageing-time|arp-timeout)",
        r"/system (?:routerboard|swos|package|watchdog|identity|upgrade)|/tool netwatch",
        r"/(?:disk|partitions|container|iot|interface (?:detect-internet|lte (?:apn|settings)))",
        r"/ip (?:hotspot (?:profile|user|service-port)|settings)|/ipv6 settings",
        r"/interface ovpn-server server",
        r"/interface ethernet switch (?:l3-hw-offloading|l3hw-settings|numbers|name|qos)",
        r"system (?:compress-\S+|configuration-database|default-address-selection|no-ping-\S+|tracing|proxy)",
        r"chassis (?:lcd-menu|routing-engine)|forwarding-options load-balance|protocols dcbx",
        r"protocols l2-learning global-mac-table-aging-time",
    ),
    setting(
        Effect.ENABLES,
        _SYSTEM,
        r"feature|ip(?:v6)? (?:routing|unicast-routing|enable)|routing$|module|switch \d+ provision",
        r"iox|virtual-service|router multicast(?: ipv[46])?$|vlan database$",
        r"vrf (?:definition|context|instance)|ip (?:vrf|vpn-instance) \S+$",
        r"routing-instances \S+ instance-type",
        r"/interface (?:wireguard|\S+-server|\S+-client)|/ppp|/ipv6 address",
        r"/interface (?:veth|gre6?|ipip|ipipv6|6to4|eoip|eoipv6)|/zerotier|service routing protocols model",
        rf"vtp mode (?:transparent|off)|(?:{ROUTEROS_BRIDGE}|{_ROUTEROS_PORT}) arp=(?:enabled|proxy-arp)",
    ),
    setting(
        Effect.INTERRUPTS,
        _SYSTEM,
        r"redundancy|switch (?:\d+|forwarding-mode)|stack\S*|irf|vsf|virtual-chassis|fex|slot|unit-type\S*",
        r"member|vdc|hardware|platform|sdm|system|service|daemon|power",
        r"vtp|max-vlans|primary-vlan|management-vlan|default-vlan-id|[gm]vrp|unknown-vlans",
        r"vrf|ip(?:v6)? (?:vrf|vpn-instance)|routing|profile|hitless-failover|arp|aaa|vsx-sync|cfs",
        r"network (?:parms|protocol|mgmt_vlan|ipv6|javamode)|dot1x",
        r"switchport forwarding-mode",
        r"ip (?:gratuitous-arps|arp gratuitous)|gratuitous-arp-\S+|protocol gvrp|vcmp role silent",
        r"/(?:system|tool|ip|ipv6|interface lte)",
        rf"(?:{ROUTEROS_BRIDGE}|{_ROUTEROS_PORT}) arp",
    ),
)

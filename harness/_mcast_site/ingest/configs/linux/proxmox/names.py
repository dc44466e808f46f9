"""The macros, ICMP types and protocol names that the firewall of Proxmox VE accepts (pve-firewall 6.0)."""

from typing import NamedTuple

from _mcast.net.protocols.firewall.names import PROTOCOLS


class Service(NamedTuple):
    """A protocol with its destination and source ports. For ICMP, ``dport`` is the message type."""

    proto: str = ""
    dport: str = ""
    sport: str = ""


_MACROS = """
Amanda=udp/10080+tcp/10080 Auth=tcp/113 BGP=tcp/179 BitTorrent=tcp/6881:6889+udp/6881
BitTorrent32=tcp/6881:6999+udp/6881 Ceph=tcp/6789+tcp/3300+tcp/6800:7300 CVS=tcp/2401
Citrix=tcp/1494+udp/1604+tcp/2598 DAAP=tcp/3689+udp/3689 DCC=tcp/6277 DHCPfwd=udp/67:68/67:68
DNS=udp/53+tcp/53 Distcc=tcp/3632 FTP=tcp/21 Finger=tcp/79 GNUnet=tcp/2086+udp/2086+tcp/1080+udp/1080 GRE=47
Git=tcp/9418 HKP=tcp/11371 HTTP=tcp/80 HTTPS=tcp/443 ICPV2=udp/3130 ICQ=tcp/5190 IMAP=tcp/143 IMAPS=tcp/993
IPIP=94 IPsec=udp/500/500+50 IPsecah=udp/500/500+51 IPsecnat=udp/500+udp/4500+50 IRC=tcp/6667
Jetdirect=tcp/9100 L2TP=udp/1701 LDAP=tcp/389 LDAPS=tcp/636 MSNP=tcp/1863 MSSQL=tcp/1433
Mail=tcp/25+tcp/465+tcp/587 MDNS=udp/5353 Munin=tcp/4949 MySQL=tcp/3306 NNTP=tcp/119 NNTPS=tcp/563 NTP=udp/123
OSPF=89 OpenVPN=udp/1194 PCA=udp/5632+tcp/5631 PMG=tcp/8006 POP3=tcp/110 POP3S=tcp/995 PPtP=47+tcp/1723
Ping=icmp/echo-request PostgreSQL=tcp/5432 Printer=tcp/515 RDP=tcp/3389 RIP=udp/520 RNDC=tcp/953
Razor=tcp/2703 Rdate=tcp/37 Rsync=tcp/873 SANE=tcp/6566
SMB=udp/135,445+udp/137:139+udp/1024:65535/137+tcp/135,139,445 SMBswat=tcp/901 SMTP=tcp/25 SMTPS=tcp/465
SNMP=udp/161:162+tcp/161 SPAMD=tcp/783 SSH=tcp/22 SVN=tcp/3690 SixXS=tcp/3874+udp/3740+41+udp/5072,8374
SPICEproxy=tcp/3128 Squid=tcp/3128 Submission=tcp/587 Syslog=udp/514+tcp/514 TFTP=udp/69 Telnet=tcp/23
Telnets=tcp/992 Time=tcp/37 Trcrt=udp/33434:33524+icmp/echo-request VNC=tcp/5900:5999 VNCL=tcp/5500
Web=tcp/80+tcp/443 Webcache=tcp/8080 Webmin=tcp/10000 Whois=tcp/43
"""
_IPV6_MACROS = """
Ping=icmpv6/echo-request Trcrt=udp/33434:33524+icmpv6/echo-request DHCPv6=udp/546:547/546:547
NeighborDiscovery=icmpv6/133+icmpv6/134+icmpv6/135+icmpv6/136
"""
_ICMP_TYPES = """
any=any echo-reply=0 destination-unreachable=3 network-unreachable=3/0 host-unreachable=3/1
protocol-unreachable=3/2 port-unreachable=3/3 fragmentation-needed=3/4 source-route-failed=3/5
network-unknown=3/6 host-unknown=3/7 network-prohibited=3/9 host-prohibited=3/10 TOS-network-unreachable=3/11
TOS-host-unreachable=3/12 communication-prohibited=3/13 host-precedence-violation=3/14 precedence-cutoff=3/15
source-quench=4 redirect=5 network-redirect=5/0 host-redirect=5/1 TOS-network-redirect=5/2
TOS-host-redirect=5/3 echo-request=8 router-advertisement=9 router-solicitation=10 time-exceeded=11
ttl-zero-during-transit=11/0 ttl-zero-during-reassembly=11/1 parameter-problem=12 ip-header-bad=12/0
required-option-missing=12/1 timestamp-request=13 timestamp-reply=14 address-mask-request=17
address-mask-reply=18
"""
_ICMPV6_TYPES = """
destination-unreachable=1 no-route=1/0 communication-prohibited=1/1 beyond-scope=1/2 address-unreachable=1/3
port-unreachable=1/4 failed-policy=1/5 reject-route=1/6 packet-too-big=2 time-exceeded=3
ttl-zero-during-transit=3/0 ttl-zero-during-reassembly=3/1 parameter-problem=4 bad-header=4/0
unknown-header-type=4/1 unknown-option=4/2 echo-request=128 echo-reply=129 router-solicitation=133
router-advertisement=134 neighbor-solicitation=135 neighbour-solicitation=135 neighbor-advertisement=136
neighbour-advertisement=136 redirect=137
"""
_RARE_PROTOCOLS = """
ip=0 ggp=3 ipencap=4 st=5 egp=8 igp=9 pup=12 hmp=20 xns-idp=22 rdp=27 iso-tp4=29 xtp=36 ddp=37 idpr-cmtp=38
ipv6=41 ipv6-route=43 ipv6-frag=44 idrp=45 rsvp=46 skip=57 ipv6-nonxt=59 ipv6-opts=60 rspf=73 vmtp=81 eigrp=88
ax.25=93 ipip=94 etherip=97 encap=98 ipcomp=108 l2tp=115 isis=124 fc=133 mobility-header=135 mpls-in-ip=137
manet=138 hip=139 shim6=140 wesp=141 rohc=142 ethernet=143
"""
_SERVICES = """
ftp/tcp=21 ssh/tcp=22 telnet/tcp=23 smtp/tcp=25 domain/tcp=53 domain/udp=53 bootps/udp=67 bootpc/udp=68
tftp/udp=69 http/tcp=80 pop3/tcp=110 sunrpc/tcp=111 sunrpc/udp=111 ntp/udp=123 imap2/tcp=143 snmp/tcp=161
snmp/udp=161 snmp-trap/tcp=162 snmp-trap/udp=162 bgp/tcp=179 ldap/tcp=389 ldap/udp=389 https/tcp=443
https/udp=443 isakmp/udp=500 syslog/udp=514 submission/tcp=587 ldaps/tcp=636 ldaps/udp=636 rsync/tcp=873
imaps/tcp=993 pop3s/tcp=995 openvpn/tcp=1194 openvpn/udp=1194 nfs/tcp=2049 nfs/udp=2049 mysql/tcp=3306
mdns/udp=5353 postgresql/tcp=5432
"""


def _table(text: str) -> dict[str, str]:
    return dict(entry.split("=") for entry in text.split())


def _macros(text: str) -> dict[str, list[Service]]:
    macros = {}
    for name, services in _table(text).items():
        macros[name.lower()] = [Service(*service.split("/")) for service in services.split("+")]
    return macros


MACROS = {4: _macros(_MACROS), 6: _macros(_MACROS + _IPV6_MACROS)}
"""The services of each macro, by IP version and lower-case name."""
ICMP_NAMES = {4: _table(_ICMP_TYPES), 6: _table(_ICMPV6_TYPES)}
"""The type and code of each ICMP message in the syntax of iptables, by IP version and name."""
PROTOCOL_NUMBERS = PROTOCOLS | {name: int(number) for name, number in _table(_RARE_PROTOCOLS).items()}
"""The contents of Debian's /etc/protocols. A rule may use no other name or number."""
SERVICE_PORTS = _table(_SERVICES)
"""The common entries of Debian's /etc/services, by name and protocol, as in "ssh/tcp"."""

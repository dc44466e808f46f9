"""The stock zones and common stock services of firewalld 1.3, and the names of its ICMP types."""

from typing import NamedTuple

from .proxmox.names import ICMP_NAMES

_SERVICES = """
amqp=tcp/5672 amqps=tcp/5671 bacula=tcp/9101-9103 bacula-client=tcp/9102 bareos-filedaemon=tcp/9102
bgp=tcp/179 ceph=tcp/6800-7300 ceph-exporter=tcp/9283 ceph-mon=tcp/3300+tcp/6789 checkmk-agent=tcp/6556
cockpit=tcp/9090 collectd=udp/25826 ctdb=tcp/4379+udp/4379 dhcp=udp/67 dhcpv6=udp/547 dhcpv6-client=udp/546
dns=tcp/53+udp/53 docker-registry=tcp/5000 docker-swarm=tcp/2377+tcp/7946+udp/7946+udp/4789+esp
elasticsearch=tcp/9200+tcp/9300 etcd-client=tcp/2379 etcd-server=tcp/2380 ftp=tcp/21
galera=tcp/3306+tcp/4444+tcp/4567-4568 git=tcp/9418 grafana=tcp/3000 gre=gre
high-availability=tcp/2224+tcp/3121+tcp/5403+udp/5404-5412+tcp/9929+udp/9929+tcp/21064 http=tcp/80
http3=udp/443 https=tcp/443 imap=tcp/143 imaps=tcp/993 ipsec=ah+esp+udp/500+udp/4500+tcp/4500
iscsi-target=tcp/3260+udp/3260 isns=tcp/3205+udp/3205 kerberos=tcp/88+udp/88 kibana=tcp/5601
kpasswd=tcp/464+udp/464 kube-apiserver=tcp/6443 kubelet=tcp/10250 ldap=tcp/389 ldaps=tcp/636 libvirt=tcp/16509
libvirt-tls=tcp/16514 mdns=udp/5353 memcache=tcp/11211+udp/11211 mongodb=tcp/27017 mountd=tcp/20048+udp/20048
mqtt=tcp/1883 mssql=tcp/1433 mysql=tcp/3306 nbd=tcp/10809 nfs=tcp/2049 nfs3=tcp/2049+udp/2049 nrpe=tcp/5666
ntp=udp/123 nut=tcp/3493 openvpn=udp/1194 pmcd=tcp/44321 pmproxy=tcp/44322 pop3=tcp/110 pop3s=tcp/995
postgresql=tcp/5432 prometheus=tcp/9090 prometheus-node-exporter=tcp/9100 ptp=udp/319-320
puppetmaster=tcp/8140 rdp=tcp/3389 redis=tcp/6379 redis-sentinel=tcp/26379 rpc-bind=tcp/111+udp/111
rquotad=tcp/875+udp/875 rsyncd=tcp/873+udp/873 salt-master=tcp/4505-4506 samba=udp/137-138+tcp/139+tcp/445
samba-client=udp/137-138 smtp=tcp/25 smtp-submission=tcp/587 smtps=tcp/465 snmp=tcp/161+udp/161
snmptrap=tcp/162+udp/162 squid=tcp/3128 ssh=tcp/22 syslog=udp/514 syslog-tls=tcp/6514+udp/6514 telnet=tcp/23
tftp=udp/69 vdsm=tcp/54321+tcp/5900-6923+tcp/49152-49216 vnc-server=tcp/5900-5903 wireguard=udp/51820
zabbix-agent=tcp/10050 zabbix-server=tcp/10051
"""
SERVICES = {name: ports.split("+") for name, _, ports in (item.partition("=") for item in _SERVICES.split())}
"""The protocols and ports that each service opens, such as "tcp/22" or "esp"."""
DESTINATIONS = {"dhcpv6-client": {6: "fe80::/64"}, "mdns": {4: "224.0.0.251", 6: "ff02::fb"}}
"""The destination of each service that is restricted to one, by IP version."""


class StockZone(NamedTuple):
    """The target of a zone, and the services that it accepts."""

    target: str
    services: tuple[str, ...] = ()


_PUBLIC = StockZone("default", ("ssh", "dhcpv6-client"))
_PRIVATE = StockZone("default", ("ssh", "mdns", "samba-client", "dhcpv6-client"))
ZONES = {
    "block": StockZone("%%REJECT%%"),
    "dmz": StockZone("default", ("ssh",)),
    "drop": StockZone("DROP"),
    "external": StockZone("default", ("ssh",)),
    "home": _PRIVATE,
    "internal": _PRIVATE,
    "public": _PUBLIC,
    "trusted": StockZone("ACCEPT"),
    "work": _PUBLIC,
}
DEFAULT_ZONE = "public"
ICMP_TYPES = ICMP_NAMES
"""firewalld uses the names of iptables, as Proxmox VE does."""

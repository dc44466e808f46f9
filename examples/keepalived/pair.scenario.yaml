scenario: Two load balancers whose firewalls drop everything that no rule accepts
source: RFC 5798, section 5.1.1, which assigns IP protocol 112 to VRRP
network:
  switches:
    sw1: {profile: juniper-ex, querier: on}
  nodes:
    lb: {count: 2, on: sw1}
variants:
  udp-port-112:
    about: The rule mistakes the protocol number of VRRP for a UDP port.
    network:
      nodes:
        lb: {firewall: {iptables: [-P INPUT DROP, -A INPUT -p udp --dport 112 -j ACCEPT]}}
  protocol-112:
    about: The rule accepts IP protocol 112.
    network:
      nodes:
        lb: {firewall: {iptables: [-P INPUT DROP, -A INPUT -p 112 -j ACCEPT]}}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Host firewalls drop all incoming multicast
source:
  - "Proxmox VE wiki, Multicast notes: cman & iptables (cpg_send_message failed: 9)"
  - "omping(8): waiting for response msg"
symptom: multicast never works, but unicast does
about: >-
  The switch and its querier are configured correctly, but the hosts never receive any multicast because their firewalls
  drop it. The fix uses the two iptables rules from the Proxmox VE wiki, including the en dash that the wiki displays
  before `dports`. The first rule alone accepts multicast for every group, including the IGMP queries that keep the
  memberships alive.
speed: 100
duration: 320s
network:
  switches:
    sw1: {profile: juniper-ex, querier: on}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  totem: {group: 239.192.3.20, port: 5405, rate: 1/s}
variants:
  policy-drop:
    role: fault
    about: The INPUT policy is DROP and only loopback traffic is accepted, so no multicast is delivered.
    network:
      nodes:
        n:
          firewall:
            iptables: ["-P INPUT DROP", "-A INPUT -i lo -j ACCEPT"]
    expect:
      - {deliver: totem, result: none}
  rules-of-the-wiki:
    role: fix
    about: The two rules from the wiki are added, and multicast is delivered without interruption.
    network:
      nodes:
        n:
          firewall:
            iptables: |
              iptables -P INPUT DROP
              iptables -A INPUT -i lo -j ACCEPT
              iptables -A INPUT -m addrtype --dst-type MULTICAST -j ACCEPT
              iptables -A INPUT -p udp -m state --state NEW -m multiport –dports 5404,5405 -j ACCEPT
    expect:
      - {deliver: totem, result: all}

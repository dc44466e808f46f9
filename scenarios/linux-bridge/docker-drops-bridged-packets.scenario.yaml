# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Docker's FORWARD policy drops the traffic of bridged guests
source:
  - "Linux, net/bridge/br_netfilter_hooks.c: bridged IP packets traverse the FORWARD chain if bridge-nf-call-iptables
    is 1"
symptom: unicast is also lost between the same hosts
about: >-
  With br_netfilter loaded, the IP packets that vmbr0 forwards traverse the host's FORWARD chain, whose policy Docker
  sets to DROP. The host's own packets are not forwarded, so they pass.
speed: 10
duration: 20s
network:
  switches:
    sw1: {profile: cisco-catalyst, querier: on}
  bridges:
    pve1-vmbr0:
      forward_firewall:
        iptables: |
          -P FORWARD DROP
          -N DOCKER-USER
          -A DOCKER-USER -j RETURN
          -A FORWARD -j DOCKER-USER
          -A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
          -A FORWARD -i docker0 -j ACCEPT
  links:
    - [pve1-vmbr0, sw1]
  nodes:
    pve1: {on: pve1-vmbr0}
    guest: {on: pve1-vmbr0}
    server: {on: sw1}
traffic:
  totem: {mesh: [pve1, guest, server], group: 239.192.3.20}
expect:
  - {deliver: totem, senders: [pve1, server], to: [pve1, server], result: all}
variants:
  policy-drop:
    role: fault
    about: The guest and the server exchange neither multicast nor unicast.
    expect:
      - {deliver: totem, senders: [guest, server], to: [guest, server], result: none}
      - {deliver: totem, by: unicast, senders: [guest, server], to: [guest, server], result: none}
  bridge-accepted:
    role: fix
    about: "`iptables -I DOCKER-USER -i vmbr0 -o vmbr0 -j ACCEPT` accepts the packets that vmbr0 forwards."
    network:
      bridges:
        pve1-vmbr0:
          forward_firewall:
            iptables: |
              -P FORWARD DROP
              -N DOCKER-USER
              -A DOCKER-USER -i vmbr0 -o vmbr0 -j ACCEPT
              -A DOCKER-USER -j RETURN
              -A FORWARD -j DOCKER-USER
              -A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
              -A FORWARD -i docker0 -j ACCEPT
    expect:
      - {deliver: totem, result: all}
      - {deliver: totem, by: unicast, result: all}

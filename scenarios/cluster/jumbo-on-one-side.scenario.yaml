# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Corosync sends jumbo frames across a trunk that does not support them
source:
  - "corosync.conf(5), netmtu: the ring re-forms repeatedly if a device does not support large frames"
symptom: small packets are delivered, but large packets are lost
about: >-
  Every node has an MTU of 9000 and corosync is configured to use it, but the path to the second switch is limited to
  1500 bytes. The ring forms because membership messages are small. The first large message is dropped between the
  switches, so the ring stalls. It breaks only after 2500 rotations of the token, which can take many minutes.
speed: 100
duration: 90s
network:
  mtu: 9000
  switches: {sw1: {profile: juniper-ex, querier: on}, sw2: {profile: juniper-ex}}
  links: [{between: [sw1, sw2]}]
  nodes: {n: {count: 4, on: [sw1, sw2]}}
traffic:
  ring: {corosync: all, cluster_name: pve, netmtu: 8982, messages: 2/s, size: 8000}
variants:
  trunk-of-1500:
    role: fault
    about: The trunk has an MTU of 1500, so large messages are lost and the ring stalls.
    network: {links: [{between: [sw1, sw2], mtu: 1500}]}
    expect:
      - {cluster: ring, at: 85s, since: 10s, longest_pause: {at_least: 10s}}
  jumbo-everywhere:
    role: fix
    about: Every link has an MTU of 9000, and the ring is stable.
    expect:
      - {cluster: ring, at: 85s, ring: whole, quorate: all, since: 10s, new_rings: 0}
  netmtu-1500:
    fixes: trunk-of-1500
    about: The trunk keeps its MTU of 1500, but corosync uses the default `netmtu` of 1500, so the ring is stable.
    traffic: {ring: {netmtu: 1500}}
    expect:
      - {cluster: ring, at: 85s, ring: whole, quorate: all, since: 10s, new_rings: 0}

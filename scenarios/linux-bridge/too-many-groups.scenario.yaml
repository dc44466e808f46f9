# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A Linux bridge disables snooping when its group table overflows
source:
  - "freifunk-gluon pull request 688 and issue 278: Multicast hash table maximum of 512 reached, disabling snooping"
  - "Measured on Linux 6.18: above mcast_hash_max, the bridge disables snooping on all ports"
symptom: hosts receive multicast that is not intended for them
about: >-
  A Linux bridge can track up to `mcast_hash_max` groups. The default is 4096 since Linux 5 and was 512 before that;
  this scenario lowers it to 32. When one more group is joined, the kernel logs a message, disables snooping and floods
  all multicast from then on.
speed: 20
duration: 60s
network:
  bridges:
    vmbr0: {querier: on}
  nodes:
    n: {count: 2, on: vmbr0}
    bystander: {count: 2, on: vmbr0}
traffic:
  known: {groups: 239.192.1.1-239.192.1.32, senders: n1, receivers: n2, rate: 1/s}
  one-more: {group: 239.192.1.33, senders: n1, receivers: none, rate: 1/s}
timeline:
  - {at: 30s, name: joins, join: {node: n2, stream: one-more}}
expect:
  - {deliver: known, result: all}
  - {load: bystander, stream: known, from: 15s, until: joins, at_most: 0%, why: The bridge snoops.}
variants:
  full-table:
    role: fault
    about: The table is limited to 32 groups, so after the 33rd join, non-members receive all multicast traffic.
    network: {bridges: {vmbr0: {most_groups: 32}}}
    expect:
      - {load: bystander, stream: known, from: joins + 3s, at_least: 100%}
  larger-table:
    role: fix
    about: With `ip link set vmbr0 type bridge mcast_hash_max 4096`, all groups fit and the bridge keeps snooping.
    expect:
      - {load: bystander, stream: known, from: joins + 3s, at_most: 0%}
      - {deliver: one-more, from: joins + 3s, result: all}

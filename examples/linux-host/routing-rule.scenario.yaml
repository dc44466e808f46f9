# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A routing rule sends the cluster's packets to a table without the cluster network
source: "ip-rule(8): rules are scanned by priority, before the main table at 32766"
symptom: one node cannot reach its peers, although ip route shows the correct route
about: >-
  n3 has its address on a bridge, as a hypervisor does. A rule for another network matches that address too, and
  selects a table that rejects every destination.
duration: 2s
network:
  switches: {sw1: {profile: linux-bridge, snooping: off}}
  nodes:
    n: {count: 2, on: sw1, address: 10.0.0.1/24}
    n3:
      nics: {ens18: {on: sw1, address: 10.0.0.3/24}}
      linux:
        managed: off
        commands:
          - ip link add name vmbr0 type bridge
          - ip link set ens18 master vmbr0 up
          - ip link set vmbr0 up
          - ip address add 10.0.0.3/24 dev vmbr0
          - ip route add unreachable default table 100
          - ip rule add from 10.0.0.0/8 lookup 100 priority 1000
traffic:
  heartbeat: {mesh: all, group: 239.192.0.1, interval: 100ms}
expect:
  - {deliver: heartbeat, senders: [n1], to: [n2], result: all}
variants:
  wide-rule:
    role: fault
    about: The kernel of n3 rejects every packet to its peers.
    expect:
      - {deliver: heartbeat, by: unicast, senders: [n3], result: none, from: 1s}
  main-table-first:
    role: fix
    about: A rule with a higher priority selects the main table for the cluster network.
    timeline:
      - {at: 0s, linux: {node: n3, commands: [ip rule add to 10.0.0.0/24 lookup main priority 900]}}
    expect:
      - {deliver: heartbeat, result: all, from: 1s}
      - {deliver: heartbeat, by: unicast, result: all, from: 1s}

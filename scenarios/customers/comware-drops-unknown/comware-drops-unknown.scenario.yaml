# yaml-language-server: $schema=../../../schema/scenario.schema.json
scenario: A Comware stack with drop-unknown and no querier drops the cluster's multicast after 260 s
source: A fictional customer case, based on problems reported in forums
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  The VLAN has snooping with `drop-unknown`, as a hardening guide recommends, but it has no querier. The memberships
  expire after 260 s, and the switch then drops the group as unknown multicast. Without `drop-unknown`, the switch would
  flood the group and the missing querier would go unnoticed.
speed: 100
duration: 400s
network:
  subnet: 10.71.0.0/24
  switches:  # imported from the configurations; updated when you run mcast import again
    hall-a:  # H3C or HPE Comware
      profile: comware
      vlans: {71: {snooping: on, unregistered: router-ports, newest_version: 3}}
      ports:
        GigabitEthernet1/0/1: {vlan: 71, lines: {port: "hall-a.cfg:40", vlan: "hall-a.cfg:43"}}
        GigabitEthernet1/0/2: {vlan: 71, lines: {port: "hall-a.cfg:46", vlan: "hall-a.cfg:49"}}
        GigabitEthernet2/0/1: {vlan: 71, lines: {port: "hall-a.cfg:57", vlan: "hall-a.cfg:60"}}
        GigabitEthernet2/0/2: {vlan: 71, lines: {port: "hall-a.cfg:63", vlan: "hall-a.cfg:66"}}
  nodes:
    db1: {on: "hall-a:GigabitEthernet1/0/1", address: 10.71.0.11}  # GigabitEthernet1/0/1 of hall-a: db1 eno1
    db2: {on: "hall-a:GigabitEthernet1/0/2", address: 10.71.0.12}  # GigabitEthernet1/0/2 of hall-a: db2 eno1
    db3: {on: "hall-a:GigabitEthernet2/0/1", address: 10.71.0.13}  # GigabitEthernet2/0/1 of hall-a: db3 eno1
    db4: {on: "hall-a:GigabitEthernet2/0/2", address: 10.71.0.14}  # GigabitEthernet2/0/2 of hall-a: db4 eno1
traffic:
  totem: {group: 239.192.3.20, port: 5405, rate: 1/s}
expect:
  - {deliver: totem, until: 250s, result: all}
variants:
  as-found:
    role: fault
    about: With the customer's configuration, there is no querier and multicast stops after about 260 s.
    expect:
      - {stops: totem, between: [255s, 275s]}
  healed:
    role: fix
    about: The querier is enabled in VLAN 71, and multicast is delivered without interruption.
    network: {switches: {hall-a: {vlans: {71: {querier: on}}}}}
    expect:
      - {deliver: totem, result: all}

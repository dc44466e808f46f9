# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A storm control level of 0 blocks all multicast from a port
source:
  - "Cisco, Catalyst 3750 command reference, storm-control: level 0 blocks all multicast except BPDU and CDP frames"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  `storm-control multicast level 0.00` looks as if it disabled the feature, but it sets a limit of zero. The port drops
  the node's datagrams and its membership reports.
speed: 10
duration: 20s
network:
  switches:
    sw1:
      profile: cisco-catalyst
      querier: on
      storm_control: {Gi1/0/3: 0/s}
      ports: {Gi1/0/1: {}, Gi1/0/2: {}, Gi1/0/3: {}}
  nodes:
    n1: {on: "sw1:Gi1/0/1"}
    n2: {on: "sw1:Gi1/0/2"}
    n3: {on: "sw1:Gi1/0/3"}
traffic:
  totem: {mesh: [n1, n2, n3], group: 239.192.3.20}
expect:
  - {deliver: totem, by: unicast, result: all}
variants:
  level-zero:
    role: fault
    about: n3 is cut off from the group in both directions.
    expect:
      - {deliver: totem, senders: n3, result: none}
      - {deliver: totem, to: n3, result: none}
      - {deliver: totem, senders: [n1, n2], to: [n1, n2], result: all}
  higher-level:
    role: fix
    about: "`storm-control multicast level pps 1k` leaves room for the cluster's traffic."
    network: {switches: {sw1: {storm_control: {Gi1/0/3: 1000/s}}}}
    expect:
      - {deliver: totem, result: all}

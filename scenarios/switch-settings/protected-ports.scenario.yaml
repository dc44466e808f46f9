# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Two nodes on protected ports cannot reach each other
source:
  - "Cisco, Catalyst 2960-X Security Configuration Guide, Protected Ports: no unicast, multicast or broadcast passes
    between them"
symptom: unicast is also lost between the same hosts
about: >-
  All server ports have `switchport protected`. The setting is local to one switch, so it separates n1 from n2 but does
  not affect n3 on the other switch.
speed: 10
duration: 20s
network:
  switches:
    sw1:
      profile: cisco-catalyst
      querier: on
      ports:
        Gi1/0/1: {protected: on}
        Gi1/0/2: {protected: on}
    sw2:
      profile: cisco-catalyst
      ports:
        Gi1/0/1: {protected: on}
  links:
    - [sw1, sw2]
  nodes:
    n1: {on: "sw1:Gi1/0/1"}
    n2: {on: "sw1:Gi1/0/2"}
    n3: {on: "sw2:Gi1/0/1"}
traffic:
  totem: {mesh: [n1, n2, n3], group: 239.192.3.20}
expect:
  - {deliver: totem, senders: n3, result: all}
  - {deliver: totem, to: n3, result: all}
variants:
  protected:
    role: fault
    about: n1 and n2 exchange neither multicast nor unicast.
    expect:
      - {deliver: totem, senders: [n1, n2], to: [n1, n2], result: none}
      - {deliver: totem, by: unicast, senders: [n1, n2], to: [n1, n2], result: none}
  unprotected:
    role: fix
    about: "`no switchport protected` on one of the two ports connects the nodes."
    network: {switches: {sw1: {ports: {Gi1/0/2: {protected: off}}}}}
    expect:
      - {deliver: totem, result: all}
      - {deliver: totem, by: unicast, result: all}

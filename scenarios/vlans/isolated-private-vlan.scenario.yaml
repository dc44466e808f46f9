# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The nodes are in an isolated private VLAN
source:
  - "RFC 5517, sections 2 and 3: isolated ports reach only promiscuous ports, and trunks extend the isolation to other switches"
symptom:
  - every node reaches the gateway, but no node reaches another
  - unicast fails too
about: >-
  A hosting network puts its servers in isolated VLAN 41 under primary VLAN 40. Frames keep their secondary VLAN on the
  trunk, so nodes on different switches are separated too. Only the gateway on the promiscuous port is reachable.
speed: 10
duration: 20s
network:
  switches:
    sw1:
      profile: cisco-catalyst
      vlans:
        40: {querier: on}
        41: {private: {type: isolated, primary: 40}}
      ports:
        Gi1/0/1: {vlan: 41}
        Gi1/0/2: {vlan: 41}
        Gi1/0/24: {vlan: 40, promiscuous: on}
        Gi1/0/48: {mode: trunk}
    sw2:
      profile: cisco-catalyst
      vlans:
        40: {}
        41: {private: {type: isolated, primary: 40}}
      ports:
        Gi1/0/1: {vlan: 41}
        Gi1/0/48: {mode: trunk}
  links:
    - ["sw1:Gi1/0/48", "sw2:Gi1/0/48"]
  nodes:
    n1: {on: "sw1:Gi1/0/1"}
    n2: {on: "sw1:Gi1/0/2"}
    n3: {on: "sw2:Gi1/0/1"}
    gateway: {on: "sw1:Gi1/0/24"}
traffic:
  totem: {mesh: [n1, n2, n3, gateway], group: 239.192.3.20}
expect:
  - {deliver: totem, senders: gateway, result: all}
  - {deliver: totem, to: gateway, result: all}
variants:
  isolated:
    role: fault
    about: The nodes exchange neither multicast nor unicast.
    expect:
      - {deliver: totem, senders: [n1, n2, n3], to: [n1, n2, n3], result: none}
      - {deliver: totem, by: unicast, senders: [n1, n2, n3], to: [n1, n2, n3], result: none}
  community:
    role: fix
    about: "`private-vlan community` on both switches lets the ports of VLAN 41 reach each other."
    network:
      switches:
        sw1: {vlans: {41: {private: {type: community}}}}
        sw2: {vlans: {41: {private: {type: community}}}}
    expect:
      - {deliver: totem, result: all}
      - {deliver: totem, by: unicast, result: all}

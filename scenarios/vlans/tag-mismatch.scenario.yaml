# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A node tags its frames, but its switch port is an access port
source:
  - "HP 6120 guide, VLAN Operating Rules: a port drops a tagged packet unless it is a tagged member of that VLAN"
symptom:
  - some hosts receive no multicast while the others are unaffected
  - unicast is also lost between the same hosts
about: >-
  The node has its address on a VLAN interface such as eno1.40, and its switch port is an untagged member of VLAN 40.
  Both configurations name the same VLAN and the link is up, but each end discards the frames of the other.
speed: 50
duration: 40s
network:
  switches:
    alder:
      profile: hp-procurve
      vlans: {40: {snooping: on, querier: on}}
      ports:
        A1: {mode: trunk, native: none, vlans: 40}
        A2: {mode: trunk, native: none, vlans: 40}
        A3: {vlan: 40}
  nodes:
    n: {count: 3, on: ["alder:A1", "alder:A2", "alder:A3"], vlan: 40, tagged: on}
traffic:
  omping: {mesh: n, group: 239.192.3.20, interval: 1s}
variants:
  untagged-port:
    role: fault
    about: VLAN 40 has `untagged A3`, so n3 is cut off from the other nodes.
    expect:
      - {deliver: omping, from: 15s, result: {matrix: {n1: n2, n2: n1, n3: none}}}
      - {deliver: omping, by: unicast, result: {matrix: {n1: n2, n2: n1, n3: none}}}
  tagged-port:
    role: fix
    about: With `tagged A3`, all nodes reach each other.
    network: {switches: {alder: {ports: {A3: {mode: trunk, vlan: null, native: none, vlans: 40}}}}}
    expect:
      - {deliver: omping, from: 15s, result: all}
      - {deliver: omping, by: unicast, result: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The two ends of a port-channel use different modes
source:
  - 'net-proof.com, "EtherChannel ports suspended (LACP not bundling)": a static or passive end does not start LACP'
  - 'davidsudjiman.wordpress.com, "lacp suspend-individual": Nexus switches suspend a member that receives no LACPDUs'
symptom:
  - the cluster splits into parts that cannot exchange multicast
  - unicast is also lost between the same hosts
about: >-
  LACP bundles links only if at least one end is active and the other end answers. A static port-channel sends no LACPDUs,
  so the LACP end suspends its members. The cables are intact, but the port-channel between the two switches stays down.
speed: 50
duration: 40s
network:
  switches:
    alder:
      profile: cisco-nxos
      vlans: {40: {querier: on}}
      ports:
        Po1: {mode: trunk, members: [Eth1/47, Eth1/48], lacp: active}
    birch:
      profile: cisco-nxos
      vlans: [40]
      ports:
        Po1: {mode: trunk, members: [Eth1/47, Eth1/48], lacp: off}
  nodes:
    n: {count: 3, on: [alder, alder, birch], vlan: 40}
  links:
    - ["alder:Po1", "birch:Po1"]
traffic:
  omping: {mesh: n, group: 239.192.3.20, interval: 1s}
variants:
  static-and-active:
    role: fault
    about: birch has `channel-group 1 mode on`, so the port-channel does not form and n3 is cut off.
    expect:
      - {deliver: omping, from: 15s, result: {matrix: {n1: n2, n2: n1, n3: none}}}
      - {deliver: omping, by: unicast, result: {matrix: {n1: n2, n2: n1, n3: none}}}
  both-active:
    role: fix
    about: With `channel-group 1 mode active` on birch, the port-channel forms.
    network: {switches: {birch: {ports: {Po1: {lacp: active}}}}}
    expect:
      - {deliver: omping, from: 15s, result: all}
      - {deliver: omping, by: unicast, result: all}

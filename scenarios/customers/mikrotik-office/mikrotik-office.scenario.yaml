# yaml-language-server: $schema=../../../schema/scenario.schema.json
scenario: A MikroTik and an ICX switch without a querier cut off one node at once and the others after 260 s
source: A fictional customer case, based on problems reported in forums
symptom:
  - some hosts receive no multicast while the others are unaffected
  - multicast works for a few minutes, then stops on all nodes
about: >-
  Both switches snoop, but neither sends queries: the MikroTik has `multicast-querier=no` and the ICX is in passive
  mode. The MikroTik floods multicast while there is no querier, but the ICX does not, so node-a on the MikroTik never
  receives the other nodes' traffic. After 260 s, the memberships of the two nodes on the ICX expire as well.
speed: 100
duration: 400s
network:
  subnet: 192.168.50.0/24
  switches:  # imported from the configurations; updated when you run mcast import again
    cellar-icx:  # FastIron (Brocade and Ruckus ICX, FCX)
      profile: brocade-icx
      vlans: {1: {snooping: on, querier: off, address: 192.168.50.2}}
      stp: {portfast: off, lines: {mode: cellar-icx.cfg (assumed), forward_delay: cellar-icx.cfg (assumed)}}
      ports:
        ethernet 1/1/1: {lines: {port: "cellar-icx.cfg:18"}}
        ethernet 1/1/2: {lines: {port: "cellar-icx.cfg:21"}}
        ethernet 1/1/24: {lines: {port: "cellar-icx.cfg:27"}}
    office-crs:  # MikroTik RouterOS
      profile: mikrotik
      vlans: {1: {snooping: on, querier: off, mld: {snooping: on}}}
      stp: {mode: rstp, auto_edge: on}
      ports:
        ether2: {mode: trunk, portfast: off, lines: {port: "office-crs.rsc:11", mode: "office-crs.rsc:24"}}
        ether24: {mode: trunk, portfast: off, lines: {port: "office-crs.rsc:14", mode: "office-crs.rsc:29"}}
  nodes:
    node-a: {on: "office-crs:ether2", address: 192.168.50.11}  # ether2 of office-crs: node-a enp3s0
    node-b: {on: "cellar-icx:ethernet 1/1/1", address: 192.168.50.12}  # ethernet 1/1/1 of cellar-icx: node-b enp3s0
    node-c: {on: "cellar-icx:ethernet 1/1/2", address: 192.168.50.13}  # ethernet 1/1/2 of cellar-icx: node-c enp3s0
  links:
    - ["cellar-icx:ethernet 1/1/24", "office-crs:ether24"]  # ethernet 1/1/24 of cellar-icx: office-crs ether24
traffic:
  totem: {group: 239.192.3.20, port: 5405, rate: 1/s}
variants:
  as-found:
    role: fault
    about: With the customer's configuration, node-a receives no multicast, and the other nodes stop receiving at 260 s.
    expect:
      - {deliver: totem, until: 250s, result: {matrix: {node-a: [node-b, node-c], node-b: node-c, node-c: node-b}}}
      - {deliver: totem, from: 280s, result: none}
  healed:
    role: fix
    about: The querier is enabled on the ICX, and all three nodes receive multicast without interruption.
    network: {switches: {cellar-icx: {vlans: {1: {querier: on}}}}}
    expect:
      - {deliver: totem, result: all}
    accept:
      - code: profile-value
        subject: brocade-icx/queries_from_zero
        why: The fix is meant for a switch that sends its queries from its own address.

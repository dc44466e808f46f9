# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The cluster's VLAN is suspended on one switch
source:
  - "Cisco IE 5000 software configuration guide, Configuring VLANs: ports stay assigned to an unusable VLAN and are
    inactive"
symptom:
  - some hosts receive no multicast while the others are unaffected
  - unicast is also lost between the same hosts
about: >-
  The ports and the trunk are configured correctly, but the VLAN itself is suspended on the second switch. That switch
  forwards no frames in the VLAN, even between its own ports. A VLAN that was deleted has the same effect.
speed: 50
duration: 40s
network:
  switches:
    alder:
      profile: cisco-catalyst
      vlans: {40: {querier: on}}
      ports:
        Gi1/0/1: {vlan: 40}
        Gi1/0/2: {vlan: 40}
        Gi1/0/48: {mode: trunk}
    birch:
      profile: cisco-catalyst
      vlans: {40: {state: suspended}}
      ports:
        Gi1/0/1: {vlan: 40}
        Gi1/0/2: {vlan: 40}
        Gi1/0/48: {mode: trunk}
  nodes:
    n: {count: 4, on: ["alder:Gi1/0/1", "alder:Gi1/0/2", "birch:Gi1/0/1", "birch:Gi1/0/2"]}
  links:
    - ["alder:Gi1/0/48", "birch:Gi1/0/48"]
traffic:
  omping: {mesh: n, group: 239.192.3.20, interval: 1s}
variants:
  suspended:
    role: fault
    about: VLAN 40 has `state suspend` on birch, so n3 and n4 cannot even reach each other.
    expect:
      - {deliver: omping, from: 15s, result: {matrix: {n1: n2, n2: n1, n3: none, n4: none}}}
      - {deliver: omping, by: unicast, result: {matrix: {n1: n2, n2: n1, n3: none, n4: none}}}
  active:
    role: fix
    about: With `state active`, all nodes reach each other.
    network: {switches: {birch: {vlans: {40: {state: active}}}}}
    expect:
      - {deliver: omping, from: 15s, result: all}
      - {deliver: omping, by: unicast, result: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The switch port of one node is shut down
source:
  - "IEEE 802.1Q: a port that is administratively disabled neither receives nor forwards frames"
symptom:
  - some hosts receive no multicast while the others are unaffected
  - unicast is also lost between the same hosts
about: >-
  Unused ports are often shut down as a security measure, and a new node is then plugged into one of them. The port has
  the right VLAN, so its configuration looks complete. The node has no link and exchanges no traffic at all.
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
        Gi1/0/3: {vlan: 40, state: down}
  nodes:
    n: {count: 3, on: ["alder:Gi1/0/1", "alder:Gi1/0/2", "alder:Gi1/0/3"]}
traffic:
  omping: {mesh: n, group: 239.192.3.20, interval: 1s}
variants:
  shut:
    role: fault
    about: Gi1/0/3 has `shutdown`, so n3 is cut off from the other nodes.
    expect:
      - {deliver: omping, from: 15s, result: {matrix: {n1: n2, n2: n1, n3: none}}}
      - {deliver: omping, by: unicast, result: {matrix: {n1: n2, n2: n1, n3: none}}}
  enabled:
    role: fix
    about: After `no shutdown`, all nodes reach each other.
    network: {switches: {alder: {ports: {Gi1/0/3: {state: up}}}}}
    expect:
      - {deliver: omping, from: 15s, result: all}
      - {deliver: omping, by: unicast, result: all}

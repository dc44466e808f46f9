# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Two different cluster names hash to the same multicast group
source:
  - "corosync, exec/totemconfig.c: the name is hashed to 16 bits, and the last byte is taken modulo 255"
  - "pve-docs: every cluster on a network needs a unique name"
symptom: a port carries unnecessary traffic
about: >-
  The cluster names node1 and pve39 both map to the group 239.192.12.239. Both clusters work, because they use different
  ports, but every node receives the traffic of both clusters. On the same port, they would disturb each other unless
  they had separate keys.
speed: 100
duration: 60s
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {a: {count: 3, on: sw1}, b: {count: 3, on: sw1}}
traffic:
  first: {corosync: a, cluster_name: node1}
expect:
  - {cluster: first, at: 55s, ring: whole, quorate: [a1, a2, a3]}
variants:
  node1-and-pve39:
    role: fault
    about: The clusters are named node1 and pve39, so the switch forwards their shared group to all six nodes.
    traffic:
      second: {corosync: b, cluster_name: pve39, port: 5407}
    expect:
      - {cluster: second, at: 55s, ring: whole}
      - {switch: sw1, at: 55s, groups: {239.192.12.239: [a, b]}}
  node1-and-pve:
    fixes: node1-and-pve39
    about: The second cluster is named pve, which maps to a different group, so the traffic is kept separate.
    traffic: {second: {cluster_name: pve}}
    expect:
      - {cluster: second, at: 55s, ring: whole}
      - {switch: sw1, at: 55s, groups: {239.192.12.239: a}}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Nodes on two switches without a querier form two separate clusters at boot
source:
  - "RFC 4541 section 2.1.1 (1): reports are forwarded only to router ports"
  - 'Proxmox VE wiki, "Multicast notes": IGMP snooping'
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  Without a querier, neither switch has a router port, so reports do not cross the trunk and neither switch learns about
  the members on the other. Multicast therefore stays on the sender's switch. Each half of the four-node cluster forms
  its own ring at startup, and neither half has quorum.
speed: 100
duration: 60s
network:
  switches: {sw1: {profile: juniper-ex}, sw2: {profile: juniper-ex}}
  links: chain
  nodes: {n: {count: 4, on: [sw1, sw2]}}   # n1 and n3 on sw1, n2 and n4 on sw2
traffic:
  ring: {corosync: all, cluster_name: pve}
variants:
  no-querier:
    role: fault
    about: The network has no querier, so the nodes form two rings of two nodes, both without quorum.
    expect:
      - {cluster: ring, at: 55s, ring: {n1: n3, n2: n4, n3: n1, n4: n2}, quorate: none}
  one-switch-queries:
    role: fix
    about: The querier is enabled on sw1, and all four nodes form one quorate ring.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {cluster: ring, at: 55s, ring: whole, quorate: all}

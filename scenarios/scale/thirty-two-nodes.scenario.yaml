# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A 32-node cluster on a switch without a querier loses multicast after 260 s
source:
  - "Red Hat Knowledgebase, solution 33447"
  - 'Proxmox VE wiki, "Multicast notes": IGMP snooping'
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  Without a querier, the memberships of 32 nodes expire after the same time as those of three nodes. The size of the
  cluster makes no difference. Switches that flood unregistered groups are not affected.
speed: 100
duration: 300s
topology: {use: one-switch, nodes: 32, profile: juniper-ex}
traffic:
  totem: {group: 239.192.3.20, senders: [n1, n32], rate: 30/m}
expect:
  - {deliver: totem, until: 250s, result: all}
variants:
  as-shipped:
    role: fault
    about: The switch has no querier by default, so multicast stops on all nodes after about 260 s.
    expect:
      - {stops: totem, between: [255s, 275s]}
  switch-queries:
    role: fix
    about: The querier is enabled on the switch, and all nodes keep receiving multicast.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, result: all}

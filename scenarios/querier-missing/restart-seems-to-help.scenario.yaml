# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Restarting a node's network restores multicast reception on that node only
source:
  - "Red Hat Knowledgebase, solution 33447: multicast stops some minutes after the cluster was formed"
  - "RFC 9776 section 5.1: a host sends unsolicited reports when it joins a group"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  The network has no querier, so the memberships expire and the cluster fails. An administrator then restarts networking
  on n2, which rejoins the group and sends a new report. The switch forwards the group to n2 again, which looks like a
  fix, but the other nodes still receive nothing. Switches that flood unregistered groups are not affected.
speed: 100
duration: 330s
topology: {use: one-switch, nodes: 4, profile: juniper-ex}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
timeline:
  - {at: 290s, name: restarted, restart_node: n2}
expect:
  - {deliver: totem, until: 250s, result: all}
variants:
  as-shipped:
    role: fault
    about: The switch has no querier by default, so only n2 receives multicast after its restart at 290 s.
    expect:
      - {deliver: totem, from: 278s, until: 288s, result: none}
      - {deliver: totem, after: restarted + 8s, result: {matrix: {n1: n2, n2: none, n3: n2, n4: n2}}}
  switch-queries:
    role: fix
    about: The querier is enabled on the switch, so no membership expires and n2 recovers within 8 s of its restart.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, until: 288s, result: all}
      - {heals: totem, after: restarted, within: 8s}

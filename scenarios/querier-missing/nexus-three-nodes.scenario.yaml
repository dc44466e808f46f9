# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A Cisco Nexus without a querier stops forwarding multicast after a few minutes
source:
  - "Cisco NX-OS, Multicast Routing Configuration Guide, IGMP snooping: optimised multicast flooding"
  - "Red Hat Knowledgebase, solution 33447"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  Three nodes are connected to a Nexus that has snooping enabled but no querier. When their memberships expire, the
  group becomes unregistered. The Nexus forwards unregistered groups only to router ports, and there are none. The
  scenario sets the membership interval to 260 s (RFC 2236 section 8.4) so that the result does not depend on the
  vendor's default.
speed: 100
duration: 300s
network:
  switches:
    sw1: {profile: cisco-nxos, membership_interval: 260s}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  totem: {group: 239.192.204.129, rate: 1/s}
expect:
  - {deliver: totem, until: 250s, result: all}
variants:
  as-shipped:
    role: fault
    about: The querier is disabled, which is the default, and multicast stops after about 260 s.
    expect:
      - {stops: totem, between: [255s, 275s]}
  switch-queries:
    role: fix
    about: "`ip igmp snooping querier 10.77.254.1` enables the querier, and multicast keeps working."
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, result: all}

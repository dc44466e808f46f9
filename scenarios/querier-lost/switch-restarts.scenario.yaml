# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A switch loses its memberships when it restarts
source:
  - "RFC 4541 section 2.1.1: a switch learns memberships from reports, which hosts send in response to queries"
  - "Juniper, Junos OS 13.2, Configuring IGMP Snooping on EX Series Switches"
symptom: multicast does not recover after a restart or a link failure
about: >-
  The switch restarts at 60 s and loses its snooping tables. The hosts do not notice the restart, so they send no
  reports until they receive a query. Without a querier, multicast never recovers. If a router is the querier, recovery
  takes up to 125 s. If the switch is the querier, it sends a query as soon as it starts. Switches that flood
  unregistered groups are not affected.
speed: 100
duration: 300s
topology: {use: one-switch, nodes: 4, profile: juniper-ex}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
timeline:
  - {at: 60s, name: restart, restart_switch: sw1}
expect:
  - {deliver: totem, until: 57s, result: all}
variants:
  no-querier:
    role: fault
    about: The network has no querier, so multicast does not recover after the restart.
    expect:
      - {deliver: totem, after: restart + 5s, result: none}
  router-queries:
    role: fix
    about: A router acts as the querier, and multicast recovers after its next periodic query, at 156 s.
    network: {routers: {r1: {on: sw1}}}
    expect:
      - {deliver: totem, after: restart + 5s, until: 140s, result: none, why: The next query is due at 156 s.}
      - {heals: totem, after: restart, within: 112s}
  switch-queries:
    role: fix
    about: The switch acts as the querier, and multicast recovers within 15 s of the restart.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {heals: totem, after: restart, within: 15s}
    accept:
      - code: profile-value
        subject: juniper-ex/querier_defaults.start_delay
        why: The variant shows a querier that starts at once. A start-up delay adds to the outage.

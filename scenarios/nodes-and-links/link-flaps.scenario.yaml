# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A node receives no multicast after its link has been down for ten seconds
source:
  - "RFC 4541 section 2.1.1 (4): why a switch may send a query when its links change"
  - "Cisco, Catalyst 3750-E guide, Configuring IGMP Snooping: queries after a topology change"
symptom:
  - some hosts receive no multicast while the others are unaffected
  - multicast does not recover after a restart or a link failure
about: >-
  When a port goes down, the switch deletes the memberships that it learned on that port. The host still considers
  itself a member and sends no new report when the link returns, so it receives no multicast until the next query. The
  multicast that it sends is delivered as soon as the link is back.
speed: 100
duration: 200s
topology: {use: one-switch, nodes: 4, profile: juniper-ex}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
timeline:
  - {at: 60s, name: unplugged, link_down: n2}
  - {at: 70s, name: plugged, link_up: n2}
expect:
  - {deliver: totem, until: 57s, result: all}
  - {deliver: totem, senders: n2, after: plugged + 5s, result: all}
variants:
  no-querier:
    role: fault
    about: The network has no querier, so n2 never receives multicast again after its link comes back up.
    expect:
      - {deliver: totem, senders: all but n2, to: n2, after: plugged + 5s, result: none}
  router-queries:
    role: fix
    about: A router acts as the querier, and n2 recovers after the next periodic query, at 156 s.
    network: {routers: {r1: {on: sw1}}}
    expect:
      - {heals: totem, after: plugged, within: 102s, why: The next query is due at 156 s.}
  switch-queries:
    role: fix
    about: The switch is the querier and sends a query when the port comes up, so n2 recovers within 15 s.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {heals: totem, after: plugged, within: 15s}

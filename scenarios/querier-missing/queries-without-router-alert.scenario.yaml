# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Strict hosts ignore queries that lack the Router Alert option
source:
  - "omcproxy pull request 23: switches with an RTL8373 send queries without Router Alert, which were ignored"
  - "RFC 3376 section 9.1: hosts should ignore IGMPv2 and IGMPv3 queries without the Router Alert option"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  IGMP messages must carry the Router Alert option, but this switch omits it from its queries. Linux answers them
  anyway. Hosts that check for the option ignore the queries, so their memberships expire after 260 s.
speed: 100
duration: 330s
network:
  switches: {sw1: {profile: class-c, querier: {router_alert: off}}}
  nodes:
    linux: {count: 2, on: sw1}
    strict: {count: 2, on: sw1, host: {ignores_queries: without-router-alert}}
traffic:
  totem: {group: 239.192.3.20, senders: linux1, rate: 2/s}
expect:
  - {queries: all, count: {at_least: 2}, source: sw1}
  - {deliver: totem, to: linux2, result: all}
variants:
  no-router-alert:
    role: fault
    about: The queries lack Router Alert, so the strict hosts stop receiving multicast after about 260 s.
    expect:
      - {stops: totem, to: [strict1, strict2], between: [248s, 262s]}
  as-the-rfc-has-it:
    role: fix
    about: The queries include Router Alert, as the RFC requires, and all hosts keep receiving multicast.
    network: {switches: {sw1: {querier: {router_alert: on}}}}
    expect:
      - {deliver: totem, result: all}

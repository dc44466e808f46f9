# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: When one host leaves a group, another host on the same switch loses it for two minutes
source:
  - "mrouted issue 42: some switches forward a host's leave but not the resulting group-specific query"
  - "RFC 2236 section 3: if that query is not answered, the group is assumed to have no members"
symptom: multicast stops temporarily and recovers without intervention
about: >-
  Nodes n1 and n2 are on sw2, and n2 leaves the group. sw2 forwards the leave to the router, which sends a
  group-specific query, but sw2 does not forward that query to n1. The upstream switch, sw1, sees the query go
  unanswered and prunes its port to sw2 until the next general query.
speed: 20
duration: 190s
network:
  switches:
    sw1: {profile: class-c}
    sw2: {profile: class-c, group_queries: off}
  links: chain
  routers:
    r1: {on: sw1}
  nodes:
    sender: {on: sw1}
    n: {count: 2, on: sw2}
traffic:
  feed: {group: 239.192.3.20, senders: sender, receivers: n, rate: 2/s}
timeline:
  - {at: 50s, name: left, leave: {node: n2, stream: feed}}  # after all reports for the second query
expect:
  - {deliver: feed, to: n1, from: 15s, until: left, result: all}
  - {deliver: feed, to: n1, from: 170s, result: all}
variants:
  question-goes-no-further:
    role: fault
    about: Switch sw2 drops group-specific queries, so n1 loses the stream from the leave until the next general query.
    expect:
      - {deliver: feed, to: n1, from: left + 5s, until: 140s, result: none}
  question-is-passed-on:
    role: fix
    about: Switch sw2 forwards group-specific queries, so n1 answers and keeps receiving the stream.
    network: {switches: {sw2: {group_queries: on}}}
    expect:
      - {deliver: feed, to: n1, from: left, result: all}
  leave-is-held-back:
    role: fix
    about: With report suppression, sw2 forwards only the last member's leave, so n1 keeps receiving the stream.
    network: {switches: {sw2: {report_suppression: on}}}
    expect:
      - {deliver: feed, to: n1, from: left, result: all}

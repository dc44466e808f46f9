# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: An IGMPv2 querier that ignores the election breaks source-specific multicast
source:
  - "FRRouting issue 6985: all routers on a network kept sending queries, not just the elected querier"
  - "RFC 9776 section 7.2.1: a host that receives an older query reports in that version, without sources"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  Router r1 sends IGMPv3 queries and has the lower address. Router r2 listens for a minute and should then stay silent,
  but it starts sending IGMPv2 queries. The hosts fall back to IGMPv2 reports, which cannot specify a source. The switch
  ignores such reports for source-specific groups, so the memberships expire.
speed: 100
duration: 420s
network:
  switches: {sw1: {profile: class-c, source_filtering: on, any_source_in_ssm: off}}
  routers:
    r1: {on: sw1, querier: {version: 3}}
    r2: {on: sw1, querier: {version: 2, start_delay: 60s}}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  video: {group: 232.1.1.1, senders: n1, receivers: [n2, n3], source_specific: on, rate: 2/s}
expect:
  - {queries: n2, count: {at_least: 3}, version: 3, source: r1}
variants:
  yields-to-nobody:
    role: fault
    about: Router r2 ignores the election and sends IGMPv2 queries, so the stream stops between 280 s and 325 s.
    network: {routers: {r2: {querier: {yields: off}}}}
    expect:
      - {router: r2, at: 100s, querier: 10.77.255.2}
      - {queries: n2, count: {at_least: 3}, version: 2, source: r2}
      - {stops: video, between: [280s, 325s]}
  lowest-address-asks:
    role: fix
    about: Router r2 defers to r1 and sends no queries, so the hosts keep using IGMPv3 and the stream continues.
    expect:
      - {router: r2, at: 100s, querier: 10.77.255.1}
      - {queries: n2, count: 0, source: r2}
      - {deliver: video, result: all}

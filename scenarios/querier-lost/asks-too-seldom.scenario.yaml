# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The query interval is longer than the switch's membership interval
source:
  - "Cisco, Small Business SG300 administration guide: the query interval must match the timers on the switches"
  - "Oracle, Sun SEFOS documentation: ports are purged after 125 s"
symptom: multicast stops temporarily and recovers without intervention
about: >-
  Memberships on the switch expire after 125 s, but the router sends a query only every 300 s (75 s during startup).
  Multicast therefore fails periodically: it stops 125 s after each round of reports and resumes after the next query.
speed: 100
duration: 430s
network:
  switches:
    sw1: {profile: class-c, membership_interval: 125s}
  routers:
    r1: {on: sw1, querier: {query_interval: 300s}}
  nodes:
    n: {count: 4, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
variants:
  every-300s:
    role: fault
    about: The router sends a query every 300 s, so multicast stops at about 200 s and resumes at about 375 s.
    expect:
      - {deliver: totem, until: 182s, result: all}
      - {deliver: totem, from: 218s, until: 358s, result: none}
      - {heals: totem, after: 375s, within: 15s}
  every-60s:
    role: fix
    about: The router sends a query every 60 s, so the memberships are refreshed before they expire.
    network: {routers: {r1: {querier: {query_interval: 60s}}}}
    expect:
      - {deliver: totem, result: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Guests lose their memberships because the switch floods IGMPv2 reports
source:
  - "ovn-org/ovn issue 126: several guests on one host joined a group, and all but one eventually lost it"
  - "RFC 2236 section 3: a host suppresses its own report when it receives another host's report"
  - "RFC 4541 section 2.1.1: reports must go only to router ports, or IGMPv2 hosts suppress each other's reports"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  The switch forwards reports to every port. Only the fastest guest answers each query, because the other IGMPv2 guests
  receive its report and suppress their own. Their memberships expire 260 s after their last report. If the guests are
  equally fast, a different guest answers each time and they lose the group in turn. In this scenario, the same guest
  always answers first.
speed: 100
duration: 340s
network:
  switches: {sw1: {profile: class-c, querier: on, relay_reports_to: all}}
  nodes:
    host: {on: sw1}
    quick: {on: sw1, host: {version: 2}}
    guest: {count: 3, on: sw1, host: {version: 2, extra_delay: 10s}}
traffic:
  totem: {group: 239.192.3.20, senders: host, receivers: all but host, rate: 1/s}
expect:
  - {deliver: totem, to: quick, result: all}
  - {deliver: totem, until: 240s, result: all}
variants:
  reports-flooded:
    role: fault
    about: Reports are flooded to all ports, and every guest except the fastest stops receiving multicast.
    expect:
      - {deliver: totem, to: guest, from: 290s, result: none}
  reports-to-router-ports:
    role: fix
    about: The switch forwards reports only to router ports, so every guest answers and keeps its membership.
    network: {switches: {sw1: {relay_reports_to: router-ports}}}
    expect:
      - {deliver: totem, result: all}
  version-3:
    role: fix
    about: The querier and guests use IGMPv3, in which hosts do not suppress reports, so no membership expires.
    network:
      switches: {sw1: {querier: {version: 3}}}
      nodes: {quick: {host: {version: 3}}, guest: {host: {version: 3}}}
    expect:
      - {deliver: totem, result: all}

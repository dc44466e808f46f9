# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Wireless stations lose multicast behind an access point that converts it to unicast
source:
  - "bridge(8), mcast_to_unicast: use it only on ports where hosts do not suppress each other's reports"
  - "RFC 2236 section 3: a host suppresses its own report when it receives another host's report"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  The access point sends a unicast copy of each datagram to every station that has reported the group. The stations
  receive each other's IGMPv2 reports over the air, so only the fastest station answers a query, and the memberships of
  the others expire. The scenario models the access point as a switch with one port per station.
speed: 100
duration: 340s
network:
  switches:
    sw1: {profile: class-c, querier: on}
    ap: {profile: class-c, relay_reports_to: all}
  links: [[sw1, ap]]
  nodes:
    server: {on: sw1}
    quick: {on: ap, host: {version: 2}}
    station: {count: 3, on: ap, host: {version: 2, extra_delay: 10s}}
traffic:
  stream: {group: 239.192.3.20, senders: server, receivers: all but server, rate: 1/s}
expect:
  - {deliver: stream, to: quick, result: all}
  - {deliver: stream, until: 240s, result: all}
variants:
  stations-hear-each-other:
    role: fault
    about: The stations suppress each other's reports, and all but the fastest stop receiving multicast.
    expect:
      - {deliver: stream, to: station, from: 290s, result: none}
  stations-isolated:
    role: fix
    about: The stations are isolated from each other, so each one answers queries and keeps its membership.
    network: {switches: {ap: {relay_reports_to: router-ports}}}
    expect:
      - {deliver: stream, result: all}
  version-3:
    role: fix
    about: The querier and stations use IGMPv3, in which hosts do not suppress reports, so no membership expires.
    network:
      switches: {sw1: {querier: {version: 3}}}
      nodes: {quick: {host: {version: 3}}, station: {host: {version: 3}}}
    expect:
      - {deliver: stream, result: all}
  sent-as-it-is:
    role: fix
    about: Snooping is disabled on the access point, so it sends multicast unconverted and all stations receive it.
    network: {switches: {ap: {snooping: off}}}
    expect:
      - {deliver: stream, result: all}

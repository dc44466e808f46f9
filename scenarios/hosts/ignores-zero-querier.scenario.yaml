# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A host ignores queries from 0.0.0.0 and loses its membership
source:
  - "QNEthernet issue 79: a device that drops packets from 0.0.0.0 loses its groups"
  - "Zephyr issue 69917: queries from 0.0.0.0 were dropped, so memberships expired"
  - "RFC 4541 section 2.1.1: a switch without an IP address sends queries from 0.0.0.0"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  The switch acts as the querier but has no IP address, so it sends its queries from 0.0.0.0. Linux answers these
  queries, but the IP stack of the host `device` discards them. That host sends a report only when it joins, and its
  membership expires 260 s later.
speed: 100
duration: 320s
network:
  switches:
    sw1: {profile: class-c, querier: {address: 0.0.0.0}}
  nodes:
    n: {count: 2, on: sw1}
    device: {on: sw1, host: {version: 2, ignores_queries: from-zero}}
traffic:
  totem: {group: 239.192.3.20, senders: n1, rate: 1/s}
expect:
  - {deliver: totem, to: n2, result: all}
  - {deliver: totem, to: device, until: 250s, result: all}
variants:
  querier-without-address:
    role: fault
    about: Queries are sent from 0.0.0.0, and the host that ignores them stops receiving after about 260 s.
    expect:
      - {stops: totem, to: device, between: [255s, 280s]}
  querier-with-address:
    role: fix
    about: The querier is given an IP address, so every host answers and multicast keeps working.
    network: {switches: {sw1: {querier: {address: 10.77.254.1}}}}
    expect:
      - {deliver: totem, result: all}

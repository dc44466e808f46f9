# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A router port that expires before the next query interrupts multicast across the trunk
source:
  - "Oracle, Sun SEFOS documentation: router ports are purged after 125 s, which is the usual query interval"
  - "RFC 4541 section 2.1.1: the traffic that is forwarded only to router ports"
symptom: multicast stops temporarily and recovers without intervention
about: >-
  A router on sw2 sends a query every 200 s (50 s during startup), but the router port on sw1 expires after 125 s. The
  memberships stay valid, but sw1 has no entries for the members across the trunk and reaches them only through the
  router port. Those members receive no multicast from sw1 until the next query.
speed: 100
duration: 300s
network:
  switches:
    sw1: {profile: class-c, router_port_interval: 125s, membership_interval: 410s}
    sw2: {profile: class-c, router_port_interval: 410s, membership_interval: 410s}
  links: chain
  routers:
    r1: {on: sw2, querier: {query_interval: 200s}}
  nodes:
    n: {count: 4, on: [sw1, sw2]}   # n1 and n3 on sw1, n2 and n4 on sw2
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, from: 15s, until: 145s, result: all}
  - {deliver: totem, from: 265s, result: all}
variants:
  purged-after-125s:
    role: fault
    about: The router port on sw1 expires after 125 s, and multicast from sw1 to sw2 stops until the next query.
    expect:
      - deliver: totem
        from: 185s
        until: 230s
        result: {matrix: {n1: n3, n2: [n1, n3, n4], n3: n1, n4: [n1, n2, n3]}}
      - {switch: sw1, at: 210s, groups: {239.192.3.20: [n1, n3]}, router_ports: none}
  kept-for-410s:
    role: fix
    about: The router port timeout on sw1 is raised to 410 s, so each query refreshes the port before it expires.
    network: {switches: {sw1: {router_port_interval: 410s}}}
    expect:
      - {deliver: totem, from: 15s, result: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: On Comware 5, the router port expires 20 s before the next query
source:
  - "3Com, Switch 8800 Advanced Software V5 Configuration Guide, page 549: router ports expire after 105 s"
  - "HPE techhub, 12900E command reference: in Comware 7, router ports expire after 260 s"
  - "RFC 2236 section 8.2: the default query interval is 125 s"
symptom: multicast stops temporarily and recovers without intervention
about: >-
  The querier is on the far side of a trunk. A Comware 5 switch keeps the trunk as a router port for 105 s after each
  query, but queries arrive only every 125 s. For the remaining 20 s of each interval, the switch forwards multicast
  only to its local members, and nodes across the trunk receive none of it. An outage of that length is enough to break
  a corosync ring.
speed: 100
duration: 240s
network:
  switches:
    sw1: {profile: comware-5, snooping: on}
    sw2: {profile: comware, snooping: on}
  links: chain
  routers:
    r1: {on: sw2}
  nodes:
    n: {count: 4, on: [sw1, sw2]}   # n1 and n3 on sw1, n2 and n4 on sw2
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
variants:
  asks-every-125s:
    role: fault
    about: The router sends a query every 125 s, and multicast from sw1 to sw2 is lost for 20 s in each interval.
    expect:
      - {deliver: totem, senders: [n1, n3], to: [n2, n4], from: 15s, result: {loss: {at_least: 4%, at_most: 15%}}}
      - {deliver: totem, senders: [n1, n3], to: [n1, n3], from: 15s, result: all}
      - {deliver: totem, senders: [n2, n4], from: 15s, result: all}
  asks-every-60s:
    role: fix
    about: The router sends a query every 60 s, like Comware 5's own querier, so the router port never expires.
    network: {routers: {r1: {querier: {query_interval: 60s}}}}
    expect:
      - {deliver: totem, from: 15s, result: all}
  kept-for-260s:
    role: fix
    about: "`igmp-snooping router-aging-time 260` applies the Comware 7 default, so the router port never expires."
    network: {switches: {sw1: {router_port_interval: 260s}}}
    expect:
      - {deliver: totem, from: 15s, result: all}

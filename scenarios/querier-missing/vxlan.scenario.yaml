# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Guests on two hypervisors lose contact when the VXLAN's group expires on the switch
source:
  - "apache/cloudstack#10934: guests on a multicast VXLAN lose connectivity after five minutes"
  - "RFC 7348 section 4.2: a VXLAN sends broadcast and multicast traffic to a group that each hypervisor joins"
  - "Linux, drivers/net/vxlan/vxlan_multicast.c: the group is joined once, when the device is set up"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  A VXLAN carries the guests' broadcast and multicast traffic, including ARP requests, in a multicast group on the
  underlay network. The underlay has no querier, so the hypervisors' memberships expire and this traffic stops. The
  guests' bridges keep working, as does unicast between guests that already know each other's addresses.
speed: 100
duration: 400s
network:
  switches: {sw1: {profile: juniper-ex}}
  bridges: {br: {count: 2}}
  nodes:
    host: {count: 2, on: sw1}
    guest: {count: 4, on: [br1, br2]}
  vxlans:
    lan5: {group: 239.0.0.5, endpoints: {host: br}}
traffic:
  totem: {group: 239.192.3.20, senders: guest, receivers: guest}
  known: {mesh: guest, group: 239.192.3.21}
expect:
  - {deliver: totem, senders: [guest1, guest3], to: [guest1, guest3], result: all, why: The guests share a bridge.}
  - {deliver: known, by: unicast, result: all}
variants:
  as-shipped:
    role: fault
    about: The switch has no querier by default, so multicast between the hypervisors stops after about 260 s.
    expect:
      - {stops: totem, senders: [guest1, guest3], to: [guest2, guest4], between: [250s, 275s]}
  switch-queries:
    role: fix
    about: The querier is enabled on the underlay switch, and all guests keep receiving multicast.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, result: all}

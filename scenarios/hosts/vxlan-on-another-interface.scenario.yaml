# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: One hypervisor joins the VXLAN group on the wrong interface
source:
  - "apache/cloudstack#5078: the group is joined on the wrong interface, and ARP does not work between hosts"
  - "RFC 7348 section 4.2: each hypervisor joins the group in the network that carries the VXLAN"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  The VXLAN device on the third hypervisor was created on its default-route interface, while the other hypervisors use
  the storage network. Their packets for the group arrive on an interface where the third hypervisor has not joined it,
  and its own packets never reach them.
speed: 50
duration: 30s
network:
  switches:
    office: {profile: class-c, querier: on}
    storage: {profile: class-c, querier: on}
  bridges: {br: {count: 3}}
  nodes:
    host: {count: 3, nics: {eth0: {on: office}, eth1: {on: storage}}}
    guest: {count: 3, on: [br1, br2, br3]}
traffic:
  totem: {group: 239.192.3.20, senders: guest, receivers: guest}
expect:
  - {deliver: totem, senders: [guest1, guest2], to: [guest1, guest2], result: all}
variants:
  default-route:
    role: fault
    about: The VXLAN device of host3 uses the office network, so guest3 receives no multicast.
    network:
      vxlans:
        lan5: {group: 239.0.0.5, endpoints: {host1.eth1: br1, host2.eth1: br2, host3: br3}}
    expect:
      - {deliver: totem, to: guest3, result: none}
  same-network:
    fixes: default-route
    about: All VXLAN devices use eth1 on the storage network, and all guests receive multicast.
    network: {vxlans: {lan5: {endpoints: {host3: null, host3.eth1: br3}}}}
    expect:
      - {deliver: totem, result: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A multihomed host joins the group on its default-route interface instead of the cluster interface
source:
  - "knxd/knxd#198: on a host with eth0 and eth1, the group is joined on only one interface"
  - "threefoldtech/mycelium#115: the default route determines the interface on which a group is joined"
  - "ip(7), IP_ADD_MEMBERSHIP: if no interface is specified, the system chooses one"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  If a program joins a group without specifying an interface, the kernel uses the interface of the default route. In
  this network, the report goes to the office switch, so the cluster switch never learns about the member.
speed: 10
duration: 30s
network:
  switches:
    office: {profile: class-c, querier: on}
    cluster: {profile: class-c, querier: on}
  nodes:
    n: {count: 2, on: cluster}
    two-legs:
      nics:
        eth0: {on: office}
        eth1: {on: cluster}
traffic:
  totem: {group: 239.192.3.20, senders: n, receivers: [n, two-legs]}
expect:
  - {deliver: totem, to: n, result: all}
variants:
  no-interface-named:
    role: fault
    about: The program does not specify an interface, so the multihomed host receives no cluster traffic.
    expect:
      - {deliver: totem, to: two-legs, result: none}
  interface-named:
    role: control
    about: >-
      The program joins on eth1 and receives the traffic. Most programs have an option for this, such as `bindnetaddr`
      in corosync.
    traffic: {totem: {receivers: [n, two-legs.eth1]}}
    expect:
      - {deliver: totem, to: two-legs.eth1, result: all}
  default-route-moved:
    role: fix
    about: >-
      The default route is moved to eth1, and the host receives the traffic. A route for 224.0.0.0/4 has the same effect
      without redirecting other traffic.
    network: {nodes: {two-legs: {default_route: eth1}}}
    expect:
      - {deliver: totem, to: two-legs, result: all}

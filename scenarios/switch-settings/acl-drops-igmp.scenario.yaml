# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A port ACL permits the cluster's traffic but not IGMP
source:
  - "Dell, N-Series User's Guide, Access Control Lists: ingress ACLs take priority over control traffic, and end with an implicit deny"
symptom:
  - one node receives no multicast, although the others receive its packets
  - unicast works
about: >-
  The inbound ACL of one server port permits UDP and TCP. Its implicit deny drops the node's membership reports before
  snooping sees them, so the switch never forwards the group to that port.
speed: 10
duration: 30s
network:
  switches:
    sw1:
      profile: class-b
      querier: on
      acls:
        SERVERS:
          - {action: permit, protocol: tcp}
          - {action: permit, protocol: udp, destination_ports: 5404-5406}
      ports:
        Gi1/0/1: {}
        Gi1/0/2: {}
        Gi1/0/3: {acl_in: SERVERS}
  nodes:
    n1: {on: "sw1:Gi1/0/1"}
    n2: {on: "sw1:Gi1/0/2"}
    n3: {on: "sw1:Gi1/0/3"}
traffic:
  totem: {mesh: [n1, n2, n3], group: 239.192.3.20, port: 5405}
expect:
  - {deliver: totem, by: unicast, result: all}
  - {deliver: totem, to: [n1, n2], result: all}
variants:
  implicit-deny:
    role: fault
    about: The ACL has no entry for IGMP, so n3 receives nothing.
    expect:
      - {deliver: totem, to: n3, result: none}
  igmp-permitted:
    role: fix
    about: "`permit igmp any any` lets the reports reach the switch."
    network:
      switches:
        sw1:
          acls:
            SERVERS:
              - {action: permit, protocol: igmp}
              - {action: permit, protocol: tcp}
              - {action: permit, protocol: udp, destination_ports: 5404-5406}
    expect:
      - {deliver: totem, result: all}

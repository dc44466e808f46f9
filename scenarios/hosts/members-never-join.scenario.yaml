# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Cluster nodes use a multicast group without sending IGMP reports
source:
  - "Check Point sk31934: cluster members send to a multicast address without IGMP, and snooping switches drop it"
  - "RFC 4541 section 2.1.2: unregistered groups are forwarded only to router ports"
symptom: multicast never works, but unicast does
about: >-
  The cluster software relies on the switch flooding multicast: its nodes accept traffic for the group but never send
  IGMP reports. A snooping switch therefore has no member ports for the group and drops its traffic, even if there is a
  querier. Either the nodes must send reports, or the switch must flood unregistered groups. A host that only sends does
  not need to join.
speed: 10
duration: 15s
network:
  switches: {sw1: {profile: class-c, querier: on}}
  nodes:
    n: {count: 4, on: sw1}
traffic:
  cluster: {group: 239.192.3.20, rate: 2/s}
variants:
  members-say-nothing:
    role: fault
    about: The nodes send no IGMP reports, so the switch delivers none of their multicast.
    network: {nodes: {n: {host: {reports: off}}}}
    expect:
      - {deliver: cluster, result: none}
  members-join:
    role: fix
    about: The nodes send IGMP reports, and the switch forwards the group to all of them.
    network: {nodes: {n: {host: {}}}}
    expect:
      - {deliver: cluster, result: all}
  unregistered-flooded:
    fixes: members-say-nothing
    about: The nodes still send no reports, but the switch floods unregistered groups, so multicast is delivered.
    network: {switches: {sw1: {unregistered: flood}}}
    expect:
      - {deliver: cluster, result: all}
  sender-alone-never-joins:
    role: control
    about: Node n1 sends to the group without joining it, and all receivers get its traffic.
    traffic: {cluster: {senders: n1, receivers: all but n1}}
    expect:
      - {deliver: cluster, result: all}

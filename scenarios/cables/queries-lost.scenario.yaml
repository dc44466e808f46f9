# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A trunk that drops only IGMP splits the cluster after a few minutes
source:
  - "RFC 4541 section 2.1.1: a switch learns router ports from queries and member ports from reports"
  - "Cisco 68131: members are on two switches that do not receive each other's reports"
symptom:
  - multicast works for a few minutes, then stops on all nodes
  - the cluster splits into parts that cannot exchange multicast
about: >-
  A filter between two switches, such as storm control or an access list, drops IGMP messages. Multicast keeps working
  until the router port and the memberships that the switches learned across the trunk expire. After that, multicast no
  longer crosses the trunk in either direction. Unicast is never affected. Switches that flood unregistered groups are
  not affected.
speed: 100
duration: 400s
topology: {use: two-switches, nodes: 4, profile: juniper-ex}
network:
  routers: {r1: {on: sw1}}
traffic:
  omping: {mesh: all, group: 239.192.3.20, interval: 1s}
timeline:
  - {at: 40s, name: filter, impair: {between: [sw1, sw2], loss: 100%, only: igmp}}
expect:
  - {deliver: omping, from: 15s, until: 200s, result: all}
  - {deliver: omping, by: unicast, result: all}
  - {deliver: omping, senders: n1, to: n3, from: 15s, result: all}
variants:
  filtered:
    role: fault
    about: The filter is applied at 40 s and stays in place. By 340 s, no multicast crosses the trunk.
    expect:
      - {deliver: omping, senders: n1, to: [n2, n4], after: 340s, result: none}
      - {deliver: omping, senders: n2, to: [n1, n3], after: 340s, result: none}
  filter-removed:
    role: fix
    about: The filter is removed before the next query, which refreshes the entries in time to prevent any loss.
    timeline:
      - {at: 120s, name: removed, repair: [sw1, sw2]}
    expect:
      - {deliver: omping, from: 15s, result: all}

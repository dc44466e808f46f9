# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Open vSwitch drops multicast after 300 s if flooding is disabled and there is no querier
source:
  - "ovs-vswitchd.conf.db(5): mcast-snooping-disable-flood-unregistered, mcast-snooping-aging-time"
  - "Open vSwitch, lib/mcast-snooping.c: entries last for the ageing time after a report, with or without a querier"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  Open vSwitch has no built-in querier. With snooping enabled, a group expires 300 s after its last report and becomes
  unregistered. If `mcast-snooping-disable-flood-unregistered` is set, unregistered groups are forwarded only to router
  ports, and this network has none. The fault is shown with both the real Open vSwitch and its emulation, which runs on
  hosts where Open vSwitch is not installed.
speed: 100
duration: 330s
network:
  switches:
    sw1: {profile: ovs-strict}
  nodes:
    n: {count: 4, on: sw1}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
variants:
  without-querier:
    role: fault
    about: The real Open vSwitch runs without a querier, and multicast stops after about 300 s.
    expect:
      - {deliver: totem, until: 280s, result: all}
      - {deliver: totem, from: 316s, result: none, why: Entries expire 300 s after the initial reports.}
  without-querier-emulated:
    role: fault
    about: The emulated Open vSwitch runs without a querier, and multicast also stops after about 300 s.
    network: {switches: {sw1: {emulated: on}}}
    expect:
      - {deliver: totem, until: 280s, result: all}
      - {deliver: totem, from: 316s, result: none}
  router-asks:
    role: fix
    about: A router connected to the switch sends queries, so the memberships are refreshed and multicast keeps working.
    network: {routers: {r1: {on: sw1}}}
    expect:
      - {deliver: totem, result: all}
  flood-unregistered:
    role: fix
    about: Unregistered groups are flooded, which is the Open vSwitch default, so the expired group reaches every port.
    network: {switches: {sw1: {unregistered: flood}}}
    expect:
      - {deliver: totem, until: 280s, result: all}
      - {deliver: totem, from: 316s, result: all, why: The group is flooded once all entries have expired.}

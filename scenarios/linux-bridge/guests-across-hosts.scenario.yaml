# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Guests on different hypervisors cannot form a cluster because the bridges snoop without a querier
source:
  - "corosync issue 91: guests on KVM bridges do not receive each other's multicast, but udpu works"
  - "alteeve.com, Multicast IGMP Snooping"
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  Each hypervisor has a snooping bridge and runs an old kernel that filters multicast even without a querier. Neither
  bridge has a router port, so the guests' reports never leave their own bridge. As a result, neither bridge forwards
  the group to the guests on the other hypervisor.
speed: 10
duration: 30s
network:
  switches:
    vmbr1: {profile: linux-3.9}
    vmbr2: {profile: linux-3.9}
    sw1: {profile: class-d}
  links: [[vmbr1, sw1], [vmbr2, sw1]]
  nodes:
    # vm1 and vm3 on the first host, vm2 and vm4 on the second. They use IGMPv2, as after an IGMPv2 query.
    vm: {count: 4, on: [vmbr1, vmbr2], igmp_version: 2}
traffic:
  omping: {mesh: vm, group: 239.192.3.20, interval: 1s}
variants:
  bridges-snoop:
    role: fault
    about: Both bridges snoop, so multicast reaches only the guests on the same hypervisor. Unicast works.
    expect:
      - {deliver: omping, result: {matrix: {vm1: vm3, vm2: vm4, vm3: vm1, vm4: vm2}}}
      - {deliver: omping, by: unicast, result: all}
  multicast-snooping-off:
    role: fix
    about: >-
      After `echo 0 > /sys/class/net/vmbr0/bridge/multicast_snooping` on both hypervisors, the bridges flood multicast
      and all guests receive it.
    network: {switches: {vmbr1: {snooping: off}, vmbr2: {snooping: off}}}
    expect:
      - {deliver: omping, result: all}
  querier-on-the-switch:
    role: fix
    about: A querier on the physical switch makes each bridge's uplink a router port, so all guests receive multicast.
    network: {switches: {sw1: {profile: class-c, querier: on}}}
    expect:
      - {deliver: omping, from: 15s, result: all}

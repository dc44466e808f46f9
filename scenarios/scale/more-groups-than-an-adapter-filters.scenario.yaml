# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A virtual machine that joins more than 32 groups receives every group on the switch
source:
  - "VMware, vSphere Networking 6.0, Multicast Filtering Modes: an adapter in basic mode exceeds 32 multicast MAC
    addresses"
symptom: hosts receive multicast that is not intended for them
about: >-
  A vSphere switch in basic filtering mode tracks up to 32 multicast MAC addresses per virtual adapter; this scenario
  lowers the limit to two. When vm1 joins one more group, its adapter receives all multicast on the switch, including
  groups that only other virtual machines have joined.
speed: 20
duration: 60s
network:
  switches:
    vswitch: {profile: vmware-vss, most_groups_per_port: 2, router_ports: r1}
  routers:
    r1: {on: vswitch}
  nodes:
    vm: {count: 3, on: vswitch}
traffic:
  first: {group: 239.192.1.1, senders: vm3, receivers: vm1, rate: 1/s}
  second: {group: 239.192.1.2, senders: vm3, receivers: vm1, rate: 1/s}
  third: {group: 239.192.1.3, senders: vm3, receivers: none, rate: 1/s}
  others: {group: 239.192.9.9, senders: vm3, receivers: vm2, rate: 1/s}
timeline:
  - {at: 30s, name: joins, join: {node: vm1, stream: third}}
expect:
  - {deliver: others, to: vm2, result: all}
  - {load: vm1, stream: others, until: joins, at_most: 0%}
variants:
  above-the-limit:
    role: fault
    about: When vm1 joins a third group at 30 s, it also starts to receive a stream that only vm2 has joined.
    expect:
      - {load: vm1, stream: others, from: joins + 1s, at_least: 100%}
      - {deliver: third, to: vm1, from: joins + 1s, result: all}
  snooping-mode:
    role: fix
    about: A distributed switch in the IGMP/MLD snooping filtering mode forwards only the groups that vm1 has joined.
    network: {switches: {vswitch: {profile: vmware-vds-snooping, most_groups_per_port: 0}}}
    expect:
      - {load: vm1, stream: others, from: joins + 1s, at_most: 0%}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: asmping receives small multicast replies but not large ones
source:
  - "ssmping 0.9.1: asmping -s requests replies of a given size, and reads at most 1024 bytes"
  - "Proxmox VE wiki, Multicast notes: Changing netmtu"
symptom: small packets are delivered, but large packets are lost
about: >-
  A link on the path drops multicast packets larger than 576 bytes. The default asmping test passes because its packets
  are small. Requesting larger replies with `asmping -s` reveals the limit.
speed: 10
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes:
    n1: {on: sw1, impair: {loss: 100%, only: multicast, larger_than: 576, from: n1}}
    n2: {on: sw1}
traffic:
  small: {asmping: n2, server: n1, group: 239.192.3.234, count: 6}
  large: {asmping: n2, server: n1, group: 239.192.3.234, count: 6, size: 800, start: 20s}
expect:
  - {reports: small, loss: {at_most: 20%}, why: The first reply may be sent before the switch learns the member.}
  - {reports: large, by: unicast, loss: {at_most: 0%}, size: 800}
variants:
  narrow:
    role: fault
    about: The link drops large multicast packets, so all 800-byte multicast replies are lost.
    expect:
      - {reports: large, loss: {at_least: 100%}, exit: 1}
  wide:
    role: fix
    about: The size limit is removed, and the 800-byte multicast replies are delivered.
    network: {nodes: {n1: {impair: []}}}
    expect:
      - {reports: large, loss: {at_most: 20%}, size: 800, exit: 0}

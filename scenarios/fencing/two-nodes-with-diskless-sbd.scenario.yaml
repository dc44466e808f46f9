# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: With diskless SBD, the survivor of two nodes resets itself
source:
  - "sbd(8): operation without shared storage"
  - "corosync-qdevice(8): the ffsplit algorithm and sync_timeout"
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  With two_node, each node keeps quorum on its own. SBD cannot tell a failed peer from a split, so it stops feeding the
  watchdog as soon as the peer is missing.
speed: 15
duration: 60s
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}, arbiter: {on: sw1}}
traffic:
  ring: {corosync: n, transport: knet}
timeline:
  - {at: 18s, crash: n1}
variants:
  two-node:
    role: fault
    about: After n1 has crashed, n2 still has quorum, but its watchdog expires.
    traffic: {ring: {two_node: on, fencing: sbd}}
    expect:
      - {cluster: ring, at: 58s, quorate: n2, fenced: n2}
  quorum-device:
    role: fix
    about: A quorum device replaces two_node, and the watchdog timeout exceeds the device's sync_timeout of 30 s.
    traffic: {ring: {quorum_device: arbiter, fencing: {policy: sbd, watchdog: 35s}}}
    expect:
      - {cluster: ring, at: 58s, quorate: n2, fenced: none}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: With the lms algorithm, three nodes cannot lose a node while qnetd is down
source:
  - "corosync-qdevice(8): the lms algorithm has one vote fewer than the nodes"
  - 'Proxmox VE Administration Guide, "Corosync External Vote Support"'
symptom: nodes that are still running lose quorum
about: >-
  The device adds two votes to the three of the nodes, so quorum needs three of five. Without qnetd, every node is
  needed. A cluster with an odd number of nodes is safer without a device.
speed: 10
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 3, on: sw1}, arbiter: {on: sw1}}
traffic:
  ring: {corosync: n, transport: knet}
timeline:
  - {at: 12s, shutdown: arbiter}
  - {at: 25s, crash: n3}
expect:
  - {cluster: ring, at: 22s, ring: whole, quorate: all}
variants:
  with-device:
    role: fault
    about: Nodes n1 and n2 have two of five votes.
    traffic: {ring: {quorum_device: {on: arbiter, algorithm: lms}}}
    expect:
      - {cluster: ring, at: 55s, quorate: none}
  without-device:
    role: fix
    about: Nodes n1 and n2 have two of three votes.
    expect:
      - {cluster: ring, at: 55s, quorate: [n1, n2]}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Packet loss makes a kronosnet link flap
source:
  - "kronosnet 1.25, libknet/host.c: the passive policy selects a link by priority, regardless of loss"
  - "corosync.conf(5), knet_link_priority"
symptom: the cluster forms new rings or drops a working node
about: >-
  The only link to n3 loses half of its frames. With the default timers, one lost ping or pong can take a kronosnet link
  down for several seconds, so a loss of 5% has the same effect, only less often.
speed: 10
duration: 45s
network:
  switches: {sw: {count: 2, profile: class-d}}
  nodes:
    n1: {nics: {eth0: {on: sw1, address: 10.77.0.1/24}, eth1: {on: sw2, address: 10.77.1.1/24}}}
    n2: {nics: {eth0: {on: sw1, address: 10.77.0.2/24}, eth1: {on: sw2, address: 10.77.1.2/24}}}
    n3: {nics: {eth0: {on: sw1, address: 10.77.0.3/24}, eth1: {on: sw2, address: 10.77.1.3/24}}}
traffic:
  ring: {corosync: [n1, n2, n3], cluster_name: pve, transport: knet}
timeline:
  - {at: 10s, impair: {between: [n3, sw1], loss: 50%}}
variants:
  lossy-link:
    role: fault
    about: The link goes down repeatedly, and the nodes form new rings.
    expect:
      - {cluster: ring, at: 44s, since: 9s, new_rings: {at_least: 1}}
  healthy-link-preferred:
    role: fix
    about: A second link with a higher priority carries all messages, and the ring is not affected.
    traffic: {ring: {links: [eth0, {on: eth1, priority: 10}]}}
    expect:
      - {cluster: ring, at: 44s, ring: whole, quorate: all, since: 9s, new_rings: 0}

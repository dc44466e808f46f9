# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Both corosync links use the same switch, so its failure resets every node
source:
  - "Proxmox VE documentation, Cluster Manager, Corosync Redundancy: each link needs its own physical network"
symptom:
  - unicast is also lost between the same hosts
about: >-
  Every node has two interfaces and two corosync links, but both cables lead to sw1. The cluster survives the loss of
  any one cable, so the links appear to be redundant. When sw1 loses power, every node is alone and without quorum,
  and the watchdogs reset all of them. "mcast audit" finds this fault.
speed: 12
duration: 100s
network:
  switches:
    sw1: {profile: class-d}
  nodes:
    n:
      count: 3
      nics:
        eth0: {on: sw1, address: 10.77.0.1/24}
        eth1: {on: sw1, address: 10.77.1.1/24}
traffic:
  ring: {corosync: n, transport: knet, links: [eth0, eth1], fencing: proxmox}
timeline:
  - {at: 20s, power_off: sw1}
expect:
  - {cluster: ring, at: 18s, ring: whole, quorate: all}
variants:
  one-switch:
    role: fault
    about: Both links fail together, and all three nodes are fenced.
    expect:
      - {cluster: ring, at: 98s, ring: split, quorate: none, since: 18s, fenced: all}
  two-switches:
    role: fix
    about: Link 1 has its own switch, so kronosnet moves the traffic to it within seconds.
    network:
      switches: {sw2: {profile: class-d}}
      nodes: {n: {nics: {eth1: {on: sw2}}}}
    expect:
      - {cluster: ring, at: 98s, ring: whole, quorate: all, since: 18s, fenced: none}

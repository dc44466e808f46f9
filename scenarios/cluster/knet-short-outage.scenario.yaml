# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A short outage of the only kronosnet link breaks the ring
source:
  - "kronosnet 1.25, libknet/threads_heartbeat.c: a link needs several pongs to come up again"
  - 'Proxmox VE Administration Guide, "Corosync Redundancy"'
symptom: the cluster forms a new ring after a brief network fault
about: >-
  The link to n3 drops all frames for three seconds, which is less than the token timeout. Kronosnet marks the link as
  down and needs three pongs before it uses the link again, so the token times out after the network has recovered.
speed: 10
duration: 30s
network:
  switches: {sw: {count: 2, profile: class-d}}
  nodes:
    n1: {nics: {eth0: {on: sw1, address: 10.77.0.1/24}, eth1: {on: sw2, address: 10.77.1.1/24}}}
    n2: {nics: {eth0: {on: sw1, address: 10.77.0.2/24}, eth1: {on: sw2, address: 10.77.1.2/24}}}
    n3: {nics: {eth0: {on: sw1, address: 10.77.0.3/24}, eth1: {on: sw2, address: 10.77.1.3/24}}}
traffic:
  ring: {corosync: [n1, n2, n3], cluster_name: pve, transport: knet}
timeline:
  - {at: 12s, silence: {between: [n3, sw1]}}
  - {at: 15s, restore: {between: [n3, sw1]}}
variants:
  one-link:
    role: fault
    about: The cluster uses only eth0, so the nodes lose the token and form a new ring.
    expect:
      - {cluster: ring, at: 29s, ring: whole, since: 10s, new_rings: {at_least: 3}}
  two-links:
    role: fix
    about: A second link on another switch takes over before the token times out.
    traffic: {ring: {links: [eth0, eth1]}}
    expect:
      - {cluster: ring, at: 29s, ring: whole, quorate: all, since: 10s, new_rings: 0}

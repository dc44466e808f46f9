# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A long ping timeout makes the second kronosnet link useless
source:
  - "corosync.conf(5), knet_ping_timeout and knet_ping_interval"
symptom: the cluster forms new rings or drops a working node
about: >-
  The ping timeout of link 0 is longer than the token and consensus timeouts together. When the link fails, Totem drops
  n3 before kronosnet switches to link 1.
speed: 10
duration: 28s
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
variants:
  long-timeout:
    role: fault
    about: Kronosnet waits 20 s before it gives up link 0, and n3 is out of the cluster in the meantime.
    traffic: {ring: {links: [{on: eth0, ping_interval: 1s, ping_timeout: 20s}, eth1]}}
    expect:
      - {cluster: ring, at: 27s, ring: {n1: [n2], n3: n3}, quorate: [n1, n2]}
  default-timeout:
    role: fix
    about: Corosync derives the ping timeout from the token timeout, so link 1 takes over in time.
    traffic: {ring: {links: [eth0, eth1]}}
    expect:
      - {cluster: ring, at: 27s, ring: whole, quorate: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Pacemaker fences a node after a network outage of a few seconds
source:
  - "Pacemaker Explained, Fencing"
  - "corosync.conf(5): several links with kronosnet"
symptom: healthy nodes are fenced or reboot
about: >-
  The link to n3 drops all frames for 15 s. Corosync drops n3 after 8 s, and Pacemaker fences it at once. The Proxmox
  watchdog would tolerate the same outage.
speed: 15
duration: 45s
network:
  switches: {sw: {count: 2, profile: class-d}}
  nodes:
    n1: {nics: {eth0: {on: sw1, address: 10.77.0.1/24}, eth1: {on: sw2, address: 10.77.1.1/24}}}
    n2: {nics: {eth0: {on: sw1, address: 10.77.0.2/24}, eth1: {on: sw2, address: 10.77.1.2/24}}}
    n3: {nics: {eth0: {on: sw1, address: 10.77.0.3/24}, eth1: {on: sw2, address: 10.77.1.3/24}}}
traffic:
  ring: {corosync: [n1, n2, n3], transport: knet, fencing: pacemaker}
timeline:
  - {at: 15s, silence: {between: [n3, sw1]}}
  - {at: 30s, restore: {between: [n3, sw1]}}
expect:
  - {cluster: ring, at: 43s, ring: whole, quorate: all}
variants:
  one-link:
    role: fault
    about: The ring is whole again after the outage, but Pacemaker has already decided to fence n3.
    expect:
      - {cluster: ring, at: 43s, fenced: n3}
  two-links:
    role: fix
    about: Kronosnet moves to a second link within 3 s, so n3 never leaves the ring.
    traffic: {ring: {links: [eth0, eth1]}}
    expect:
      - {cluster: ring, at: 43s, fenced: none}

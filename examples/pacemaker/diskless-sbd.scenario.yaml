# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A node with diskless SBD resets itself when it loses quorum
source: sbd(8)
symptom: healthy nodes are fenced or reboot
about: >-
  The first link of n3 drops all frames. SBD stops feeding the watchdog of a node without quorum, so n3 is reset although no
  other node can reach it.
duration: 70s
network:
  switches: {sw: {count: 2, profile: class-d}}
  nodes:
    n1: {nics: {eth0: {on: sw1, address: 10.77.0.1/24}, eth1: {on: sw2, address: 10.77.1.1/24}}}
    n2: {nics: {eth0: {on: sw1, address: 10.77.0.2/24}, eth1: {on: sw2, address: 10.77.1.2/24}}}
    n3: {nics: {eth0: {on: sw1, address: 10.77.0.3/24}, eth1: {on: sw2, address: 10.77.1.3/24}}}
traffic:
  ring:
    corosync: [n1, n2, n3]
    transport: knet
    tool: system
    fencing: {policy: sbd, tool: system}
timeline:
  - {at: 30s, silence: {between: [n3, sw1]}}
variants:
  one-link:
    role: fault
    expect:
      - {cluster: ring, at: 69s, fenced: n3, quorate: [n1, n2]}
  two-links:
    role: fix
    about: Kronosnet moves to the second link, so n3 keeps its quorum.
    traffic: {ring: {links: [eth0, eth1]}}
    expect:
      - {cluster: ring, at: 69s, fenced: none, ring: whole}

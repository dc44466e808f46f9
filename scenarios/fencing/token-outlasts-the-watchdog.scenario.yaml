# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A long token timeout lets one failed node reset the whole Proxmox cluster
source:
  - "corosync.conf(5): token, token_coefficient and consensus"
  - "Proxmox VE documentation, High Availability, Fencing"
symptom: healthy nodes are fenced or reboot
about: >-
  Corosync delivers no messages until it has dropped a failed node, which takes 2.2 times the token timeout. The other
  nodes still report quorum, but they cannot renew their locks, so their watchdogs expire. About 40 nodes reach the
  same timeout with the default settings.
speed: 50
duration: 130s
topology: {use: one-switch, nodes: 3, profile: class-d}
traffic:
  ring: {corosync: all, cluster_name: pve, transport: knet, fencing: proxmox}
timeline:
  - {at: 45s, crash: n3}
variants:
  long-token:
    role: fault
    about: With a token timeout of 32 s, the ring stalls for 70 s, and n1 and n2 reset themselves.
    traffic: {ring: {token: 32s}}
    expect:
      - {cluster: ring, at: 128s, since: 44s, longest_pause: {at_least: 62s}, fenced: [n1, n2]}
  default-token:
    role: fix
    about: With the default timers, the ring drops n3 after 8 s and continues.
    expect:
      - {cluster: ring, at: 128s, since: 44s, longest_pause: 25s, fenced: none}

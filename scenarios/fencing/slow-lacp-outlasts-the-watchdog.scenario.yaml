# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: One silent member of a slow LACP bond resets the whole Proxmox cluster
source:
  - "Proxmox VE documentation, Cluster Manager, Corosync Over Bonds"
symptom: healthy nodes reboot when another node fails
about: >-
  One of n1's bond members keeps its carrier but drops all frames, so n1 can reach only one of its two peers. The nodes
  cannot agree on a ring, and none of them delivers messages until LACP removes the member.
speed: 30
duration: 130s
network:
  switches: {sw1: {profile: class-d}}
  nodes:
    n: {count: 3, bond: {mode: 802.3ad, on: [sw1, sw1]}}
traffic:
  ring: {corosync: all, cluster_name: pve, transport: knet, fencing: proxmox}
timeline:
  - {at: 20s, silence: {between: ["n1:eno2", sw1]}}
variants:
  slow:
    role: fault
    about: LACP needs 90 s at the default rate, and the watchdogs of all three nodes expire first.
    expect:
      - {cluster: ring, at: 128s, fenced: all}
  fast:
    role: fix
    about: LACP removes the member after 3 s, and the cluster pauses only briefly.
    network: {nodes: {n: {bond: {lacp_rate: fast}}}}
    expect:
      - {cluster: ring, at: 128s, fenced: none}

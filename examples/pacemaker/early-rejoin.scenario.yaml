# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A fenced node rejoins before the fence device has confirmed the reset
source: "Pacemaker Explained, Cluster Options: fence-reaction"
symptom: a node stays out of the cluster after it was fenced
about: >-
  The fence device confirms a reset after 25 s, but n3 boots in 10 s. It has rejoined when the confirmation arrives, so its
  Pacemaker is told that it has just been fenced. Pacemaker then stops itself and corosync, and stays down.
duration: 95s
topology: {use: one-switch, nodes: 3, profile: class-d}
traffic:
  ring:
    corosync: all
    transport: knet
    tool: system
    fencing: {policy: pacemaker, tool: system, power_wait: 25s, boot_time: 10s}
timeline:
  - {at: 30s, silence: {between: [n3, sw1]}}
  - {at: 45s, restore: {between: [n3, sw1]}}
variants:
  fast-boot:
    role: fault
    expect:
      - {cluster: ring, at: 60s, fenced: n3, ring: whole}
      - {cluster: ring, at: 94s, ring: split, quorate: [n1, n2]}
  delayed-start:
    role: fix
    about: The cluster services start only after the confirmation, as they do with a delay in corosync's systemd unit.
    traffic: {ring: {fencing: {boot_time: 35s}}}
    expect:
      - {cluster: ring, at: 94s, fenced: n3, ring: whole, quorate: all}

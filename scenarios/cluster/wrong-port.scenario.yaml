# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: One node has a different mcastport in its corosync.conf
source:
  - "corosync.conf(5): corosync uses mcastport and mcastport - 1"
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  The configuration file was changed on one node and not copied to the others. That node uses a different UDP port and
  forms a single-node ring. Multicast tests pass on any port, because the network itself is working.
speed: 100
duration: 60s
topology: {use: one-switch, nodes: 3, profile: juniper-ex}
network: {switches: {sw1: {querier: on}}}
traffic:
  ring: {corosync: all, cluster_name: pve}
variants:
  n3-differs:
    role: fault
    about: Node n3 uses port 5407, so it is isolated while n1 and n2 form a quorate ring.
    traffic: {ring: {except: {n3: {port: 5407}}}}
    expect:
      - {cluster: ring, at: 55s, ring: {n1: n2, n2: n1, n3: n3}, quorate: [n1, n2]}
  one-file-for-all:
    role: fix
    about: All nodes use the same configuration file and form one quorate ring.
    expect:
      - {cluster: ring, at: 55s, ring: whole, quorate: all}

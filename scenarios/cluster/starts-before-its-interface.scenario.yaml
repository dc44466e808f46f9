# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Corosync starts before its interface is up and forms a single-node cluster
source:
  - "corosync/corosync#36: corosync binds to localhost if the interface is not found"
  - "corosync/corosync#63: InfiniBand comes up slowly, after corosync has already started"
symptom: the cluster splits into parts that cannot exchange multicast
about: >-
  If corosync finds no local address in its configured network, it binds to 127.0.0.1 and runs in isolation. To the
  other nodes, the affected node appears to be disconnected. The scenario models this by keeping the port of n3 down.
speed: 100
duration: 60s
topology: {use: one-switch, nodes: 2, profile: juniper-ex}
network:
  switches: {sw1: {querier: on}}
  nodes: {n3: {on: sw1}}
traffic:
  ring: {corosync: all, cluster_name: pve}
variants:
  interface-comes-later:
    role: fault
    about: The interface of n3 is down when corosync starts, so n1 and n2 form a quorate ring without n3.
    network: {nodes: {n3: {port: down}}}
    expect:
      - {cluster: ring, at: 55s, ring: {n1: n2, n2: n1, n3: n3}, quorate: [n1, n2]}
  interface-first:
    role: fix
    about: With `After=network-online.target`, systemd starts corosync after the network, and all nodes form one ring.
    expect:
      - {cluster: ring, at: 55s, ring: whole, quorate: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A node with a different cipher never joins a kronosnet cluster
source:
  - "corosync.conf(5), crypto_cipher and crypto_hash"
symptom: a node stays alone although the network delivers its packets
about: >-
  Node n3 has an outdated corosync.conf without encryption. Each side discards the other's pings, so the links to n3
  never come up.
speed: 10
duration: 12s
topology: {use: one-switch, nodes: 3, profile: class-d}
traffic:
  ring: {corosync: all, cluster_name: pve, transport: knet, cipher: aes256, hash: sha256}
variants:
  different:
    role: fault
    about: The settings differ, and n3 forms a ring of its own.
    traffic: {ring: {except: {n3: {cipher: none, hash: none}}}}
    expect:
      - {cluster: ring, at: 11s, ring: {n1: [n2], n3: n3}, quorate: [n1, n2]}
  same:
    role: fix
    about: All nodes have the same settings and form one ring.
    expect:
      - {cluster: ring, at: 11s, ring: whole, quorate: all}

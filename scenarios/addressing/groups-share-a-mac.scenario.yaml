# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Two groups map to the same MAC address, so their members receive both streams
source:
  - "RFC 1112 section 6.4: 32 groups map to each multicast MAC address"
  - "RFC 4541 section 2.1.2 (5): forwarding by IP address is recommended because MAC addresses are ambiguous"
  - "Brocade, FastIron Configuration Guide 53-1002494-02, page 1463: groups with the same MAC address share their ports"
symptom: hosts receive multicast that is not intended for them
about: >-
  The groups 239.192.3.20 and 238.64.3.20 differ only in bits that are not mapped into the multicast MAC address. The
  switch therefore keeps a single entry that contains the member ports of both groups. Every host receives the other
  cluster's traffic and silently discards it.
speed: 10
duration: 20s
network:
  switches: {sw1: {profile: brocade-icx, snooping: on, querier: on}}
  nodes:
    red: {count: 2, on: sw1}
    blue: {count: 2, on: sw1}
traffic:
  of-red: {group: 239.192.3.20, senders: red, receivers: red, rate: 2/s}
  of-blue: {group: 238.64.3.20, senders: blue, receivers: blue, rate: 2/s}
expect:
  - {deliver: of-red, result: all}
  - {deliver: of-blue, result: all}
variants:
  one-address:
    role: fault
    about: Both groups have the same MAC address, so each cluster receives all of the other cluster's traffic.
    expect:
      - {load: blue, stream: of-red, at_least: 100%}
      - {load: red, stream: of-blue, at_least: 100%}
  two-addresses:
    role: fix
    about: One cluster moves to a group whose low 23 bits differ, and each cluster receives only its own traffic.
    traffic: {of-blue: {group: 239.192.91.7}}
    expect:
      - {load: blue, stream: of-red, at_most: 0%}
      - {load: red, stream: of-blue, at_most: 0%}

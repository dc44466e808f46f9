# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Two clusters use the same group and receive each other's datagrams
source:
  - "Proxmox VE documentation: clusters with the same name on one network"
  - "corosync.conf(5): mcastaddr"
symptom: hosts receive multicast that is not intended for them
about: >-
  Corosync derives its group address from the cluster name, so two clusters use the same group if their names are
  identical or have the same hash. No traffic is lost, but every node also receives the other cluster's datagrams and
  has to discard them. The logs fill up with messages about failed authentication.
speed: 10
duration: 20s
network:
  switches: {sw1: {profile: class-c, querier: on}}
  nodes:
    red: {count: 2, on: sw1}
    blue: {count: 2, on: sw1}
traffic:
  of-red: {group: 239.192.3.20, senders: red, receivers: red, rate: 2/s}
  of-blue: {group: 239.192.3.20, senders: blue, receivers: blue, rate: 2/s}
variants:
  one-name:
    role: fault
    about: Both clusters have the same name, so each cluster receives all of the other cluster's traffic.
    expect:
      - {deliver: of-red, result: all}
      - {load: blue, stream: of-red, at_least: 100%}
      - {load: red, stream: of-blue, at_least: 100%}
  two-names:
    role: fix
    about: One cluster gets a different name or `mcastaddr`, and each cluster receives only its own traffic.
    traffic: {of-blue: {group: 239.192.91.7}}
    expect:
      - {deliver: of-red, result: all}
      - {load: blue, stream: of-red, at_most: 0%}
      - {load: red, stream: of-blue, at_most: 0%}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A cluster falls apart minutes after its only querier fails
source:
  - "RFC 3376 section 8.4: a membership expires after two query intervals plus the max response time"
  - 'Proxmox VE wiki, "Multicast notes": IGMP snooping'
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  A router is the only querier, and it stops sending queries at 60 s. The cluster keeps working until its memberships
  expire, about four minutes later, so the outage is not obviously related to the router. A switch with its querier
  enabled prevents the outage.
speed: 100
duration: 400s
topology: {use: one-switch, nodes: 3, profile: juniper-ex}
network:
  routers: {r1: {on: sw1, querier: on}}
traffic:
  ring: {corosync: all, cluster_name: pve}
timeline:
  - {at: 60s, name: dies, stop_querier: r1}
expect:
  - {cluster: ring, at: dies + 120s, ring: whole, quorate: all}
variants:
  one-querier:
    role: fault
    about: There is no backup querier, so the memberships expire and the ring splits.
    expect:
      - {cluster: ring, at: 395s, ring: split}
  switch-takes-over:
    role: fix
    about: The querier is also enabled on the switch, so queries continue and the ring stays intact.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {cluster: ring, at: 395s, ring: whole, quorate: all, since: 10s, new_rings: 0}

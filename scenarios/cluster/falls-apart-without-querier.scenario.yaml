# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A cluster on a snooping switch without a querier falls apart after four minutes
source:
  - 'Proxmox VE wiki, "Multicast notes": IGMP snooping'
  - "Red Hat Knowledgebase 33447: retransmit lists and FAILED TO RECEIVE"
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  The ring forms immediately and is quorate for more than four minutes, until the memberships on the switch expire. The
  token is sent by unicast and keeps circulating, so the ring appears intact although no multicast messages are
  delivered. About 40 s later, one node reports FAILED TO RECEIVE and leaves the ring. The others lose the token and
  join the group again, which keeps them together until those memberships expire too.
speed: 100
duration: 330s
topology: {use: one-switch, nodes: 3, profile: juniper-ex}
traffic:
  ring: {corosync: all, cluster_name: pve}
expect:
  - {cluster: ring, at: 250s, ring: whole, quorate: all}
variants:
  no-querier:
    role: fault
    about: The network has no querier, so the ring splits.
    expect:
      - {cluster: ring, at: 325s, ring: split}
  switch-queries:
    role: fix
    about: The querier is enabled on the switch, and the ring stays intact and quorate.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {cluster: ring, at: 325s, ring: whole, quorate: all, since: 10s, new_rings: 0}
      - {reports: ring, loss: {at_most: 5%}}

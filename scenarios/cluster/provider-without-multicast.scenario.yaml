# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A cluster cannot form because the hosting provider blocks multicast
source:
  - 'Proxmox VE wiki, "Multicast notes": not all hosting companies allow multicast traffic'
  - 'Proxmox VE wiki, "Multicast notes": use unicast instead of multicast'
symptom: multicast never works, but unicast does
about: >-
  The provider's network drops every multicast packet, including IGMP queries, so running your own querier does not
  help. The solution is corosync's `udpu` transport, which sends each message to every node by unicast.
speed: 100
duration: 60s
topology: {use: one-switch, nodes: 4, profile: juniper-ex}
network:
  switches: {sw1: {querier: on}}
  nodes: {n: {impair: {loss: 100%, only: multicast}}}
traffic:
  ring: {corosync: all, cluster_name: pve}
variants:
  multicast:
    role: fault
    about: Corosync uses multicast, so the ring is split and no node has quorum.
    expect:
      - {cluster: ring, at: 55s, ring: split, quorate: none}
  unicast:
    role: fix
    about: With `transport="udpu"` and an incremented `config_version` in cluster.conf, all nodes form a stable ring.
    traffic:
      ring:
        config: |
          <?xml version="1.0"?>
          <cluster name="pve" config_version="3">
            <cman keyfile="/var/lib/pve-cluster/corosync.authkey" transport="udpu"/>
            <clusternodes>
              <clusternode name="node1" votes="1" nodeid="1"/>
              <clusternode name="node2" votes="1" nodeid="2"/>
              <clusternode name="node3" votes="1" nodeid="3"/>
              <clusternode name="node4" votes="1" nodeid="4"/>
            </clusternodes>
          </cluster>
    expect:
      - {cluster: ring, at: 55s, ring: whole, quorate: all, since: 20s, new_rings: 0}
      - {reports: ring, by: unicast, loss: {at_most: 5%}}

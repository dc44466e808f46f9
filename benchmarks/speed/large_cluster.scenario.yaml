# mcast run --backend virtual benchmarks/speed/large_cluster.scenario.yaml
scenario: 64 nodes of corosync hold one ring
source: corosync.conf(5), the timeouts of a cluster of that size
speed: 100
duration: 600s
network:
  switches: {sw1: {profile: juniper-ex, querier: on}}
  nodes: {n: {count: 64, on: sw1}}
traffic:
  ring: {corosync: all, messages: 6/m}
expect:
  - {cluster: ring, at: 600s, ring: whole, quorate: all, since: 30s, new_rings: 0}

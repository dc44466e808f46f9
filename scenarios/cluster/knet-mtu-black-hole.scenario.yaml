# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A new MTU black hole stops the cluster's messages while all kronosnet links stay up
source:
  - "kronosnet 1.25, libknet/threads_pmtud.c: an encrypted probe waits for up to 128 ping timeouts"
  - "corosync.conf(5), knet_mtu"
symptom: small packets are delivered, but large packets are lost
about: >-
  After kronosnet has discovered a path MTU of 1500, the trunk starts to drop packets larger than 1300 bytes. Pings and
  the token still pass, so no link goes down. Path MTU discovery needs many minutes to find the new limit.
speed: 10
duration: 30s
network:
  switches: {sw: {count: 2, profile: class-d}}
  links: [{between: [sw1, sw2]}]
  nodes: {n1: {on: sw1}, n2: {on: sw1}, n3: {on: sw2}}
traffic:
  ring: {corosync: all, cluster_name: pve, transport: knet, size: 4000}
timeline:
  - {at: 10s, silence: {between: [sw1, sw2], larger_than: 1300}}
variants:
  discovered-mtu:
    role: fault
    about: Kronosnet keeps sending packets of 1500 bytes, and no message crosses the trunk any more.
    expect:
      - {cluster: ring, at: 29s, since: 8s, longest_pause: {at_least: 10s}}
  fixed-mtu:
    role: fix
    about: With knet_mtu, kronosnet splits messages into packets that the trunk forwards.
    traffic: {ring: {knet_mtu: 1280}}
    expect:
      - {cluster: ring, at: 29s, ring: whole, quorate: all, since: 8s, longest_pause: {at_most: 6s}}

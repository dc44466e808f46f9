# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A firewall blocks the quorum device, which nothing reveals until a node stops
source: "corosync-qdevice(8): the daemon connects to qnetd on TCP port 5403"
symptom: nodes that are still running lose quorum
about: >-
  The host that runs qnetd drops TCP port 5403. While both nodes run, they have two of three votes and the cluster
  looks healthy. When one node is shut down for maintenance, the other node lacks the vote of the device.
speed: 10
network:
  switches: {sw1: {profile: class-d}}
  nodes: {n: {count: 2, on: sw1}, arbiter: {on: sw1}}
traffic:
  ring: {corosync: n, transport: knet, quorum_device: arbiter}
timeline:
  - {at: 15s, shutdown: n1}
expect:
  - {cluster: ring, at: 12s, ring: whole, quorate: all}
variants:
  port-closed:
    role: fault
    about: The nodes cannot connect to qnetd, so n2 is left with one of three votes.
    network:
      nodes: {arbiter: {firewall: {iptables: ["-A INPUT -p tcp --dport 5403 -j DROP"]}}}
    expect:
      - {cluster: ring, at: 40s, quorate: none}
  port-open:
    role: fix
    about: Without the rule, the device votes for n2.
    expect:
      - {cluster: ring, at: 40s, quorate: n2}

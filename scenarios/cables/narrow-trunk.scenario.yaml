# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A trunk that negotiated a tenth of its normal speed drops packets under load
source:
  - "IEEE 802.3 clause 28: auto-negotiation selects the fastest mode that both ends advertise"
  - "corosync issue 330: retransmits under load"
symptom:
  - there is constant partial packet loss
  - unicast is also lost between the same hosts
about: >-
  The link between two switches has negotiated a low speed. This goes unnoticed while the cluster is idle. During a
  backup, the queue on the trunk port overflows, and the switch drops multicast along with all other traffic that
  crosses the trunk.
speed: 10
duration: 40s
topology: {use: two-switches, nodes: 4, profile: juniper-ex}
network:
  switches: {sw: {querier: on}}
traffic:
  token: {group: 239.192.3.20, senders: n1, rate: 1/s, size: 200}
  backup: {group: 239.192.3.21, senders: n1, receivers: [n2, n3], rate: 100/s, size: 1250, start: 20s, stop: 35s}
timeline:
  - {at: 15s, name: renegotiated, impair: {between: [sw1, sw2], rate: 512kbit/s, queue: 30000}}
expect:
  - {deliver: token, from: 15s, until: 20s, result: all}
  - {deliver: backup, to: n3, result: all}
variants:
  slow:
    role: fault
    about: The trunk runs at 512 kbit/s, and the receiver on the far side loses 30% to 70% of the backup stream.
    expect:
      - {deliver: backup, to: n2, from: 22s, until: 34s, result: {loss: {at_least: 30%, at_most: 70%}}}
  full-speed:
    role: fix
    about: The trunk returns to full speed before the backup starts, and no datagrams are lost.
    timeline:
      - {at: 18s, repair: [sw1, sw2]}
    expect:
      - {deliver: backup, to: n2, result: all}
      - {deliver: token, from: 20s, result: all}

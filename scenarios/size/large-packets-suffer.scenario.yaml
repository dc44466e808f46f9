# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Partial loss of large packets causes constant retransmissions without any node failure
source:
  - "corosync issues 330, 622 and 725: lower netmtu if large packets are being lost"
  - "corosync issue 34: packets are larger than the network can carry"
symptom:
  - there is constant partial packet loss
  - small packets are delivered, but large packets are lost
about: >-
  A path drops some large packets but no small ones. Typical causes are an overlay network whose headers exceed the MTU,
  or a network card with faulty buffers. Corosync's small tokens are delivered, so the cluster membership is stable, but
  its messages are retransmitted constantly.
speed: 100
duration: 120s
topology: {use: two-switches, nodes: 4, profile: juniper-ex}
network:
  switches: {sw: {querier: on}}
traffic:
  token: {group: 239.192.3.20, rate: 2/s, size: 200}
  full: {group: 239.192.3.20, port: 5407, rate: 4/s, size: 1472}
timeline:
  - {at: 15s, name: overlay, impair: {between: [sw1, sw2], loss: 30%, larger_than: 1400}}
expect:
  - {deliver: token, from: 15s, result: all}
  - {deliver: full, senders: n1, to: n3, from: 15s, result: all}
variants:
  netmtu-1500:
    role: fault
    about: The nodes send 1500-byte packets, and about 30% of them are lost between the switches.
    expect:
      - {deliver: full, senders: n1, to: [n2, n4], after: overlay + 1s, result: {loss: {at_least: 10%, at_most: 50%}}}
  netmtu-1000:
    role: fix
    about: The nodes send 1000-byte packets (972 bytes of payload and 28 of headers), and none are lost.
    traffic: {full: {size: 972}}
    accept:
      - {code: reduced-traffic, subject: full, why: The lower netmtu makes corosync's packets smaller.}
    expect:
      - {deliver: full, senders: n1, to: [n2, n4], after: overlay + 1s, result: all}

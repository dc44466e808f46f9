# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Storm control drops the cluster's multicast under load
source:
  - "Cisco, Catalyst 3650 command reference, storm-control: multicast above the threshold is blocked"
  - "Dell, PowerConnect M6220 configuration guide, Storm Control: incoming traffic above the threshold is dropped"
symptom:
  - there is constant partial packet loss
  - test results do not match the behaviour of the cluster
about: >-
  Storm control limits each port to 100 incoming multicast packets per second. A test that sends one packet per second
  stays well below the limit and passes. Under load, each node sends 200 packets per second, so half of them are dropped
  and corosync has to retransmit constantly.
speed: 5
duration: 40s
network:
  switches:
    sw1: {profile: cisco-catalyst, querier: on, storm_control: 100/s}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  test: {mesh: n, group: 239.192.3.20, interval: 1s, stop: 18s}
  work: {mesh: n, group: 239.192.3.20, interval: 5ms, start: 20s}
expect:
  - {deliver: test, result: all}
  - {deliver: work, by: unicast, result: all}
variants:
  half-of-it-dropped:
    role: fault
    about: The limit is 100 packets per second, so the test passes but about half of the cluster's multicast is lost.
    expect:
      - {deliver: work, from: 22s, result: {loss: {at_least: 40%, at_most: 60%}}}
  higher-threshold:
    role: fix
    about: "`storm-control multicast level pps 1k` raises the limit above the cluster's rate, and nothing is lost."
    network: {switches: {sw1: {storm_control: 1000/s}}}
    expect:
      - {deliver: work, result: all}
  switched-off:
    role: fix
    about: Storm control is disabled at 25 s, and the loss stops immediately.
    timeline:
      - {at: 25s, name: removed, set: {switch: sw1, storm_control: off}}
    expect:
      - {deliver: work, from: 25500ms, result: all}

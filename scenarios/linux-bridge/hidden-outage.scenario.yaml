# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A shortened membership interval on a Linux bridge causes an outage when the querier fails
source:
  - "Linux, net/bridge/br_multicast.c: multicast_querier_interval 255 s, multicast_membership_interval 260 s"
  - "Measured on Linux 6.18: an outage occurs if the membership interval is shorter than the querier interval"
symptom: multicast stops temporarily and recovers without intervention
about: >-
  A router sends queries at 0 s and 31 s and fails at 60 s. With the default timers, the failure goes unnoticed: the
  bridge times out the querier at 286 s and resumes flooding before the memberships expire at 291 s. With a membership
  interval of 200 s, all memberships have expired by 241 s, and the bridge drops the group until it resumes flooding.
speed: 100
duration: 340s
network:
  bridges:
    vmbr0: {}
  routers:
    r1: {on: vmbr0}
  nodes:
    n: {count: 4, on: vmbr0}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
timeline:
  - {at: 60s, name: dies, stop_querier: r1}
expect:
  - {deliver: totem, until: 215s, result: all}
  - {deliver: totem, from: 320s, result: all}
variants:
  shorter-membership:
    role: fault
    about: The membership interval is 200 s, so multicast stops until the bridge times out the querier.
    network: {bridges: {vmbr0: {membership_interval: 200s}}}
    expect:
      - {deliver: totem, from: 255s, until: 270s, result: none}
  as-shipped:
    role: fix
    about: With the default timers, flooding resumes before the memberships expire and no datagrams are lost.
    expect:
      - {deliver: totem, result: all}

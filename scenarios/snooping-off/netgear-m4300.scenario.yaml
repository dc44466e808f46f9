# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A Netgear M4300 without snooping floods the cluster's traffic to every port
source:
  - 'Proxmox VE wiki, "Multicast notes": Netgear Managed Switches'
  - "Netgear, M4200 and M4300 Series Web Management User Manual"
symptom: hosts receive multicast that is not intended for them
about: >-
  While snooping is disabled, multicast is always delivered, but it adds load to every port in the VLAN. The switch's
  behaviour with snooping enabled is taken from its profile, and the fix sets the timers explicitly so that the result
  does not depend on the profile's defaults.
speed: 100
duration: 300s
network:
  switches:
    sw1: {profile: netgear-m4300, snooping: off}
  nodes:
    n: {count: 4, on: sw1}
    guest: {count: 2, on: sw1}
traffic:
  totem: {group: 239.192.3.20, senders: [n1, n2], receivers: n, rate: 1/s}
expect:
  - {deliver: totem, result: all}
variants:
  snooping-off:
    role: fault
    about: Snooping is disabled, so non-members receive all of the cluster's traffic.
    expect:
      - {load: non-members, at_least: 100%}
  snooping-and-querier:
    role: fix
    about: Snooping and the querier are both enabled, so only the members receive the cluster's traffic.
    network:
      switches: {sw1: {snooping: on, membership_interval: 260s, querier: {version: 2, query_interval: 125s}}}
    expect:
      - {load: non-members, at_most: 0%}
      - {switch: sw1, at: 290s, groups: {239.192.3.20: n}, querier: 10.77.254.1}

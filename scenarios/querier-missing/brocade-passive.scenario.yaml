# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Passive snooping on a Brocade ICX stops multicast if there is no querier
source:
  - "Brocade, FastIron Configuration Guide 53-1002494-02, pages 1461 to 1491: active and passive"
  - 'Proxmox VE wiki, "Multicast notes": Brocade'
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  By default, FastIron does not snoop and floods all multicast. `ip multicast passive` enables snooping without a
  querier, and `ip multicast active` enables snooping with a querier. The scenario sets the membership interval to
  260 s, which corresponds to the `ip multicast age-interval` command.
speed: 100
duration: 300s
network:
  switches:
    sw1: {profile: brocade-icx, membership_interval: 260s}
  nodes:
    n: {count: 4, on: sw1}
    guest: {on: sw1}
traffic:
  totem: {group: 239.192.3.20, senders: [n1, n2], receivers: n, rate: 1/s}
expect:
  - {deliver: totem, until: 250s, result: all}
variants:
  as-shipped:
    role: control
    about: With the factory defaults, snooping is disabled and multicast is flooded to members and non-members.
    expect:
      - {deliver: totem, result: all}
      - {load: non-members, at_least: 100%}
  passive:
    role: fault
    about: In passive mode, the switch snoops but sends no queries, so multicast stops after about 260 s.
    network: {switches: {sw1: {snooping: on}}}
    expect:
      - {stops: totem, between: [255s, 275s]}
  active:
    fixes: passive
    about: In active mode, the switch also sends queries, so multicast keeps working and reaches only the members.
    network: {switches: {sw1: {querier: on}}}
    expect:
      - {deliver: totem, result: all}
      - {load: non-members, at_most: 0%}

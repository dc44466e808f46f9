# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A group that shares a MAC address with 224.0.0.x is flooded despite snooping
source:
  - "bitwalker/swarm issue 1: 230.0.0.x is flooded to all ports of a snooping switch"
  - "Brocade, FastIron Configuration Guide 53-1002494-02, page 1463: forwarding by MAC address"
  - "RFC 1112 section 6.4: 32 groups map to each multicast MAC address"
symptom: hosts receive multicast that is not intended for them
about: >-
  The groups 230.0.0.5 and 224.0.0.5 both map to the MAC address 01:00:5e:00:00:05, and traffic for 224.0.0.x must be
  flooded to every port. A switch that forwards by MAC address cannot distinguish the two groups, so it floods both.
  This affects every group of the form x.0.0.y or x.128.0.y.
speed: 10
duration: 20s
network:
  switches: {sw1: {profile: brocade-icx, snooping: on, querier: on}}
  nodes:
    n: {count: 3, on: sw1}
    bystander: {count: 2, on: sw1}
traffic:
  erlang: {group: 230.0.0.5, senders: n, receivers: n, rate: 2/s}
expect:
  - {deliver: erlang, result: all}
variants:
  alias:
    role: fault
    about: The application uses 230.0.0.5, and hosts that have not joined the group receive all of its traffic.
    expect:
      - {load: bystander, stream: erlang, at_least: 100%}
  another-group:
    role: fix
    about: >-
      The application uses a group whose MAC address does not overlap with 224.0.0.0/24, so only members receive it.
    traffic: {erlang: {group: 230.1.1.5}}
    expect:
      - {load: bystander, stream: erlang, at_most: 0%, why: Snooping must keep the stream from non-members.}
  lookup-by-ip:
    role: fix
    about: The switch forwards by IP address, as RFC 4541 recommends, so only members receive the group.
    network: {switches: {sw1: {lookup: ip}}}
    expect:
      - {load: bystander, stream: erlang, at_most: 0%, why: Snooping must keep the stream from non-members.}

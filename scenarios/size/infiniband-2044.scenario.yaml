# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: IP over InfiniBand in connected mode limits multicast packets to 2044 bytes
source:
  - "Proxmox VE wiki, Multicast notes: Multicast with Infiniband, Changing netmtu"
  - "Red Hat, Configuring IP over InfiniBand: connected mode"
symptom: small packets are delivered, but large packets are lost
about: >-
  The interfaces report an MTU of 65520, but that applies only to unicast. Multicast uses datagram mode, which is
  limited to 2044 bytes, and larger packets are lost. Tests that use small packets or unicast therefore pass.
speed: 100
duration: 40s
topology: {use: one-switch, nodes: 3, profile: juniper-ex}
network:
  mtu: 65520
  switches: {sw1: {querier: on}}
  nodes: {n: {impair: {loss: 100%, only: multicast, larger_than: 2044}}}
traffic:
  token: {group: 239.192.3.20, rate: 1/s, size: 200}
  full: {mesh: all, group: 239.192.3.20, interval: 1s, size: 8972}
expect:
  - {deliver: token, from: 15s, result: all}
  - {deliver: full, by: unicast, from: 15s, result: all}
variants:
  netmtu-9000:
    role: fault
    about: The nodes send 9000-byte packets, which are delivered by unicast but lost by multicast.
    expect:
      - {deliver: full, from: 15s, result: none}
  one-byte-too-many:
    role: fault
    about: A payload of 2017 bytes makes a 2045-byte packet, which exceeds the limit by one byte and is lost.
    traffic: {full: {size: 2017}}
    expect:
      - {deliver: full, from: 15s, result: none}
  netmtu-2044:
    role: fix
    about: A payload of 2016 bytes makes a 2044-byte packet, which fits exactly and is delivered.
    traffic: {full: {size: 2016}}
    accept:
      - {code: reduced-traffic, subject: full, why: The lower netmtu makes corosync's packets smaller.}
    expect:
      - {deliver: full, from: 15s, result: all}
  netmtu-1500:
    role: fix
    about: The nodes send 1500-byte packets, as corosync does by default, and all of them are delivered.
    traffic: {full: {size: 1472}}
    accept:
      - {code: reduced-traffic, subject: full, why: The lower netmtu makes corosync's packets smaller.}
    expect:
      - {deliver: full, from: 15s, result: all}

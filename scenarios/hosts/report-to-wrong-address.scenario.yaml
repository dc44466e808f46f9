# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A device sends its reports to 224.0.0.2 instead of the group address
source:
  - "Zephyr issue 52449 and pull request 52521: IGMPv2 reports went to 224.0.0.2, and a Cisco SG300 forwarded nothing"
  - "RFC 2236 section 9: a report is sent to the address of the group being reported"
  - "FRRouting pull request 19199: a report is dropped if its destination differs from its group"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  The device joins the group and answers every query, but it sends its reports to the wrong destination address. A
  switch that validates the destination ignores these reports, so the device never receives the group. A switch that
  reads only the group field of the report is not affected.
speed: 20
duration: 20s
network:
  switches: {sw1: {profile: class-c, querier: on, checks: [destination]}}
  nodes:
    n: {count: 2, on: sw1}
    device: {on: sw1, host: {version: 2}}
traffic:
  totem: {group: 239.255.10.10, senders: n1, rate: 2/s}
expect:
  - {deliver: totem, to: n2, result: all}
variants:
  wrong-address:
    role: fault
    about: The device sends its reports to 224.0.0.2, so the switch ignores them and the device receives nothing.
    network: {nodes: {device: {host: {reports_to: 224.0.0.2}}}}
    expect:
      - {deliver: totem, to: device, result: none}
  stack-mended:
    role: fix
    about: The device's IP stack is fixed to send reports to the group address, and the device receives multicast.
    expect:
      - {deliver: totem, to: device, result: all}
  switch-does-not-look:
    fixes: wrong-address
    about: The switch does not validate the destination address, so it accepts the reports and forwards the group.
    network: {switches: {sw1: {checks: []}}}
    expect:
      - {deliver: totem, to: device, result: all}

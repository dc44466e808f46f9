# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A switch that requires the Router Alert option drops a device's reports
source:
  - "Dell, N-series user's guide: IGMP snooping checks for Router Alert by default, and the check can be disabled"
  - "RFC 2236 section 2: every message carries the IP Router Alert option"
symptom: some hosts receive no multicast while the others are unaffected
about: >-
  Like many embedded IP stacks, the host `device` omits the Router Alert option from its reports. Most switches accept
  such reports. A switch that checks for the option discards them as invalid, so the device's port never becomes a
  member port.
speed: 20
duration: 20s
network:
  switches: {sw1: {profile: class-c, querier: on, checks: [router-alert]}}
  nodes:
    n: {count: 2, on: sw1}
    device: {on: sw1, host: {router_alert: off}}
traffic:
  totem: {group: 239.192.3.20, senders: n1, rate: 2/s}
expect:
  - {deliver: totem, to: n2, result: all}
variants:
  switch-checks:
    role: fault
    about: The switch requires Router Alert, so the device receives no multicast.
    expect:
      - {deliver: totem, to: device, result: none}
  check-off:
    role: fix
    about: The Router Alert check is disabled on the switch, and the device receives multicast.
    network: {switches: {sw1: {checks: []}}}
    expect:
      - {deliver: totem, to: device, result: all}
  option-sent:
    role: fix
    about: The device includes Router Alert in its reports and receives multicast.
    network: {nodes: {device: {host: {router_alert: on}}}}
    expect:
      - {deliver: totem, to: device, result: all}

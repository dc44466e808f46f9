# yaml-language-server: $schema=../../../schema/scenario.schema.json
scenario: Names that mean nothing, and cables that cannot be
source: made up
network:
  subnet: 10.9.0.0/28
  switches:
    sw: {count: 3, profile: linux-brige}
    hub: {profile: class-c, querier: {max_response: 1h}}
  bridges:
    vmbr0: {profile: class-b}
  routers:
    r: {on: sw9}
  nodes:
    n: {count: 9, on: [sw1, swich2]}
    a: {on: "hub:p1", address: 10.9.0.1}
    b: {on: "hub:p1", address: 10.8.0.1}
    c: {on: "hub:eth0"}
    sw3: {on: hub}
  links:
    - [sw1, sw2]
    - [sw2, sw3]
    - [sw3, sw1]
    - [hub, hub]
    - [sw, hub]
traffic:
  totem: {group: 239.192.0.1, senders: [m1], receivers: all but x9}
  omping: {mesh: a, group: 239.192.0.2}

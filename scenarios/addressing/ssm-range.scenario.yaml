# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: omping fails on a working network because its default group is in the source-specific range
source:
  - "omping: the default group is 232.43.211.234"
  - "RFC 4604 section 3: any-source joins are not allowed in 232.0.0.0/8"
  - "RFC 4607: source-specific multicast"
symptom: test results do not match the behaviour of the cluster
about: >-
  omping joins its default group without specifying a source. A switch or router that follows RFC 4604 ignores such
  joins in 232.0.0.0/8, the range for source-specific multicast (SSM), so the group remains unregistered. The test
  reports a network fault that does not affect the cluster, whose group is in 239.192.0.0/14.
speed: 10
network:
  switches: {sw1: {profile: class-c, querier: {version: 3}, any_source_in_ssm: off}}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  totem: {group: 239.192.73.188, senders: n, receivers: n, rate: 2/s}
  test: {omping: n, count: 20}
expect:
  - {deliver: totem, result: all}
  - {reports: test, by: unicast, loss: {at_most: 0%}}
variants:
  default-group:
    role: fault
    about: omping uses its default group and reports 100% multicast loss, although the cluster works.
    expect:
      - {reports: test, loss: {at_least: 100%}}
  another-group:
    role: fix
    about: "`omping -m 239.192.1.1` selects a group outside the SSM range, and the test passes."
    traffic: {test: {group: 239.192.1.1}}
    expect:
      - {reports: test, loss: {at_most: 5%}}
  lenient-switch:
    role: fix
    about: The switch accepts any-source joins in the SSM range, so the test passes with the default group.
    network: {switches: {sw1: {any_source_in_ssm: on}}}
    expect:
      - {reports: test, loss: {at_most: 5%}}

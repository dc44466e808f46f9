# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The 10,000-packet omping test recommended by Proxmox detects filtered multicast
source:
  - "Proxmox VE documentation for 5.x, pvecm: omping -c 10000 -i 0.001 -F -q must show less than 1% loss"
  - "Proxmox VE wiki, Multicast notes: Using omping"
symptom: multicast never works, but unicast does
about: >-
  This is the first of the two tests in the Proxmox VE documentation. It sends one packet per millisecond, and detects
  multicast that is blocked outright or dropped by a slow network. The test lasts only ten seconds, so it cannot detect
  a missing querier, which causes loss only after memberships expire at 260 s.
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 2, on: sw1}}
traffic:
  fast: {omping: all, group: 239.192.55.50, count: 10000, interval: 1ms}
expect:
  - {reports: fast, by: unicast, loss: {at_most: 1%}, exit: 0}
variants:
  filtered:
    role: fault
    about: The provider's network drops all multicast, and omping reports 100% multicast loss.
    network: {nodes: {n: {impair: {loss: 100%, only: multicast, from: n}}}}
    expect:
      - {reports: fast, loss: {at_least: 100%}}
  querier:
    fixes: filtered
    about: Multicast is not filtered and the switch acts as the querier, so omping reports at most 1% loss.
    network: {nodes: {n: {impair: null}}, switches: {sw1: {querier: on}}}
    expect:
      - {reports: fast, loss: {at_most: 1%}, distance: 0}

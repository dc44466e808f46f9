# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Enabling an IGMPv2 querier cuts off members behind Linux bridges until the second query
source:
  - "Linux, net/bridge/br_multicast.c: br_multicast_querier_exists, and the delay after the first query"
  - "Measured on Linux 6.18 with four nodes, each behind a bridge: 2 of 3 receivers lost all traffic for 20 to 30 s"
  - "RFC 2236 section 3: a host suppresses its own report when it receives another host's report for the group"
symptom: multicast stops temporarily and recovers without intervention
about: >-
  Each node has its own bridge, as in Proxmox VE. Without a querier, the bridges flood, and their tables are empty after
  260 s. After the first query, they keep flooding for 10 s, which includes reports. n4 answers first, so n2 and n3
  suppress their reports and their bridges learn no local member. Both nodes lose multicast until the next query, 31 s
  after the first. In a high-availability cluster, that is long enough for a node to be fenced.
speed: 20
duration: 356s
network:
  switches: {sw1: {profile: class-c, snooping: off}}
  bridges: {vmbr: {count: 4}}
  links: star
  nodes: {n: {count: 4, on: [vmbr1, vmbr2, vmbr3, vmbr4]}, n2: {host: {extra_delay: 3s}}, n3: {host: {extra_delay: 3s}}}
traffic:
  totem: {group: 239.192.3.20, senders: n1, receivers: [n2, n3, n4], rate: 2/s}
expect:
  - {deliver: totem, until: 308s, result: all}
  # Linux can send the second query up to 5 s late at this speed, and n3 then needs up to 13 s to answer.
  - {deliver: totem, from: 352s, result: all}
variants:
  igmp-version-2:
    role: fault
    about: >-
      `echo 1 > /sys/class/net/vmbr1/bridge/multicast_querier` starts an IGMPv2 querier at 300 s, and n2 and n3 lose
      multicast for about 20 s.
    timeline:
      - {at: 300s, name: cure, start_querier: vmbr1}
      - {at: cure + 2s, name: answer, forge: {node: n4, report: {group: 239.192.3.20, version: 2}}}
    expect:
      - {deliver: totem, to: [n2, n3], from: cure + 14s, until: cure + 30s, result: none}
      - {deliver: totem, to: n4, result: all}
  igmp-version-3:
    fixes: igmp-version-2
    about: IGMPv3 is selected first (`echo 3 > multicast_igmp_version`), so every host reports and none is cut off.
    timeline:
      - {replace: cure, with: {at: 300s, set: {switch: vmbr1, querier: {version: 3}}}}
      - {remove: answer}   # n4 sends this report only in answer to an IGMPv2 query
    expect:
      - {deliver: totem, result: {loss: {at_most: 1%}}, why: "A report may arrive just as flooding ends."}
  snooping-off-first:
    fixes: igmp-version-2
    about: >-
      Snooping is first disabled on all bridges (`echo 0 > multicast_snooping`), which leaves any filtering to the
      physical switch. No datagrams are lost.
    timeline:
      - {at: 290s, set: {switch: vmbr1, snooping: off}}
      - {at: 290s, set: {switch: vmbr2, snooping: off}}
      - {at: 290s, set: {switch: vmbr3, snooping: off}}
      - {at: 290s, set: {switch: vmbr4, snooping: off}}
    expect:
      - {deliver: totem, result: all}

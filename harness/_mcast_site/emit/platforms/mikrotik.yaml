title: MikroTik RouterOS
profiles: [mikrotik]
typed: in the terminal; the changes are saved immediately
show:
  section: /{name} export terse
versions: [2, 3]
snoops_first: true

sources:
  outputs: >-
    Device output in the RouterOS manual and in the test data of ntc-templates
  mtu: >-
    MikroTik help, MTU in RouterOS
  snooping: >-
    MikroTik help, Bridge IGMP/MLD snooping
  switching: >-
    MikroTik help, Bridging and Switching (multicast table, hardware offloading)
  ansible: >-
    Ansible, community.routeros, API data (unknown-multicast-flood is enabled by default; storm control
    options)
  remembered: >-
    General knowledge of RouterOS; no documentation was found for these commands

effects:
  - setting: the L2MTU of a port
    matches: [l2mtu]
    within: /interface ethernet
    interrupts: all links
    checks: [link, lag]
    changes: [mtu]
    source: mtu
    verified: true
  - setting: a main property of a bridge
    matches: [igmp-snooping, vlan-filtering, protocol-mode, fast-forward]
    within: /interface bridge
    interrupts: bridge
    checks: [forwarding]
    changes: [snooping on, snooping off]
    source: switching
    verified: true
  - setting: a property of a bond
    matches: [mode, lacp-rate, transmit-hash-policy, link-monitoring, min-links, mii-interval, "(?:up|down)-delay"]
    within: /interface bonding
    interrupts: link
    checks: [link, lag]
    source: remembered
  - setting: the primary port or the ARP monitor of a bond
    matches: [primary, 'arp-(?:interval|ip-targets)', mlag-id]
    within: /interface bonding
    checks: [lag]
    source: remembered

checks:
  querier:
    command: /interface bridge monitor {bridge} once
    source: snooping
    verified: true
  groups:
    command: /interface bridge mdb print
    expected: ["{group}"]
    source: snooping
    verified: true
  lag:
    command: /interface bonding monitor {lag} once
    expected: [lacp-partner-system-id]
    note: The field active-ports must list {members}.
    source: outputs
    verified: true
  link:
    command: /interface ethernet monitor {port} once
    expected: ["status: link-ok"]
    source: outputs
    verified: true
  forwarding:
    command: /interface bridge port monitor [find interface={port}] once
    expected: ["forwarding: yes"]
    source: outputs
    verified: true

changes:
  snooping on:
    lines: /interface bridge set {bridge} igmp-snooping=yes
    undo: /interface bridge set {bridge} igmp-snooping=no
    proof: /interface bridge print
    shows: igmp-snooping=yes
    watch: >-
      this setting applies to all VLANs on the bridge, and also to IPv6; on many switch chips (but not on
      CRS3xx and CRS5xx), it causes all traffic to be forwarded by the CPU
    source: snooping
    verified: true
  querier on:
    lines: /interface bridge set {bridge} multicast-querier=yes
    undo: /interface bridge set {bridge} multicast-querier=no
    proof: /interface bridge monitor {bridge} once
    shows: igmp-querier
    watch: >-
      verify on a neighbouring switch, because this switch never lists itself as the querier; it sends only
      untagged queries, in older releases from 0.0.0.0, so a tagged VLAN needs a querier on another device
    source: snooping
    verified: true
  querier version:
    lines: /interface bridge set {bridge} igmp-version={version}
    undo: /interface bridge set {bridge} igmp-version=2
    proof: /interface bridge print
    source: snooping
    verified: true
  querier interval:
    lines: /interface bridge set {bridge} query-interval={seconds}s
    undo: /interface bridge set {bridge} query-interval=2m5s
    proof: /interface bridge print detail
    watch: adjust membership-interval and querier-interval to match
    source: snooping
    verified: true
  querier max response:
    lines: /interface bridge set {bridge} query-response-interval={seconds}s
    undo: /interface bridge set {bridge} query-response-interval=10s
    proof: /interface bridge print detail
    source: snooping
    verified: true
  router port:
    lines: /interface bridge port set [find interface={port}] multicast-router=permanent
    undo: /interface bridge port set [find interface={port}] multicast-router=temporary-query
    proof: "/interface bridge port monitor [find interface={port}] once"
    shows: "multicast-router: yes"
    source: snooping
    verified: true
  static group:
    - lines: /interface bridge mdb add bridge={bridge} group={group} interface={port} vid={vlan}
      undo: /interface bridge mdb remove [find group={group}]
      proof: /interface bridge mdb print where group={group}
      watch: >-
        this syntax is for RouterOS 7.19 and later; releases 7.7 to 7.18 call the argument "ports" instead of
        "interface"
      source: switching
      verified: true
    - lines: /interface bridge mdb add bridge={bridge} group={group} ports={port} vid={vlan}
      undo: /interface bridge mdb remove [find group={group}]
      proof: /interface bridge mdb print where group={group}
      watch: this syntax is for RouterOS 7.7 to 7.18
      source: switching
      verified: true
  fast leave on:
    lines: /interface bridge port set [find interface={port}] fast-leave=yes
    undo: /interface bridge port set [find interface={port}] fast-leave=no
    proof: /interface bridge port print detail
    watch: use fast leave only if a single host is connected to the port
    source: snooping
    verified: true
  unregistered flooded:
    lines: /interface bridge port set [find interface={port}] unknown-multicast-flood=yes
    undo: /interface bridge port set [find interface={port}] unknown-multicast-flood=no
    proof: /interface bridge port print detail
    ports_only: true
    source: ansible
    verified: true
  mtu:
    lines: |
      /interface ethernet set {port} l2mtu=MORE-THAN-{mtu} mtu={mtu}
      /interface bridge set {bridge} mtu={mtu}
    undo: |
      /interface bridge set {bridge} mtu=1500
      /interface ethernet set {port} mtu=1500
    proof: /interface print
    watch: >-
      the maximum l2mtu depends on the model; note the previous l2mtu, because the undo commands do not restore it
    source: remembered
    verified: false
  storm control:
    lines: /interface ethernet switch port set {port} storm-rate={limit} limit-unknown-multicasts=yes
    undo: /interface ethernet switch port set {port} limit-unknown-multicasts=no
    proof: /interface ethernet switch port print
    watch: >-
      note the previous storm-rate, which also limits broadcasts, because the undo command does not restore it
    source: ansible
    verified: true

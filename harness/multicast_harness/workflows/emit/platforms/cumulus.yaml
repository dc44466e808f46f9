title: Cumulus Linux, configured in /etc/network/interfaces (ifupdown2)
profiles: [cumulus]
typed: in the "iface {bridge}" stanza of /etc/network/interfaces, then run "ifreload -a"
versions: [2, 3]

sources:
  measured: >-
    Tested with ifupdown2 3.0.0, in network namespaces
  manual: >-
    ifupdown2 3.0.0, manual page ifupdown-addons-interfaces

changes:
  snooping off:
    lines: bridge-mcsnoop no
    undo: bridge-mcsnoop yes
    proof: ip -d link show {bridge}
    shows: mcast_snooping 0
    source: measured
    verified: true
  querier on:
    lines: |
      bridge-mcqifaddr yes
      bridge-mcquerier yes
    undo: bridge-mcquerier no
    proof: ip -d link show {bridge}
    shows: mcast_querier 1
    watch: >-
      to set the source address of the queries, add "bridge-igmp-querier-src" to the stanza of the VLAN
      interface
    source: measured
    verified: true
  querier version:
    lines: bridge-igmp-version {version}
    undo: bridge-igmp-version 2
    proof: ip -d link show {bridge}
    shows: mcast_igmp_version {version}
    source: measured
    verified: true
  router port:
    lines: bridge-portmcrouter {port}=2
    undo: bridge-portmcrouter {port}=1
    proof: bridge mdb show dev {bridge}
    source: manual
    verified: true
  fast leave on:
    lines: bridge-portmcfl {port}=1
    undo: bridge-portmcfl {port}=0
    proof: bridge -d link show dev {port}
    watch: use fast leave only if a single host is connected to the port
    source: manual
    verified: true
  mtu:
    lines: mtu {mtu}
    undo: mtu 1500
    proof: ip link show {bridge}
    watch: also add this line to the stanza of each bridge port
    source: manual
    verified: true

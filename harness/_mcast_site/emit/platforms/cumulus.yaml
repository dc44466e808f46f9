title: Cumulus Linux, configured in /etc/network/interfaces (ifupdown2)
profiles: [cumulus]
typed: in the "iface {bridge}" stanza of /etc/network/interfaces, then run "ifreload -a"
versions: [2, 3]

sources:
  measured: >-
    Tested with ifupdown2 3.0.0, in network namespaces
  manual: >-
    ifupdown2 3.0.0, manual page ifupdown-addons-interfaces
  guide: >-
    NVIDIA, Cumulus Linux 5.9, IGMP and MLD Snooping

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
    undo: |
      bridge-mcquerier no
      bridge-mcqifaddr no
    proof: ip -d link show {bridge}
    shows: mcast_querier 1
    source: measured
    verified: true
  querier off:
    lines: bridge-mcquerier no
    undo: bridge-mcquerier yes
    proof: ip -d link show {bridge}
    shows: mcast_querier 0
    source: measured
    verified: true
  querier address:
    lines: |
      # in the "vlan {bridge}.{vlan}" stanza
      bridge-igmp-querier-src {address}
    undo: |
      # in the "vlan {bridge}.{vlan}" stanza, remove the line bridge-igmp-querier-src {address}
    proof: ifquery {bridge}.{vlan}
    shows: bridge-igmp-querier-src {address}
    watch: >-
      this applies to a VLAN-aware bridge; a bridge in traditional mode sends queries from its own address
    source: guide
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
  unregistered restricted:
    lines: |
      # in /etc/cumulus/switchd.conf, then restart switchd
      bridge.unreg_mcast_init = TRUE
      bridge.unreg_v4_mcast_prune = TRUE
      bridge.unreg_v6_mcast_prune = TRUE
    undo: |
      # in /etc/cumulus/switchd.conf, then restart switchd
      bridge.unreg_mcast_init = FALSE
      bridge.unreg_v4_mcast_prune = FALSE
      bridge.unreg_v6_mcast_prune = FALSE
    proof: grep ^bridge.unreg /etc/cumulus/switchd.conf
    watch: >-
      optimised multicast flooding applies to all VLANs and needs a querier; restarting switchd interrupts
      traffic on all ports
    source: guide
    verified: true
  mtu:
    lines: mtu {mtu}
    undo: mtu 1500
    proof: ip link show {bridge}
    watch: also add this line to the stanza of each bridge port
    source: manual
    verified: true

title: Linux bridge, per-VLAN settings
profiles: [linux-bridge, linux-4.20, linux-4.19, linux-3.9]
of_vlans: true
typed: >-
  as root; the changes require VLAN filtering and Linux 5.15 or later, and are lost when the bridge is
  recreated
versions: [2, 3]

sources:
  manual: >-
    iproute2 6.1, manual page bridge(8), bridge vlan global set
  remembered: >-
    General knowledge; the manual page does not document VLAN ranges

changes:
  snooping on:
    lines: |
      ip link set dev {bridge} type bridge mcast_vlan_snooping 1
      bridge vlan global set dev {bridge} vid {vlan} mcast_snooping 1
    undo: bridge vlan global set dev {bridge} vid {vlan} mcast_snooping 0
    proof: bridge -d vlan global show dev {bridge} vid {vlan}
    shows: mcast_snooping 1
    watch: >-
      the undo leaves mcast_vlan_snooping enabled, because other VLANs may need it; reset it to 0 if it was
      disabled before
    source: manual
    verified: true
  querier on:
    lines: |
      ip link set dev {bridge} type bridge mcast_vlan_snooping 1
      bridge vlan global set dev {bridge} vid {vlan} mcast_querier 1
    undo: bridge vlan global set dev {bridge} vid {vlan} mcast_querier 0
    proof: bridge -d vlan global show dev {bridge} vid {vlan}
    shows: mcast_querier 1
    watch: >-
      the undo leaves mcast_vlan_snooping enabled, because other VLANs may need it; reset it to 0 if it was
      disabled before
    source: manual
    verified: true
  querier version:
    lines: bridge vlan global set dev {bridge} vid {vlan} mcast_igmp_version {version}
    undo: bridge vlan global set dev {bridge} vid {vlan} mcast_igmp_version 2
    proof: bridge -d vlan global show dev {bridge} vid {vlan}
    shows: mcast_igmp_version {version}
    source: manual
    verified: true
  querier interval:
    lines: bridge vlan global set dev {bridge} vid {vlan} mcast_query_interval {hundredths}
    undo: bridge vlan global set dev {bridge} vid {vlan} mcast_query_interval 12500
    proof: bridge -d vlan global show dev {bridge} vid {vlan}
    watch: the value is in hundredths of a second
    source: manual
    verified: true
  static group:
    lines: bridge mdb add dev {bridge} port {port} grp {group} vid {vlan} permanent
    undo: bridge mdb del dev {bridge} port {port} grp {group} vid {vlan}
    proof: bridge mdb show dev {bridge}
    source: manual
    verified: true
  all vlans on trunk:
    lines: bridge vlan add dev {port} vid 2-4094
    undo: bridge vlan del dev {port} vid 2-4094
    proof: bridge vlan show dev {port}
    watch: the undo command also removes the original VLANs, so add them again afterwards
    source: remembered
    verified: false
  more vlans on trunk:
    lines: bridge vlan add dev {port} vid {vlans}
    undo: bridge vlan del dev {port} vid {vlans}
    proof: bridge vlan show dev {port}
    watch: to make the change persistent, add the VLAN to bridge-vids in /etc/network/interfaces
    source: manual
    verified: true

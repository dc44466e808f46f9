title: Linux bridge
profiles: [linux-bridge, linux-4.20, linux-4.19, linux-3.9]
typed: as root; the changes are lost when the bridge is recreated
kept_in: to the "iface {bridge}" stanza in /etc/network/interfaces
versions: [2, 3]

sources:
  measured: >-
    Tested on Linux 6.18 with iproute2 6.1, in network namespaces
  vlans: >-
    Tested on Linux 6.1 with iproute2 6.1, on a bridge with VLAN filtering

changes:
  snooping off:
    lines: ip link set dev {bridge} type bridge mcast_snooping 0
    undo: ip link set dev {bridge} type bridge mcast_snooping 1
    keep: post-up echo 0 > /sys/class/net/$IFACE/bridge/multicast_snooping
    proof: ip -d link show {bridge}
    shows: mcast_snooping 0
    watch: >-
      disabling snooping causes no loss; re-enabling it interrupts multicast for up to 10 s, unless the
      bridge's own querier uses IGMPv3 and is disabled before the change and enabled after it
    source: measured
    verified: true
  snooping on:
    lines: ip link set dev {bridge} type bridge mcast_snooping 1
    undo: ip link set dev {bridge} type bridge mcast_snooping 0
    keep: post-up echo 1 > /sys/class/net/$IFACE/bridge/multicast_snooping
    proof: ip -d link show {bridge}
    shows: mcast_snooping 1
    watch: >-
      if the bridge's own querier is enabled, members lose multicast for up to 10 s; disable the querier
      before this command and enable it again afterwards
    source: measured
    verified: true
  querier on:
    lines: |
      ip link set dev {bridge} type bridge mcast_router 2
      ip link set dev {bridge} type bridge mcast_query_use_ifaddr 1
      ip link set dev {bridge} type bridge mcast_querier 1
    undo: |
      ip link set dev {bridge} type bridge mcast_querier 0
      ip link set dev {bridge} type bridge mcast_query_use_ifaddr 0
      ip link set dev {bridge} type bridge mcast_router 1
    keep: |
      post-up echo 2 > /sys/class/net/$IFACE/bridge/multicast_router
      post-up echo 1 > /sys/class/net/$IFACE/bridge/multicast_query_use_ifaddr
      post-up echo 1 > /sys/class/net/$IFACE/bridge/multicast_querier
    proof: ip -d link show {bridge}
    shows: mcast_querier 1
    watch: >-
      the host does not answer queries from its own address, so it needs mcast_router 2 to keep receiving
      its groups; a bridge without an IPv4 address uses another address of the host
    source: measured
    verified: true
  querier off:
    lines: ip link set dev {bridge} type bridge mcast_querier 0
    undo: ip link set dev {bridge} type bridge mcast_querier 1
    keep: post-up echo 0 > /sys/class/net/$IFACE/bridge/multicast_querier
    proof: ip -d link show {bridge}
    shows: mcast_querier 0
    source: measured
    verified: true
  querier address:
    lines: |
      ip link set dev {bridge} type bridge mcast_router 2
      ip link set dev {bridge} type bridge mcast_query_use_ifaddr 1
    undo: |
      ip link set dev {bridge} type bridge mcast_query_use_ifaddr 0
      ip link set dev {bridge} type bridge mcast_router 1
    keep: |
      post-up echo 2 > /sys/class/net/$IFACE/bridge/multicast_router
      post-up echo 1 > /sys/class/net/$IFACE/bridge/multicast_query_use_ifaddr
    proof: ip -d link show {bridge}
    shows: mcast_query_use_ifaddr 1
    watch: >-
      queries are sent from the bridge's IPv4 address; the host does not answer them, so it needs
      mcast_router 2 to keep receiving its groups
    source: measured
    verified: true
  querier version:
    lines: ip link set dev {bridge} type bridge mcast_igmp_version {version}
    undo: ip link set dev {bridge} type bridge mcast_igmp_version 2
    keep: post-up echo {version} > /sys/class/net/$IFACE/bridge/multicast_igmp_version
    proof: ip -d link show {bridge}
    shows: mcast_igmp_version {version}
    source: measured
    verified: true
  querier interval:
    lines: ip link set dev {bridge} type bridge mcast_query_interval {hundredths}
    undo: ip link set dev {bridge} type bridge mcast_query_interval 12500
    keep: post-up echo {hundredths} > /sys/class/net/$IFACE/bridge/multicast_query_interval
    proof: ip -d link show {bridge}
    shows: mcast_query_interval {hundredths}
    watch: >-
      the value is in hundredths of a second; adjust mcast_membership_interval and mcast_querier_interval to
      match
    source: measured
    verified: true
  querier max response:
    lines: ip link set dev {bridge} type bridge mcast_query_response_interval {hundredths}
    undo: ip link set dev {bridge} type bridge mcast_query_response_interval 1000
    keep: post-up echo {hundredths} > /sys/class/net/$IFACE/bridge/multicast_query_response_interval
    proof: ip -d link show {bridge}
    shows: mcast_query_response_interval {hundredths}
    watch: the value is in hundredths of a second
    source: measured
    verified: true
  router port:
    lines: bridge link set dev {port} mcast_router 2
    undo: bridge link set dev {port} mcast_router 1
    proof: bridge mdb show dev {bridge}
    shows: "router ports on {bridge}: {port}"
    source: measured
    verified: true
  host router port:
    lines: ip link set dev {bridge} type bridge mcast_router 2
    undo: ip link set dev {bridge} type bridge mcast_router 1
    keep: post-up echo 2 > /sys/class/net/$IFACE/bridge/multicast_router
    proof: ip -d link show {bridge}
    shows: mcast_router 2
    watch: the host's IP stack then receives every group, and discards those that it has not joined
    source: measured
    verified: true
  static group:
    lines: bridge mdb add dev {bridge} port {port} grp {group} permanent
    undo: bridge mdb del dev {bridge} port {port} grp {group}
    proof: bridge mdb show dev {bridge}
    shows: port {port} grp {group} permanent
    watch: if the bridge uses VLAN filtering, append "vid" and the VLAN ID to the command
    source: measured
    verified: true
  fast leave on:
    lines: bridge link set dev {port} fastleave on
    undo: bridge link set dev {port} fastleave off
    proof: bridge -d link show dev {port}
    shows: fastleave on
    watch: use fast leave only if a single host is connected to the port
    source: measured
    verified: true
  unregistered flooded:
    lines: bridge link set dev {port} mcast_flood on
    undo: bridge link set dev {port} mcast_flood off
    proof: bridge -d link show dev {port}
    shows: mcast_flood on
    watch: >-
      this setting has an effect only while there is no querier; once a querier is present, unregistered
      groups are forwarded to router ports
    ports_only: true
    source: measured
    verified: true
  mtu:
    lines: |
      ip link set dev {port} mtu {mtu}
      ip link set dev {bridge} mtu {mtu}
    undo: |
      ip link set dev {bridge} mtu 1500
      ip link set dev {port} mtu 1500
    proof: ip link show {bridge}
    shows: mtu {mtu}
    watch: repeat the first command for each port; a port with a smaller MTU silently drops larger frames
    source: measured
    verified: true
  vlan snooping on:
    lines: ip link set dev {bridge} type bridge mcast_vlan_snooping 1
    undo: ip link set dev {bridge} type bridge mcast_vlan_snooping 0
    keep: post-up ip link set dev $IFACE type bridge mcast_vlan_snooping 1
    proof: ip -d link show {bridge}
    shows: mcast_vlan_snooping 1
    watch: this requires Linux 5.15 or later, and it stops the bridge-wide querier
    source: vlans
    verified: true
  more vlans on trunk:
    lines: bridge vlan add dev {port} vid {vlans}
    undo: bridge vlan del dev {port} vid {vlans}
    proof: bridge vlan show dev {port}
    watch: to make the change persistent, add the VLAN to bridge-vids in /etc/network/interfaces
    source: vlans
    verified: true

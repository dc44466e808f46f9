title: Linux host
profiles: []
typed: as root; the changes are lost at the next reboot
versions: []

sources:
  tried: >-
    Tested on Linux 6.18, in network namespaces
  bonding: >-
    Linux, Documentation/networking/bonding.rst, lacp_rate and updelay

changes:
  loose reverse path filter:
    lines: sysctl -w net.ipv4.conf.all.rp_filter=2
    undo: sysctl -w net.ipv4.conf.all.rp_filter=1
    proof: sysctl net.ipv4.conf.all.rp_filter
    watch: to make the setting persistent, add it to a file in /etc/sysctl.d
    source: tried
    verified: true
  interface for multicast:
    lines: ip route replace 224.0.0.0/4 dev {interface}
    undo: ip route del 224.0.0.0/4 dev {interface}
    proof: ip route get 239.192.0.1
    shows: dev {interface}
    watch: programs select their multicast interface at start-up, so restart them after this change
    source: tried
    verified: true
  igmp version of host:
    lines: |
      sysctl -w net.ipv4.conf.all.force_igmp_version=0
      sysctl -w net.ipv4.conf.{interface}.force_igmp_version=0
    undo: sysctl -w net.ipv4.conf.{interface}.force_igmp_version={version}
    proof: cat /proc/net/igmp
    watch: also remove the setting from /etc/sysctl.conf and /etc/sysctl.d
    source: tried
    verified: true
  firewall rule:
    lines: "{tool} {rule}"
    undo: "{tool} {rule_undone}"
    proof: "{tool} -vnL"
    watch: the rule is lost at the next reboot, and whenever the firewall service reloads its rules
    source: tried
    verified: true
  nft rule:
    lines: nft --echo --handle insert rule {chain} {rule}
    undo: nft delete rule {chain} handle HANDLE
    proof: nft list chain {chain}
    watch: >-
      HANDLE is the number that the command prints; the rule is lost at the next reboot, and whenever the
      ruleset is reloaded
    source: tried
    verified: true
  mtu:
    lines: ip link set dev {interface} mtu {mtu}
    undo: ip link set dev {interface} mtu {mtu_before}
    proof: ip link show {interface}
    shows: mtu {mtu}
    watch: change the MTU on the switches first, and then on the hosts
    source: tried
    verified: true
  memberships of a socket:
    lines: sysctl -w net.ipv4.igmp_max_memberships={count}
    undo: sysctl -w net.ipv4.igmp_max_memberships={count_before}
    proof: sysctl net.ipv4.igmp_max_memberships
    shows: "{count}"
    watch: >-
      to make the setting persistent, add it to a file in /etc/sysctl.d; restart the programs so that they
      join their groups again
    source: tried
    verified: true
  lacp rate:
    lines: ip link set dev {bond} type bond lacp_rate fast
    undo: ip link set dev {bond} type bond lacp_rate slow
    proof: cat /proc/net/bonding/{bond}
    shows: "LACP rate: fast"
    watch: the kernel accepts this command only while the bond is down; the switch needs the fast rate too
    source: bonding
    verified: true
  updelay:
    lines: ip link set dev {bond} type bond updelay {ms}
    undo: ip link set dev {bond} type bond updelay {ms_before}
    proof: cat /proc/net/bonding/{bond}
    shows: "Up Delay (ms): {ms}"
    source: bonding
    verified: true

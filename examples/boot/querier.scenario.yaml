scenario: A post-up line makes the bridge of a node the querier
source: 'Proxmox VE wiki, "Multicast notes": Enabling Multicast querier on bridges'
duration: 600s
speed: 1
images:
  host:
    debian: bookworm
    installed: true
    packages: [systemd-sysv, udev, dbus, ifupdown2, corosync, iptables, iptables-persistent, nftables, procps, iputils-ping]
network:
  # The bridge queries from 0.0.0.0. This switch follows RFC 4541, and learns no router port from such a query.
  switches: {sw1: {profile: class-c, router_ports: [n1]}}
  nodes:
    n1: {on: sw1, image: host, init: {files: [files/common, files/n1, files/no-corosync, files/querier]}}
    n2: {on: sw1, image: host, init: {files: [files/common, files/n2, files/no-corosync]}}
    n3: {on: sw1, image: host, init: {files: [files/common, files/n3, files/no-corosync]}}
traffic:
  totem: {group: 239.192.3.20, port: 5405, rate: 1/s}
variants:
  no-querier:
    role: fault
    about: Without the line, the memberships expire on the switch after 260 s.
    network:
      nodes: {n1: {init: {files: [files/common, files/n1, files/no-corosync]}}}
    expect:
      - {stops: totem, to: [n2, n3], between: [250s, 280s]}
  no-router-port:
    role: fault
    about: Without the router port, the line is not enough, because no reports pass between n1 and the switch.
    network: {switches: {sw1: {router_ports: []}}}
    expect:
      - {deliver: totem, to: n1, from: 300s, result: none}
  post-up:
    role: fix
    expect:
      - {deliver: totem, from: 15s, result: all, why: The nodes have 10 s to answer the first query.}

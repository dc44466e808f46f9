scenario: A cluster forms with UDPU on a network that drops multicast
source: 'Proxmox VE wiki, "Multicast notes": Use unicast instead of multicast'
duration: 20s
images:
  host:
    debian: bookworm
    installed: true
    packages: [systemd-sysv, udev, dbus, ifupdown2, corosync, iptables, iptables-persistent, nftables, procps, iputils-ping]
network:
  switches: {sw1: {profile: class-c, querier: on}}
  nodes:
    n: {count: 3, on: sw1, image: host, impair: {loss: 100%, only: multicast}}
traffic:
  ring: {corosync: n, tool: system}
variants:
  multicast:
    role: fault
    network:
      nodes: {n: {init: {files: [files/common, "files/{node}", files/udp]}}}
    expect:
      - {cluster: ring, at: 18s, ring: split, quorate: none}
  udpu:
    role: fix
    network:
      nodes: {n: {init: {files: [files/common, "files/{node}", files/udpu]}}}
    expect:
      - {cluster: ring, at: 18s, ring: whole, quorate: all}

scenario: Two iptables rules admit corosync, and other ports stay closed
source: 'Proxmox VE wiki, "Multicast notes": cman & iptables'
duration: 20s
images:
  host:
    debian: bookworm
    installed: true
    packages: [systemd-sysv, udev, dbus, ifupdown2, corosync, iptables, iptables-persistent, nftables, procps, iputils-ping]
network:
  switches: {sw1: {profile: class-c, querier: on}}
  nodes:
    n: {count: 3, on: sw1, image: host}
    visitor: {on: sw1, image: host}
traffic:
  ring: {corosync: n, tool: system}
programs:
  # The firewall drops the connection, so timeout exits with 124. Without a firewall, n1 answers at once.
  knock: {on: visitor, run: [timeout, "3", bash, -c, "echo > /dev/tcp/n1/8006"]}
variants:
  drop-all:
    role: fault
    network:
      nodes: {n: {init: {files: [files/common, "files/{node}", files/udp, files/drop-all]}}}
    expect:
      - {cluster: ring, at: 18s, quorate: none}
      - {exits: knock, status: 124}
  en-dash:
    role: fault
    about: The wiki displays "--dports" with an en dash. The cluster forms, but only because no rule is loaded.
    network:
      nodes: {n: {init: {files: [files/common, "files/{node}", files/udp, files/en-dash]}}}
    expect:
      - {cluster: ring, at: 18s, ring: whole, quorate: all}
      - {prints: knock, line: Connection refused}
      - {exits: knock, status: 1}
    accept:
      - {code: boot-error, subject: n1/netfilter-persistent.service, why: The service rejects the en dash.}
      - {code: boot-error, subject: n2/netfilter-persistent.service, why: The service rejects the en dash.}
      - {code: boot-error, subject: n3/netfilter-persistent.service, why: The service rejects the en dash.}
  rules:
    role: fix
    network:
      nodes: {n: {init: {files: [files/common, "files/{node}", files/udp, files/rules]}}}
    expect:
      - {cluster: ring, at: 18s, ring: whole, quorate: all}
      - {exits: knock, status: 124}

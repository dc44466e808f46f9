scenario: A firewall rule that was not saved is lost at the reboot
source: 'Proxmox VE wiki, "Multicast notes": cman & iptables'
duration: 600s
speed: 1
images:
  host:
    debian: bookworm
    installed: true
    packages: [systemd-sysv, udev, dbus, ifupdown2, corosync, iptables, iptables-persistent, nftables, procps, iputils-ping]
network:
  switches: {sw1: {profile: class-c, querier: on}}
  nodes:
    n:
      count: 3
      on: sw1
      image: host
      init: {files: [files/common, "files/{node}", files/no-corosync, files/drop-all]}
traffic:
  totem: {group: 239.192.3.20, port: 5405, senders: n1, receivers: [n2, n3], rate: 1/s}
programs:
  fix: {run: [iptables, -A, INPUT, -m, addrtype, --dst-type, MULTICAST, -j, ACCEPT], autostart: false}
timeline:
  - {at: 5s, start_program: fix}
  - {at: 20s, shutdown: n3}
  - {at: 30s, boot: n3}
expect:
  - {exits: fix}
  - {deliver: totem, until: 4s, result: none}
  - {deliver: totem, from: 7s, until: 19s, result: all}
variants:
  not-saved:
    role: fault
    expect:
      - {deliver: totem, to: n2, from: 40s, result: all}
      - {deliver: totem, to: n3, from: 40s, result: none}
  saved:
    role: fix
    programs:
      save: {run: [netfilter-persistent, save], autostart: false}
    timeline:
      - {at: 10s, start_program: save}
    expect:
      - {exits: save}
      - {deliver: totem, from: 40s, result: all}

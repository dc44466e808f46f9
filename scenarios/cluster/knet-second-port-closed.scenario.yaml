# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A firewall blocks the port of the second kronosnet link
source:
  - "corosync.conf(5), mcastport: each kronosnet link uses its own UDP port"
  - 'Proxmox VE Administration Guide, "Cluster Manager": UDP ports 5405 to 5412'
symptom: the cluster forms new rings or drops a working node
about: >-
  The firewall on n3 accepts only UDP port 5405, but link 1 uses port 5406 and never comes up. The cluster appears
  healthy until link 0 fails.
speed: 10
duration: 28s
network:
  switches: {sw: {count: 2, profile: class-d}}
  nodes:
    n1: {nics: {eth0: {on: sw1, address: 10.77.0.1/24}, eth1: {on: sw2, address: 10.77.1.1/24}}}
    n2: {nics: {eth0: {on: sw1, address: 10.77.0.2/24}, eth1: {on: sw2, address: 10.77.1.2/24}}}
    n3:
      nics: {eth0: {on: sw1, address: 10.77.0.3/24}, eth1: {on: sw2, address: 10.77.1.3/24}}
      firewall: {iptables: ["-A INPUT -p udp --dport 5405 -j ACCEPT", "-A INPUT -p udp -j DROP"]}
traffic:
  ring: {corosync: [n1, n2, n3], cluster_name: pve, transport: knet, links: [eth0, eth1]}
timeline:
  - {at: 12s, silence: {between: [n3, sw1]}}
expect:
  - {cluster: ring, at: 11s, ring: whole, quorate: all}
variants:
  one-port:
    role: fault
    about: Link 1 is not available when link 0 fails, so n3 leaves the cluster.
    expect:
      - {cluster: ring, at: 27s, ring: {n1: [n2], n3: n3}, quorate: [n1, n2]}
  all-ports:
    role: fix
    about: The firewall accepts the ports of all eight links, and link 1 takes over.
    network:
      nodes:
        n3: {firewall: {iptables: ["-A INPUT -p udp --dport 5405:5412 -j ACCEPT", "-A INPUT -p udp -j DROP"]}}
    expect:
      - {cluster: ring, at: 27s, ring: whole, quorate: all}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Host firewalls prevent a cluster from forming
source:
  - 'Proxmox VE wiki, "Multicast notes": cman & iptables (cpg_send_message failed: 9)'
symptom: multicast never works, but unicast does
about: >-
  The firewall on each node drops all incoming packets, so each node forms a single-node ring and none has quorum. The
  two iptables rules from the Proxmox VE wiki accept multicast and the cluster's UDP ports. The second rule is copied
  exactly as the wiki displays it, with an en dash instead of two hyphens before `dports`.
speed: 100
duration: 60s
topology: {use: one-switch, nodes: 3, profile: juniper-ex}
network: {switches: {sw1: {querier: on}}}
traffic:
  ring: {corosync: all, cluster_name: pve}
variants:
  policy-drop:
    role: fault
    about: The INPUT policy is DROP and only loopback traffic is accepted, so every node is isolated.
    network:
      nodes: {n: {firewall: {iptables: ["-P INPUT DROP", "-A INPUT -i lo -j ACCEPT"]}}}
    expect:
      - {cluster: ring, at: 55s, ring: {n1: n1, n2: n2, n3: n3}, quorate: none}
  rules-of-the-wiki:
    role: fix
    about: The two rules from the wiki are added, and all nodes form one quorate ring.
    network:
      nodes:
        n:
          firewall:
            iptables: |
              iptables -P INPUT DROP
              iptables -A INPUT -i lo -j ACCEPT
              iptables -A INPUT -m addrtype --dst-type MULTICAST -j ACCEPT
              iptables -A INPUT -p udp -m state --state NEW -m multiport –dports 5404,5405 -j ACCEPT
    expect:
      - {cluster: ring, at: 55s, ring: whole, quorate: all}

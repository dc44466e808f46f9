# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A cluster on the unicast transport stalls when it grows from four to twelve nodes
source:
  - 'Proxmox VE wiki, "Multicast notes": use unicast instead of multicast, but not with more than four nodes'
symptom: the cluster forms new rings or drops a working node
about: >-
  With `udpu`, a node sends each message once for every peer, and only the holder of the token may send. The time that
  the ring needs for its messages therefore grows with the square of the number of nodes. The link rate and the load are
  scaled down, so the scenario shows the mechanism, and not the size at which a real cluster fails.
duration: 40s
network:
  switches: {sw1: {profile: unmanaged}}
  nodes: {n: {count: 12, on: sw1, impair: {rate: 2Mbit/s}}}
traffic:
  pve: {corosync: n, transport: udpu, messages: 8/s, size: 1200}
variants:
  four-nodes:
    role: control
    about: Four nodes send three copies of each message, and deliver without a pause.
    network: {nodes: {n: {count: 4}}}
    expect:
      - {cluster: pve, since: 15s, at: 38s, ring: whole, quorate: all, longest_pause: 3s}
  twelve-nodes:
    role: fault
    about: Twelve nodes produce their copies faster than the ring can send them, so message delivery stalls.
    expect:
      - {cluster: pve, since: 5s, at: 38s, longest_pause: {at_least: 4s}}
  multicast:
    fixes: twelve-nodes
    about: The multicast transport `udp` sends each message once, so twelve nodes deliver without a pause.
    traffic: {pve: {transport: udp}}
    expect:
      - {cluster: pve, since: 15s, at: 38s, ring: whole, quorate: all, longest_pause: 3s}

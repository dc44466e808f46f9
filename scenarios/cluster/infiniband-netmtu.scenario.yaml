# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: Corosync is unstable on InfiniBand in connected mode if netmtu exceeds 2044
source:
  - 'Proxmox VE wiki, "Multicast notes": Multicast with Infiniband, Changing netmtu'
  - "Red Hat, Configuring IP over InfiniBand: connected mode"
symptom: small packets are delivered, but large packets are lost
about: >-
  The interfaces report an MTU of 65520, but multicast packets larger than 2044 bytes are lost. The ring forms because
  membership messages are small. The first large message cannot be delivered, so the ring stalls and then
  breaks. The scenario models the InfiniBand adapters as links that drop large multicast packets.
speed: 100
duration: 90s
topology: {use: one-switch, nodes: 3, profile: juniper-ex}
network:
  mtu: 65520
  switches: {sw1: {querier: on}}
  nodes: {n: {impair: {loss: 100%, only: multicast, larger_than: 2044}}}
traffic:
  ring: {corosync: all, cluster_name: clustername, messages: 2/s, size: 8000}
variants:
  netmtu-4000:
    role: fault
    about: With `netmtu` set to 4000, large messages are lost and the ring breaks.
    traffic: {ring: {netmtu: 4000}}
    expect:
      - {cluster: ring, at: 85s, since: 10s, new_rings: {at_least: 1}}
  netmtu-2044:
    role: fix
    about: With `netmtu` set to 2044, every packet fits within the multicast limit and the ring is stable.
    traffic: {ring: {netmtu: 2044}}
    expect:
      - {cluster: ring, at: 85s, ring: whole, quorate: all, since: 10s, new_rings: 0}
  netmtu-1500:
    role: fix
    about: Corosync uses its default `netmtu` of 1500, and the ring is stable.
    expect:
      - {cluster: ring, at: 85s, ring: whole, quorate: all, since: 10s, new_rings: 0}

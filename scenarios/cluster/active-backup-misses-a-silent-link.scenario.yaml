# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: An active-backup bond keeps using a member that drops all frames
source:
  - "Proxmox VE documentation, Cluster Manager, Corosync Over Bonds: active-backup may not switch to its backup link"
  - "Linux, Documentation/networking/bonding.rst: miimon inspects only the link state"
symptom:
  - unicast is also lost between the same hosts
about: >-
  The only corosync link runs over an active-backup bond. The active member of n1 keeps its carrier but drops all
  frames. The MII monitor sees no fault, so the bond never fails over and n1 is fenced. Kronosnet tests each of its
  links with pings, so two corosync links survive the same failure. "mcast audit" finds this fault.
speed: 12
duration: 100s
network:
  switches:
    sw: {count: 2, profile: class-d}
  links: chain
  nodes:
    n:
      count: 3
      nics:
        eth0: {bond: {mode: active-backup, on: [sw1, sw2]}, address: 10.77.0.1/24}
traffic:
  ring: {corosync: n, transport: knet, fencing: proxmox}
timeline:
  - {at: 20s, silence: {between: [n1, sw1]}}
expect:
  - {cluster: ring, at: 18s, ring: whole, quorate: all}
variants:
  bond:
    role: fault
    about: The standby member works, but the bond does not use it.
    expect:
      - {cluster: ring, at: 98s, quorate: [n2, n3], since: 18s, fenced: n1}
  two-links:
    role: fix
    about: The same two cables carry two corosync links instead of a bond.
    network:
      nodes:
        n:
          nics:
            eth0: {bond: null, on: sw1}
            eth1: {on: sw2, address: 10.77.1.1/24}
    traffic: {ring: {links: [eth0, eth1]}}
    expect:
      - {cluster: ring, at: 98s, ring: whole, quorate: all, since: 18s, fenced: none}

# yaml-language-server: $schema=../../../schema/scenario.schema.json
scenario: A Nexus has a querier in the server VLAN but not in the heartbeat VLAN
source: A fictional customer case, based on problems reported in forums
symptom: multicast works for a few minutes, then stops on all nodes
about: >-
  The customer reports that a querier is configured, but it is in VLAN 20. The heartbeat of the four nodes uses VLAN
  210, which has no querier. With optimised multicast flooding, the switch does not forward a group to any port once its
  memberships have expired. The nodes are connected through fabric extenders (FEX), which play no part in the fault.
speed: 100
duration: 300s
network:
  subnet: 10.60.210.0/24
  switches:  # imported from the configurations; updated when you run mcast import again
    vault-n5k:  # Cisco NX-OS
      profile: cisco-nxos
      vlans: {210: {}}
      ports:
        Ethernet101/1/1: {vlan: 210, lines: {port: "vault-n5k.cfg:93", vlan: "vault-n5k.cfg:95"}}
        Ethernet101/1/2: {vlan: 210, lines: {port: "vault-n5k.cfg:98", vlan: "vault-n5k.cfg:100"}}
        Ethernet102/1/1: {vlan: 210, lines: {port: "vault-n5k.cfg:113", vlan: "vault-n5k.cfg:115"}}
        Ethernet102/1/2: {vlan: 210, lines: {port: "vault-n5k.cfg:118", vlan: "vault-n5k.cfg:120"}}
  nodes:
    atlas1: {on: "vault-n5k:Ethernet101/1/1"}  # Ethernet101/1/1 of vault-n5k: atlas1 eno2
    atlas2: {on: "vault-n5k:Ethernet101/1/2"}  # Ethernet101/1/2 of vault-n5k: atlas2 eno2
    atlas3: {on: "vault-n5k:Ethernet102/1/1"}  # Ethernet102/1/1 of vault-n5k: atlas3 eno2
    atlas4: {on: "vault-n5k:Ethernet102/1/2"}  # Ethernet102/1/2 of vault-n5k: atlas4 eno2
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, until: 250s, result: all}
variants:
  as-found:
    role: fault
    about: With the customer's configuration, VLAN 210 has no querier and multicast stops after about 260 s.
    expect:
      - {stops: totem, between: [255s, 275s]}
  healed:
    role: fix
    about: The querier is enabled in VLAN 210, and multicast is delivered without interruption.
    network: {switches: {vault-n5k: {vlans: {210: {querier: on}}}}}
    expect:
      - {deliver: totem, result: all}

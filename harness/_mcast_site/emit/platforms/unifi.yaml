title: Ubiquiti UniFi (controller)
profiles: [unifi]
typed: in the controller's web interface, whose page names vary between releases
versions: [2]

sources:
  remembered: >-
    General knowledge of the UniFi controller; Ubiquiti's documentation was not accessible

changes:
  snooping on:
    clicks: |
      Settings > Networks > select the network for VLAN {vlan}: IGMP Snooping on > Apply
    undo: |
      Settings > Networks > select the network for VLAN {vlan}: IGMP Snooping off > Apply
    proof: check the setting on the same page
    watch: >-
      the controller reprovisions the switches, which may interrupt traffic on their ports for a few seconds
    source: remembered
    verified: false
  querier on:
    clicks: |
      Settings > Networks > select the network for VLAN {vlan}: set Querier Switch to this switch, with address {address} > Apply
    undo: |
      Settings > Networks > select the network for VLAN {vlan}: set Querier Switch to none > Apply
    proof: check the setting on the same page
    source: remembered
    verified: false
  unregistered flooded:
    clicks: |
      Settings > Networks > select the network for VLAN {vlan}: set Forward Unknown Multicast Traffic to Flood > Apply
    undo: |
      Settings > Networks > select the network for VLAN {vlan}: restore the previous value of Forward Unknown Multicast Traffic > Apply
    proof: check the setting on the same page
    source: remembered
    verified: false
  fast leave on:
    clicks: |
      Settings > Networks > select the network for VLAN {vlan}: Fast Leave on > Apply
    undo: |
      Settings > Networks > select the network for VLAN {vlan}: Fast Leave off > Apply
    proof: check the setting on the same page
    watch: use fast leave only if each port has a single host
    source: remembered
    verified: false
  mtu:
    clicks: |
      Settings > Networks > Global Switch Settings: Jumbo Frames on > Apply
    undo: |
      Settings > Networks > Global Switch Settings: Jumbo Frames off > Apply
    proof: check the setting on the same page
    source: remembered
    verified: false

title: VMware distributed switch
profiles: [vmware-vds, vmware-vds-snooping]
typed: in the vSphere Client
versions: [2, 3]

sources:
  filtering: >-
    VMware, vSphere 6.0, 6.5 and 8.0 Networking, Multicast Filtering (both modes); the menu path is based on
    general knowledge
  remembered: >-
    General knowledge of the vSphere Client

changes:
  snooping on:
    clicks: |
      Networking > the distributed switch > Actions > Settings > Edit Settings > Advanced: Multicast filtering mode IGMP/MLD snooping > OK
    undo: |
      Networking > the distributed switch > Actions > Settings > Edit Settings > Advanced: Multicast filtering mode Basic > OK
    proof: check the setting in the same dialog
    watch: the filtering mode applies to the whole switch; Basic mode does not need a querier
    source: filtering
    verified: true
  mtu:
    clicks: |
      Networking > the distributed switch > Actions > Settings > Edit Settings > Advanced: MTU {mtu} > OK
    undo: |
      Networking > the distributed switch > Actions > Settings > Edit Settings > Advanced: MTU 1500 > OK
    proof: check the setting in the same dialog
    watch: raise the MTU on the physical switch ports first
    source: remembered
    verified: false

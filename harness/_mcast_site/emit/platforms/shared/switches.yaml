# The rows of the table of effects that apply to every switch platform. A statement gets the first row here that
# matches it, and all matching rows of its own platform's file.
title: All switch platforms
profiles: []
typed: ""
versions: []
changes: {}

sources:
  layer-2: >-
    Cisco, Nexus Layer 2 Switching Configuration Guide, and the manuals of Dell N-series and Alaxala switches
  rules: >-
    The parser's rules for unmodelled statements, in ingest/configs/base/setting_effects
  remembered: >-
    General knowledge; no document that lists an interruption was found

effects:
  - setting: a name or a description
    matches:
      - description|comment|alias|(?:port-|host-?|sys|switch|default-)?name|remark|version|ver|sysname
      - (?:interfaces|vlans) .*description|system host-name|snmp-server sysname|set prompt|vlan name
      - (?:\d+ )?remark|module|unit|stack|member
    source: remembered
  - setting: the MST region
    matches: [name, revision, instance]
    within: spanning-tree mst configuration|stp region-configuration
    unless: (?:spanning-tree|stp) mode (?:rapid-pvst|pvst|rstp|stp|none)
    interrupts: tree
    checks: [forwarding]
    source: remembered
  - setting: the spanning tree protocol
    # The model decides for each port whether its tree starts or gets another protocol.
    matches:
      - spanning-tree|stp|[mr]stp|global-stp|protocol spanning-tree|protocols (?:[mrv]?stp|layer2-control)
      - protocol-mode|edge|forward-delay|max-message-age|switchport host
    interrupts: tree
    only_if_modelled: true
    checks: [forwarding]
    source: layer-2
    verified: true
  - setting: the speed or the negotiation of a link
    matches:
      - (?:speed|duplex|speed-duplex|mdix)(?! auto$)|(?:auto-)?negotiat(?:e|ion)|mdi|mdix-mode|media-type|medium
      - fec|fec-mode|error-correction|phy|combo|(?:interface )?breakout|advertise|full-duplex|sfp-\S+|port-type
      - flow-?control|[rt]x-flow-control|eee|energy-efficient-ethernet|green-mode|mac security|macsec|mka
      - interfaces (?:interface-range )?\S+ (?:\S+-options )?(?:speed|link-mode|link-speed|fec)
      - interfaces (?:interface-range )?\S+ \S+-options (?:no-)?(?:auto-negotiation|flow-control)
    interrupts: link
    checks: [link, lag]
    source: remembered
  - setting: the members or the mode of a LAG
    # A port that joins or leaves a LAG restarts on every platform, which the model shows by itself.
    matches:
      - channel-(?:group|protocol|member)|lag|lacp|trunk \S+ trk\d+|addport|port-channel|eth-trunk|link-aggregation
      - port link-aggregation|ports|primary-port|deploy|mlag|vpc|vlt\S*|slaves|mode|port lacpmode|chassis
      - port-channel-protocol
      - interfaces .*(?:802\.3ad|aggregated-ether-options)
    checks: [lag]
    source: remembered
  - setting: the state of a port or a VLAN
    matches: ["shutdown|disabled?|enable|state|active|interfaces .*disable"]
    checks: [link, lag]
    source: remembered
  - setting: IGMP or MLD snooping
    matches:
      - (?:ip |ipv6 |set |protocols )?(?:igmp|mld|pim|pim6|multicast6?|l2-multicast|unknown-multicast)\S*
      - (?:query|querier|membership|startup-query|query-response|last-member)-\S+|fast-leave|mrouter|querier
      - bridge multicast|router pim|vlan \S+ (?:ip igmp|ipv6 mld)|macfilter|filter multicast|group|vid
      - global-enable|report-aggregation
    checks: [querier, groups]
    source: remembered
  - setting: an MTU
    matches:
      - (?:l2 |ip |ipv6 |default |system (?:jumbo )?)?(?:l2)?mtu|system jumbomtu|jumbo\S*|port jumbo-frame
      - default-max-frame-size|interfaces .*mtu
    source: remembered
  - setting: a VLAN or its ports
    matches:
      - vlans?|switchport|tagged|untagged|forbid|pvid|vlan-(?:ids?|filtering)|frame-types|dual-mode|portmode
      - port|trunk group|private-vlan|router-interface|encapsulation|bridge|interface|horizon|routing
      - ingress-filtering|interfaces .*(?:vlan\S*|ethernet-switching)|vtp|default-vlan-id|exit|quit
      - bridge-domains|(?:interfaces .*)?apply-groups(?:-except)?
    checks: [vlan]
    source: remembered
  - setting: an access list or a rate limit
    matches:
      - (?:ip |ipv6 |mac )?(?:port )?(?:access-(?:list|group)|traffic-filter)|(?:(?:seq |rule )?\d+ )?(?:permit|deny)
      - acl|rule|apply|packet-filter|firewall|filter|storm-\S+|\S+-suppression|protected\S*|port-isolate|range
      - forwarding-options|ethernet-switching-options|rate-limit|service-acl|authentication
      - learn|broadcast-flood
    source: remembered
  - setting: a rule of a RouterOS bridge or switch chip
    matches: ['[\w-]+']
    within: /interface (?:bridge (?:filter|nat)|ethernet switch rule)
    source: remembered
  - setting: the profile of a port
    # The parser applies the statements of a profile to its ports, where they have their own rows.
    matches: [inherit, source template]
    source: rules
  - setting: an address or a route
    matches:
      - ip|ipv6|address|network|gateway|vrf|routing-(?:options|instances)|management|active-gateway
      - interfaces .*(?:unit \S+|member\S*)|preempt|mcast-group|ingress-replication
    source: remembered
  - setting: a link setting that needs no new negotiation
    matches:
      - speed auto|duplex auto|mdix auto|link[ -]debounce|carrier-delay|keepalive|delay|hold-queue|errdisable
      - priority-flow-control|udld|dldp|loop\S*|hash\S*|load-balance|transceiver|voice|power|poe\S*|inline power
      - (?:allow|service)[ -]unsupported-transceiver|interfaces .*hold-time|\S+-options|autostate|error-\S+
      - (?:internal-)?path-cost|priority|port-cost-mode|point-to-point|bpdu-guard|restricted-role|stp-bpdu-guard
      - transmit-hold-count|(?:orig-)?mac-address|disable-running-check|hw|fast-forward|uld
    source: remembered
  - setting: a filter, a service or a routing protocol
    # These rules decide on the lasting effect of such a statement, and none of them concerns a link.
    classified: true
    source: rules

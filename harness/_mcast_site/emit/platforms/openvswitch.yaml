title: Open vSwitch
profiles: [ovs, ovs-strict]
typed: as root; the changes are stored in the Open vSwitch database
versions: []
no_querier: Open vSwitch has no querier, so enable the querier on another switch in the VLAN

sources:
  measured: >-
    Tested with Open vSwitch 3.1.0, in network namespaces

changes:
  snooping on:
    lines: ovs-vsctl set Bridge {bridge} mcast_snooping_enable=true
    undo: ovs-vsctl set Bridge {bridge} mcast_snooping_enable=false
    proof: ovs-appctl mdb/show {bridge}
    source: measured
    verified: true
  router port:
    lines: ovs-vsctl set Port {port} other_config:mcast-snooping-flood=true other_config:mcast-snooping-flood-reports=true
    undo: ovs-vsctl remove Port {port} other_config mcast-snooping-flood mcast-snooping-flood-reports
    proof: ovs-vsctl get Port {port} other_config
    watch: >-
      Open vSwitch has no static router ports; instead, these settings forward all multicast traffic and all
      reports to the port
    source: measured
    verified: true
  unregistered flooded:
    lines: ovs-vsctl remove Bridge {bridge} other_config mcast-snooping-disable-flood-unregistered
    undo: ovs-vsctl set Bridge {bridge} other_config:mcast-snooping-disable-flood-unregistered=true
    proof: ovs-vsctl get Bridge {bridge} other_config
    source: measured
    verified: true
  mtu:
    lines: ovs-vsctl set Interface {port} mtu_request={mtu}
    undo: ovs-vsctl clear Interface {port} mtu_request
    proof: ovs-vsctl get Interface {port} mtu
    source: measured
    verified: true

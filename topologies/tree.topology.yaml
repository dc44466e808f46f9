# yaml-language-server: $schema=../schema/topology.schema.json
topology: A three-level tree of switches
about: >-
  One core switch connects the middle switches, which connect the leaf switches, which connect the nodes. Each leaf and
  middle switch has one uplink and up to `down` downlinks, so the default of 47 corresponds to a 48-port switch. Nodes
  and switches are assigned to their parents round-robin. The topology is designed for up to a million nodes, a size
  that only the model can handle (`mcast predict`).
parameters:
  nodes: 1000
  down: 47
  profile: linux-bridge
  core_profile: linux-bridge
network:
  subnet: 10.0.0.0/8
  switches:
    core: {profile: "${core_profile}"}
    middle: {count: "${nodes} / ${down} / ${down}", profile: "${profile}"}
    leaf: {count: "${nodes} / ${down}", profile: "${profile}"}
  nodes:
    n: {count: "${nodes}", on: leaf}
  links: tree

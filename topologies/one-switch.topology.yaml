# yaml-language-server: $schema=../schema/topology.schema.json
topology: A single switch that connects all nodes
about: This is the smallest network that can show a fault. The querier, if any, is the switch itself or a router.
parameters:
  nodes: 4
  profile: linux-bridge
network:
  switches:
    sw1: {profile: "${profile}"}
  nodes:
    n: {count: "${nodes}", on: sw1}

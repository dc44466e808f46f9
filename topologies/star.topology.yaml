# yaml-language-server: $schema=../schema/topology.schema.json
topology: A core switch with leaf switches in a star
about: >-
  Each leaf switch (leaf1, leaf2 and so on) is connected to the core. Nodes are assigned to the leaves round-robin, and
  the core has no nodes.
parameters:
  leaves: 3
  nodes: 6
  profile: linux-bridge
  core_profile: linux-bridge
network:
  switches:
    core: {profile: "${core_profile}"}
    leaf: {count: "${leaves}", profile: "${profile}"}
  nodes:
    n: {count: "${nodes}", on: leaf}
  links: star

# yaml-language-server: $schema=../schema/topology.schema.json
topology: Two switches connected by one link
about: Nodes are assigned alternately, so the odd-numbered nodes (n1, n3 and so on) are on sw1 and the others on sw2.
parameters:
  nodes: 4
  profile: linux-bridge
network:
  switches:
    sw: {count: 2, profile: "${profile}"}
  nodes:
    n: {count: "${nodes}", on: sw}
  links: chain

# yaml-language-server: $schema=../schema/topology.schema.json
topology: A chain of switches
about: The switches are connected in series (sw1 - sw2 - sw3 and so on). Nodes are assigned to them round-robin.
parameters:
  switches: 3
  nodes: 6
  profile: linux-bridge
network:
  switches:
    sw: {count: "${switches}", profile: "${profile}"}
  nodes:
    n: {count: "${nodes}", on: sw}
  links: chain

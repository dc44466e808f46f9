# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: A switch with half of the nodes loses power, and the other half loses quorum
source: "votequorum(5): auto_tie_breaker"
symptom: nodes that are still running lose quorum
about: >-
  Two of four votes are not a majority. With auto_tie_breaker, the half that contains the lowest node ID keeps quorum.
  That protects against the loss of the second switch only; a quorum device at a third site protects both halves.
speed: 10
network:
  switches: {sw: {count: 2, profile: class-d}}
  links: [{between: [sw1, sw2]}]
  nodes: {n1: {on: sw1}, n2: {on: sw1}, n3: {on: sw2}, n4: {on: sw2}}
traffic:
  ring: {corosync: all, transport: knet}
timeline:
  - {at: 15s, power_off: sw2}
expect:
  - {cluster: ring, at: 12s, ring: whole, quorate: all}
variants:
  even-split:
    role: fault
    about: Nodes n1 and n2 have exactly half of the votes, so no node has quorum.
    expect:
      - {cluster: ring, at: 40s, quorate: none}
  tie-breaker:
    role: fix
    about: The half with n1 keeps quorum.
    traffic: {ring: {auto_tie_breaker: lowest}}
    expect:
      - {cluster: ring, at: 40s, quorate: [n1, n2]}

# yaml-language-server: $schema=../../schema/scenario.schema.json
scenario: The two nodes of a Pacemaker cluster fence each other
source: "Pacemaker Explained, Fencing: pcmk_delay_base"
symptom: healthy nodes are fenced or reboot
about: >-
  With two_node, both nodes keep quorum when the network between them fails. Each asks the fence device to reset the other,
  and both requests are under way before either takes effect.
duration: 70s
topology: {use: one-switch, nodes: 2, profile: class-d}
traffic:
  ring:
    corosync: all
    transport: knet
    two_node: true
    tool: system
    fencing: {policy: pacemaker, tool: system}
timeline:
  - {at: 30s, silence: {between: [n2, sw1]}}
expect:
  - {cluster: ring, at: 37.5s, ring: split, quorate: all, why: Both nodes keep quorum until one is fenced.}
variants:
  no-delay:
    role: fault
    about: Both nodes are reset, so the service runs nowhere.
    expect:
      - {cluster: ring, at: 69s, fenced: [n1, n2], quorate: none}
  delay-for-n1:
    role: fix
    about: The fencing of n1 waits 10 s, by which time n1 has reset n2.
    traffic: {ring: {fencing: {delay: {n1: 10s}}}}
    expect:
      - {cluster: ring, at: 69s, fenced: n2, quorate: n1}

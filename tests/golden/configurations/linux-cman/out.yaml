device:
  platform: cman
  release: unknown
  host: unknown
  vlans: []
  snooping:
    global: unknown
  querier:
    global: unknown
  cluster:
    name: rack4
    transport: udp
    transport_by: default
    rings:
    - ring: 0
      group: 239.192.12.202
      group_by: derived
    - ring: 1
      group: 239.192.4.5
      ttl: 2
    netmtu: 2044
    token_ms: 17000
    expected_votes: 3
    nodes:
    - name: n1
      id: 1
      votes: 1
      altname: n1-b
    - name: n2
      id: 2
      votes: 1
lines:
  used:
  - '3: <cluster name="rack4" config_version="7">'
  - '5: expected_votes="3">'
  - '6: <altmulticast addr="239.192.4.5" ttl="2"/>'
  - '8: <totem netmtu="2044" token="17000"/>'
  - '10: <clusternode name="n1" votes="1" nodeid="1"><altname name="n1-b"/></clusternode>'
  not understood:
  - '11: <clusternode name="n2" votes="1" nodeid="2" wieght="2">'

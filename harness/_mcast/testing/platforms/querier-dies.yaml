# The only querier, a router on the first of two switches, stops after its second query.
scenario: "The querier fails: ${profile}"
source: "Proxmox forum 23795: the switch with the only querier fails"
speed: ${speed}
duration: ${longer}
network:
  switches:
    sw: {count: 2, profile: "${profile}", snooping: on, querier: off}
  links: chain
  routers:
    r1: {on: sw1, querier: {max_response: 5s}}
  nodes:
    n: {count: 4, on: [sw1, sw2]}
    guest: {on: sw2}
traffic:
  cluster: {group: 239.192.73.188, senders: n, receivers: n, rate: 1/s, start: 10s}
timeline:
  - {at: 50s, name: dies, stop_querier: r1}

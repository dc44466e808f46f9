# The members are spread over two snooping switches, and there is no querier.
scenario: "Two switches, no querier: ${profile}"
source: "Cisco document 68131: members on two switches in the same VLAN"
speed: ${speed}
duration: ${long}
network:
  switches:
    sw: {count: 2, profile: "${profile}", snooping: on, querier: off}
  links: chain
  nodes:
    n: {count: 4, on: [sw1, sw2]}   # n1 and n3 on sw1, n2 and n4 on sw2
    guest: {on: sw2}
traffic:
  cluster: {group: 239.192.73.188, senders: n, receivers: n, rate: 1/s}

# All members are on one snooping switch, and there is no querier.
scenario: "One switch, no querier: ${profile}"
source: "RFC 4541 section 2.1: behaviour of a snooping switch without a querier"
speed: ${speed}
duration: ${long}
network:
  switches:
    sw1: {profile: "${profile}", snooping: on, querier: off}
  nodes:
    n: {count: 3, on: sw1}
    guest: {on: sw1}
traffic:
  cluster: {group: 239.192.73.188, senders: n, receivers: n, rate: 1/s}

# A device on the first of two switches sends queries from 0.0.0.0, as bridges and proxies do.
scenario: "A querier without an address: ${profile}"
source: "RFC 4541 section 2.1.1 (2): a query from 0.0.0.0 does not create a router port"
speed: ${speed}
duration: ${long}
network:
  switches:
    sw: {count: 2, profile: "${profile}", snooping: on, querier: off}
  links: chain
  routers:
    r1: {on: sw1, querier: {address: 0.0.0.0, max_response: 5s}}
  nodes:
    n: {count: 4, on: [sw1, sw2]}
    guest: {on: sw2}
traffic:
  cluster: {group: 239.192.73.188, senders: n, receivers: n, rate: 1/s, start: 10s}

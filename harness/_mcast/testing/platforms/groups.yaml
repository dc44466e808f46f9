# A querier is present. n2 is the only member of one group, and n1 also sends to four groups without members.
scenario: "Groups without members: ${profile}"
source: "RFC 4541 section 2.1.2, RFC 1112 section 6.4: 32 groups share a MAC address"
speed: 10
duration: 40s
network:
  switches:
    sw1: {profile: "${profile}", snooping: on, querier: off}
  routers:
    r1: {on: sw1, querier: {max_response: 5s}}
  nodes:
    n: {count: 3, on: sw1}
traffic:
  registered: {group: 239.192.1.1, senders: n1, receivers: n2, rate: 1/s, start: 20s}
  unregistered: {group: 239.192.9.9, senders: n1, receivers: none, rate: 1/s, start: 20s}
  local: {group: 224.0.0.251, senders: n1, receivers: none, rate: 1/s, start: 20s}
  alias-of-local: {group: 239.128.0.251, senders: n1, receivers: none, rate: 1/s, start: 20s}
  alias-of-registered: {group: 239.64.1.1, senders: n1, receivers: none, rate: 1/s, start: 20s}

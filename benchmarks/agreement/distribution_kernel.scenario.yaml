scenario: Nodes answer a querier to which they have no route
source: distribution_kernel.py
about: The nodes would drop the queries if they inherited reverse path filtering from the host.
speed: 25
duration: 300s
network:
  switches:
    sw1: {profile: class-c, querier: {address: 192.0.2.1}}
  nodes:
    n: {count: 2, on: sw1, linux: {commands: [ip route del default, ip route add 224.0.0.0/4 dev eth0]}}
traffic:
  beacon: {group: 239.192.3.20}
expect:
  - {deliver: beacon, result: all}

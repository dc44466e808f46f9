"""A cluster with two networks, in which the cables of one node can be swapped."""


def two_networks(eth0: str, eth1: str, transport: str = "knet") -> str:
    """Return a scenario in which the interfaces of n1 are connected to the given switches."""
    return f"""\
scenario: n3 loses the cable that corosync does not use
duration: 70s
speed: 10
network:
  switches: {{swa: {{profile: class-d}}, swb: {{profile: class-d}}}}
  nodes:
    n1: {{nics: {{eth0: {{on: {eth0}, address: 10.2.1.1/24}}, eth1: {{on: {eth1}, address: 10.2.2.1/24}}}}}}
    n2: {{nics: {{eth0: {{on: swa, address: 10.2.1.2/24}}, eth1: {{on: swb, address: 10.2.2.2/24}}}}}}
    n3: {{nics: {{eth0: {{on: swa, address: 10.2.1.3/24}}, eth1: {{on: swb, address: 10.2.2.3/24}}}}}}
traffic:
  ring: {{corosync: all, transport: {transport}}}
timeline:
  - {{at: 30s, link_down: n3.eth1}}
expect:
  - {{cluster: ring, at: 65s, since: 25s, quorate: [n2, n3], new_rings: 0}}
"""

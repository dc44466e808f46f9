scenario: Three routers in a triangle, with a direct path from r1 to r3 and a longer path through r2
source: RFC 2328, section 10.2, in which a neighbour is down when no hello has arrived for the dead interval
network:
  switches:
    left: {profile: unmanaged}
    right: {profile: unmanaged}
    sw12: {profile: unmanaged}
    sw13: {profile: unmanaged}
    sw23: {profile: unmanaged}
  nodes:
    sender: {on: left, address: 10.1.0.10/24}
    receiver: {on: right, address: 10.3.0.10/24}
  routers:
    # These routers send no queries, and lose their static routes when FRR starts. All routing is left to FRR.
    r1:
      querier: off
      nics:
        eth0: {on: left, address: 10.1.0.1/24}
        eth1: {on: sw12, address: 10.12.0.1/24}
        eth2: {on: sw13, address: 10.13.0.1/24}
    r2:
      querier: off
      nics:
        eth0: {on: sw12, address: 10.12.0.2/24}
        eth1: {on: sw23, address: 10.23.0.2/24}
    r3:
      querier: off
      nics:
        eth0: {on: right, address: 10.3.0.1/24}
        eth1: {on: sw23, address: 10.23.0.3/24}
        eth2: {on: sw13, address: 10.13.0.3/24}

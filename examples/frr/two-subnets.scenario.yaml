scenario: Two routers between a sender's subnet and a receiver's subnet
source: RFC 7761, section 4.7, which requires all routers to map a group to the same rendezvous point
network:
  switches:
    left: {profile: cisco-catalyst}
    transit: {profile: cisco-catalyst}
    right: {profile: cisco-catalyst}
  nodes:
    sender: {on: left, address: 10.1.0.10/24}
    receiver: {on: right, address: 10.2.0.10/24}
  routers:
    # These routers send no queries, and lose their static routes when FRR starts. All routing is left to FRR.
    r1:
      querier: off
      nics:
        eth0: {on: left, address: 10.1.0.1/24}
        eth1: {on: transit, address: 10.9.0.1/24}
    r2:
      querier: off
      nics:
        eth0: {on: right, address: 10.2.0.1/24}
        eth1: {on: transit, address: 10.9.0.2/24}

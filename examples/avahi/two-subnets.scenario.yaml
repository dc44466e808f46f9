scenario: A printer and a laptop in different subnets
source: RFC 6762, section 3, which sends multicast DNS to a link-local group
network:
  switches:
    sw: {count: 2, profile: juniper-ex}
  nodes:
    printer: {on: sw1, address: 10.1.0.10/24}
    neighbour: {on: sw1, address: 10.1.0.11/24}
    laptop: {on: sw2, address: 10.2.0.10/24}
  routers:
    r1:
      nics:
        eth0: {on: sw1, address: 10.1.0.1/24}
        eth1: {on: sw2, address: 10.2.0.1/24}
      routes: on
      forwarding: static

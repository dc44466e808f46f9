scenario: A snooping switch without a querier
source: RFC 4541, section 2.1.1, and RFC 3376, section 8.4, which defines when a membership expires
network:
  switches:
    sw1: {profile: juniper-ex}
  nodes:
    sender: {on: sw1}
    receiver: {on: sw1}
    gateway: {on: sw1}

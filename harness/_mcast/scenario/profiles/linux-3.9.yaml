name: linux-3.9
title: Linux bridge, kernels up to 3.9, kernel.org 3.10, RHEL 6 before 2.6.32-431.23.1
vendor: Linux
class: C
inherits: linux-bridge
about: >-
  These kernels do not fall back to flooding when there is no querier, so the bridge withholds groups that have
  no known members. This applies to kernel.org releases up to 3.10. Kernel 3.10.0 in RHEL 7 and CentOS 7 floods
  like the linux-4.19 profile, and so does kernel 2.6.32 in RHEL 6 from 2.6.32-431.23.1 onwards. Snooping was
  added in 2.6.34. The built-in querier was enabled by default until commit c5c23260594, so set querier: on for
  earlier kernels. It is also disabled in RHEL 6, where BRIDGING_OPTS can enable it. This profile is emulated.

sources:
  flood-commit: >-
    Linux commit b00589af3b04 (August 2013: introduced flooding when there is no querier); its author's post to
    netdev, 10 December 2014 (present since 3.11, missing from the 3.10 stable releases); RHEL 6 kernel
    changelog (included in 2.6.32-431.23.1.el6)
  unregistered-commit: >-
    Linux commit bd4265fe365c (2011: unregistered groups are forwarded only to router ports)
  off-commit: >-
    Linux commit c5c23260594 (the built-in querier is disabled by default); Red Hat article 784373 (RHEL 6:
    multicast_querier=1 enables it)
  remembered: >-
    General knowledge of these kernels (they do not filter by source or learn router ports from PIM); not
    looked up
  gluon: >-
    freifunk-gluon pull request 688 and issue 278 (kernel log message: "Multicast hash table maximum of 512
    reached, disabling snooping")

querier: {value: off, source: off-commit, verified: true}

unregistered: {value: router-ports, source: unregistered-commit, verified: true}
flood_until: {value: never, source: flood-commit, verified: true}

source_filtering: {value: off, source: remembered, verified: false}
most_groups: {value: 512, source: gluon, verified: true}
above_most_groups: {value: snooping-off, source: gluon, verified: true}

learn_router_from_pim: {value: false, source: remembered, verified: false}

name: linux-4.19
title: Linux bridge, kernels 3.11 to 4.19, RHEL 7 (3.10.0), RHEL 6 since 2.6.32-431.23.1
vendor: Linux
class: A
inherits: linux-bridge
about: >-
  The bridge floods all multicast until it detects a querier, and then forwards unregistered groups only to router
  ports. A cluster without a querier keeps working indefinitely. CentOS behaves like RHEL. Later stable releases
  of these kernels may include the change described in the linux-4.20 profile. This profile is emulated.

sources:
  flood-commit: >-
    Linux commit b00589af3b04 (August 2013: introduced flooding when there is no querier); its author's post to
    netdev, 10 December 2014 (present since 3.11); kernel changelogs for RHEL 7 (included in 3.10.0-47.el7) and
    RHEL 6 (included in 2.6.32-431.23.1.el6)
  zero-commit: >-
    Linux commit 5a2de63fd1a5 (2018: before this commit, router ports were learned from queries sent from 0.0.0.0)
  gluon: >-
    freifunk-gluon pull request 688 and issue 278 (kernel log message: "Multicast hash table maximum of 512
    reached, disabling snooping")
  unregistered-commit: >-
    Linux commit bd4265fe365c (2011: unregistered groups are forwarded only to router ports)
  off-commit: >-
    Linux commit c5c23260594 (the built-in querier is disabled by default)
  remembered: >-
    General knowledge: router ports are learned from PIM hellos since kernel 4.10; not looked up

querier: {value: off, source: off-commit, verified: true}

unregistered: {value: router-ports, source: unregistered-commit, verified: true}
flood_until: {value: querier, source: flood-commit, verified: true}

most_groups: {value: 512, source: gluon, verified: true}
above_most_groups: {value: snooping-off, source: gluon, verified: true}

learn_router_from_zero: {value: true, source: zero-commit, verified: true}
learn_router_from_pim: {value: true, source: remembered, verified: false}

name: linux-4.20
title: Linux bridge, kernel 4.20 and stable kernels with its router port change
vendor: Linux
class: A
inherits: linux-bridge
about: >-
  In these kernels, the bridge does not learn router ports from IGMP queries sent from 0.0.0.0, in
  line with RFC 4541. Later kernels reverted this change. The change affects only router ports, so
  such a query still counts as an active querier and stops the flooding. This profile is emulated.

sources:
  zero-commit: >-
    Linux commit 5a2de63fd1a5 (2018: router ports are not learned from queries sent from 0.0.0.0),
    later reverted for IPv4 by 278e2148c075
  flood-commit: >-
    Linux commit b00589af3b04 (2013: introduced flooding when there is no querier)
  unregistered-commit: >-
    Linux commit bd4265fe365c (2011: unregistered groups are forwarded only to router ports)
  off-commit: >-
    Linux commit c5c23260594 (the built-in querier is disabled by default)
  remembered: >-
    General knowledge: the limit was raised to 4096 groups in kernel 5.0; not looked up

querier: {value: off, source: off-commit, verified: true}

unregistered: {value: router-ports, source: unregistered-commit, verified: true}
flood_until: {value: querier, source: flood-commit, verified: true}

most_groups: {value: 512, source: remembered, verified: false}

learn_router_from_zero: {value: false, source: zero-commit, verified: true}

name: netiron
title: Brocade NetIron MLX, CES and CER
vendor: Brocade
class: D
inherits: brocade-icx
about: >-
  NetIron is assumed to behave like FastIron. Snooping is disabled by default, "active" mode is
  snooping with a querier, and "passive" mode is snooping without a querier. No NetIron
  documentation was found, so set your switch's actual values in the scenario.

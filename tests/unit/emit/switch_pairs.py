"""Random pairs of switch configurations in each notation."""

from functools import partial

from _mcast_site.ingest.configs.read import read
from support.changes import random_switches

NOTATIONS = {
    "ios": ("cisco-ios", partial(random_switches.cisco, platform="cisco-ios")),
    "nxos": ("cisco-nxos", partial(random_switches.cisco, platform="cisco-nxos")),
    "eos": ("arista-eos", partial(random_switches.cisco, platform="arista-eos")),
    "junos-set": ("junos-els", random_switches.junos_set),
    "junos-braces": ("junos-els", random_switches.junos_braces),
    "routeros": ("routeros", random_switches.routeros),
}


def pair(notation, seed):
    platform, render = NOTATIONS[notation]
    old, new = random_switches.random_pair(seed)
    return read(render(old), "old/ash", platform), read(render(new), "new/ash", platform)

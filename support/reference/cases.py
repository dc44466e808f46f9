"""The networks to measure: a fixed table of the known faults and their fixes, and a seeded generator."""

from dataclasses import replace
from random import Random

from support.reference.networks import CLUSTER, OFFICE, Host, Network

SYSFS = "post-up echo {value} > /sys/class/net/{{bridge}}/bridge/{name}"
QUERIER = SYSFS.format(name="multicast_querier", value=1)
NO_SNOOPING = "bridge-mcsnoop 0"
VLAN_SNOOPING = "post-up ip link set dev {bridge} type bridge mcast_vlan_snooping 1"
VLAN_QUERIER = "post-up bridge vlan global set dev {{bridge}} vid {vlan} mcast_querier 1"
BOTH = (OFFICE, CLUSTER)


def _row(queriers=(), *options, layout="aware"):
    guests = BOTH if layout == "aware" else ()
    return Network(hosts=(Host(layout=layout, options=options, guests=guests),) * 3, queriers=queriers)


TABLE = {
    "no-querier": _row(),
    "querier-in-both-vlans": _row(BOTH),
    "querier-in-other-vlan": _row((OFFICE,)),
    "own-querier": _row((), QUERIER),
    "plain-bridge-querier-in-other-vlan": _row((OFFICE,), layout="plain-tagged"),
    "plain-bridge-own-querier": _row((), QUERIER, layout="plain-tagged"),
    "querier-in-cluster-vlan": _row((CLUSTER,)),
    "querier-in-cluster-vlan-and-own": _row((CLUSTER,), QUERIER),
    "vlan-snooping": _row((OFFICE,), VLAN_SNOOPING),
    "no-snooping": _row((OFFICE,), NO_SNOOPING),
    "vlan-snooping-own-querier": _row((), QUERIER, VLAN_SNOOPING),
    "vlan-snooping-vlan-querier": _row((), VLAN_SNOOPING, VLAN_QUERIER.format(vlan=CLUSTER)),
    "bridge-per-vlan-querier-in-other-vlan": _row((OFFICE,), layout="per-vlan"),
    "bridge-per-vlan-own-querier": _row((), QUERIER, layout="per-vlan"),
}

_LATE_JOIN = "the guests join after the bridge's initial flooding, so their IGMPv2 reports never leave it"
QUIRKS = {
    45: "different bridges query from 0.0.0.0, and the timing of their start decides the election",
    98: _LATE_JOIN,
    164: _LATE_JOIN,
}
"""The seeds in which the reference differs from the model for a reason in docs/internals/kernel-quirks.md."""

_LAYOUTS = {
    "aware": 40,
    "aware-untagged": 12,
    "aware-beside": 8,
    "plain": 8,
    "plain-tagged": 12,
    "per-vlan": 12,
    "vlan": 5,
    "bare": 3,
}
_UPLINKS = {"802.3ad": 45, "nic": 30, "active-backup": 18, "balance-xor": 7}
_QUERIERS = {(): 35, (OFFICE,): 25, (CLUSTER,): 20, BOTH: 12, (1,): 8}
_VIDS = {"2-4094": 50, "10 20": 25, "10-30": 10, "20": 10, "10": 5}
_UNTAGGED = ("aware-untagged", "plain", "bare")


def _pick(rng, weights):
    return rng.choices(list(weights), list(weights.values()))[0]


def _options(rng, layout):
    """Return multicast options for a bridge, each in one of its usual spellings."""
    options = []
    if rng.random() < 0.1:
        options.append(rng.choice((NO_SNOOPING, SYSFS.format(name="multicast_snooping", value=0))))
    if rng.random() < 0.35:
        options.append(rng.choice((QUERIER, "bridge-mcquerier 1")))
        if rng.random() < 0.2:
            options.append("bridge-mcqifaddr 1")
    if rng.random() < 0.08:
        options.append(rng.choice(("bridge-mcrouter 2", SYSFS.format(name="multicast_router", value=2))))
    if rng.random() < 0.08:
        options.append("post-up echo 2 > /sys/class/net/{bridge}/brif/{port}/multicast_router")
    if rng.random() < 0.08:
        options.append("bridge-igmp-version 3")
    if layout.startswith("aware") and rng.random() < 0.25:
        options.append(VLAN_SNOOPING)
        if rng.random() < 0.4:
            options.append(VLAN_QUERIER.format(vlan=CLUSTER))
    return tuple(options)


def _guests(rng, layout, access):
    if layout in ("vlan", "bare"):
        return ()
    if layout == "plain" or access:
        return rng.choice(((), (CLUSTER,)))
    if layout == "plain-tagged":
        return ()
    if layout == "aware-beside":  # the VLAN device takes all of VLAN 20 from the bridge
        return (OFFICE,)
    return rng.choice((BOTH, BOTH, (OFFICE,), (CLUSTER,), ()))


def generate(seed: int) -> Network:
    """Return the network for a seed. In about a third of the networks, one host differs from the others."""
    rng = Random(seed)
    layout = _pick(rng, _LAYOUTS)
    untagged = layout in _UNTAGGED
    access = untagged and rng.random() < (0.2 if layout == "aware-untagged" else 0.6)
    native = CLUSTER if untagged else _pick(rng, {1: 85, OFFICE: 10, CLUSTER: 5})
    host = Host(
        uplink=_pick(rng, _UPLINKS),
        layout=layout,
        vids=_pick(rng, _VIDS),
        pvid=native if layout.startswith("aware") and rng.random() < (0.2 if untagged else 0.85) else 1,
        named_vlan=rng.random() < 0.2,
        options=_options(rng, layout),
        guests=_guests(rng, layout, access),
    )
    hosts = [host] * 3
    if rng.random() < 0.35:
        hosts[rng.randrange(3)] = replace(host, uplink=_pick(rng, _UPLINKS), options=_options(rng, layout))
    allowed = _pick(rng, {(1, *BOTH): 70, BOTH: 22, (1, CLUSTER): 8})
    return Network(
        hosts=tuple(hosts), queriers=_pick(rng, _QUERIERS), access=access, native=native, allowed=allowed
    )

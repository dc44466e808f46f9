"""Derive a site and the trigger of its incident from a seed."""

from dataclasses import dataclass
from random import Random

from benchmarks.accuracy.diagnosis_cases.sites import Card, Host, Needs, Site, generate_site

FLAP, CARRIER, SWITCH, NETWORK = "flap", "carrier-loss", "switch-restart", "network-restart"
ADDRESS, PAUSE, CRASH = "address-removal", "pause", "node-restart"
BULK, UNEXPLAINED = "bulk-transfer", "unexplained"
KINDS = (FLAP, CARRIER, SWITCH, NETWORK, ADDRESS, PAUSE, CRASH, BULK, UNEXPLAINED)
PROXMOX, PACEMAKER = "proxmox", "pacemaker"
IFUPDOWN, NETWORKD, NETWORK_MANAGER = "ifupdown", "networkd", "NetworkManager"
HOUR_S, DAY_S = 3600, 86400
_BLOCKING_VENDORS = ("ios", "nxos")
"""EOS and Junos can detect an edge port by themselves, so their ports are always configured as edge ports."""


@dataclass(slots=True, kw_only=True)
class Case:
    """A site and its trigger. A remedy changes the case before the lab is built."""

    seed: int
    kind: str
    site: Site
    stack: str
    manager: str
    victim: Host
    card: Card
    """The victim's card that a trigger on one link affects. It carries link 0."""
    duration_s: float
    boot_s: float
    """The time from a reset to the start of the kernel."""
    age_s: float
    """The time from the trigger to the collection, according to the logs."""
    uptime_s: float
    """The time from the first boot to the trigger, according to the logs."""
    prioritises_cluster: bool = False

    @property
    def uses_dhcp(self) -> bool:
        """Whether the victim's address on link 0 is leased."""
        return self.kind == ADDRESS and self.manager != IFUPDOWN

    def describe(self) -> str:
        site = self.site
        vendors = "+".join(switch.vendor for switch in site.switches)
        device = site.switches[0].name if self.kind == SWITCH else self.victim.name
        return (
            f"{self.kind} of {self.duration_s:.0f} s on {device}; {len(site.nodes)} nodes, {site.transport}, "
            f"{site.links} link(s), {self.stack}, {self.manager}, {vendors}"
        )


def _suits(site: Site, kind: str) -> bool:
    if any(port.denies for switch in site.switches for port in switch.ports):
        return False
    if kind == BULK:
        # The transfer has no other network to use.
        return len(site.networks) == 1
    return site.links == 1 or kind not in (FLAP, ADDRESS)


def _draw_site(rng: Random, kind: str, stack: str) -> Site:
    node_count = rng.choices((2, 3, 4, 5), (3 * (stack == PACEMAKER), 14, 2, 1))[0]
    transports = ("knet",) * 6 + ("udp", "udpu")
    if kind in (NETWORK, ADDRESS):
        # With the other transports, corosync binds to the loopback address and may never rejoin.
        transports = ("knet",)
    needs = Needs(
        transports=(rng.choice(transports),),
        vendors=_BLOCKING_VENDORS if kind == FLAP else (*_BLOCKING_VENDORS, "eos", "junos"),
        max_switches=1 if node_count == 2 else 2,
        attachment=rng.choice(("bridge", "bridge", "card")) if stack == PROXMOX else "card",
        qdevice=False,
        jumbo=False,
        node_count=node_count,
    )
    site = generate_site(rng, needs)
    while not _suits(site, kind):
        site = generate_site(rng, needs)
    site.logging = "syslog"
    return site


def _draw_duration(rng: Random, kind: str, stack: str, site: Site) -> float:
    """Return a duration that costs the membership, and that is not close to the watchdog's timeout."""
    if kind == FLAP:
        return rng.uniform(1, 3)
    if kind == SWITCH:
        return rng.uniform(80, 110)
    if kind == PAUSE and stack == PACEMAKER:
        # Corosync must resume before it is fenced, or no log would show the pause.
        return 2.2 * site.token_s + rng.uniform(2, 3)
    if kind == BULK:
        return rng.uniform(100, 120)
    if stack == PROXMOX and kind in (CARRIER, ADDRESS, UNEXPLAINED) and rng.random() < 0.7:
        return rng.uniform(80, 100)
    return rng.uniform(16, 28)


def draw_case(seed: int) -> Case:
    """Return the case of a seed. Any nine consecutive seeds have one trigger of each kind."""
    rng, kind = Random(f"incident {seed}"), KINDS[seed % len(KINDS)]
    stack = rng.choice((PROXMOX, PACEMAKER))
    manager = IFUPDOWN
    if stack == PACEMAKER:
        manager = rng.choice((IFUPDOWN, NETWORKD, NETWORK_MANAGER, NETWORK_MANAGER))
    site = _draw_site(rng, kind, stack)
    site.host_format = "netplan" if manager == NETWORKD else "interfaces"
    # Where the trigger leaves the carrier up, a missing portfast is a weakness that played no part.
    lacks_portfast = kind == FLAP or (kind in (PAUSE, ADDRESS, BULK, UNEXPLAINED) and rng.random() < 0.25)
    victim = rng.choice(site.nodes)
    for node in rng.choice((site.nodes, [victim])):
        for card in node.cards:
            if lacks_portfast and site.switch_of(card.port).vendor in _BLOCKING_VENDORS:
                card.port.portfast = False
    duration_s, boot_s = _draw_duration(rng, kind, stack, site), rng.uniform(25, 45)
    return Case(
        seed=seed,
        kind=kind,
        site=site,
        stack=stack,
        manager=manager,
        victim=victim,
        card=victim.cards[0],
        duration_s=boot_s if kind == CRASH else duration_s,
        boot_s=boot_s,
        age_s=rng.uniform(0.5, 14) * HOUR_S,
        uptime_s=rng.choice((rng.uniform(2, 5), rng.uniform(10, 60))) * DAY_S,
    )

"""List the guessed cables of a site's layout, and the switch settings that its network ignores."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.text import abbreviate
from ..draft.progress import DraftSwitches
from ..draft.switches.assumptions import setting_assumptions
from .builder import SiteLayout, SiteNetwork
from .wiring import Cable, Card, SwitchLink

_MAX_NAMED = 6


def guessed_ports(cables: Mapping[Card, Cable], source: str) -> Iterator[Assumption]:
    """Yield one assumption about all cards whose ports are guessed. It cites the file ``source``."""
    names = [f"{card.host} {card.name}" for card, cable in cables.items() if cable.is_guess]
    if names:
        reason = (
            f"the switch ports of {abbreviate(names, _MAX_NAMED)} are guessed; name the host and its card in "
            "each port's description"
        )
        yield AssumptionCode.NODE_PLACEMENT.assumption(file=source, reason=reason)


def guessed_links(links: Iterable[SwitchLink], source: str) -> Iterator[Assumption]:
    """Yield an assumption for each link between switches that is guessed or has an unknown port."""
    for link in links:
        if link.is_guess or not all(port for _, port in link.ends):
            reason = (
                f"the link between {' and '.join(sorted(link.switches))} is assumed to carry every VLAN "
                "at an unknown port"
            )
            yield AssumptionCode.NODE_PLACEMENT.assumption(file=source, reason=reason)


def ignored_settings(
    layout: SiteLayout, network: SiteNetwork, cluster_vlans: Collection[int]
) -> Iterator[Assumption]:
    """Yield the assumptions about the switch settings that could affect the ports and VLANs in use."""
    assert network.connected is not None
    ends = [(cable.switch, cable.port, card.host) for card, cable in layout.cables.items()]
    for link in layout.links:
        near, far = link.ends
        ends += [(*near, far[0]), (*far, near[0])]
    has_unknown_port = not all(port for _, port, _ in ends)
    has_guesses = has_unknown_port or any(cable.is_guess for cable in layout.cables.values())
    peers: dict[str, dict[str, str]] = {name: {} for name in layout.switches}
    for switch, port, peer in ends:
        if port:
            peers[switch][layout.switches[switch].group(port).name] = peer
    for vlan in cluster_vlans:
        switches = DraftSwitches(connected=replace(network.connected, cluster_vlan=vlan))
        for name in layout.switches:
            yield from setting_assumptions(switches, name, peers[name], layout.vlans, has_guesses=has_guesses)

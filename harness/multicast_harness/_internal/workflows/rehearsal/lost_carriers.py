"""Find the collected hosts whose cards had no carrier only because their switch ports were shut down.

The running state of such a host lacks the carrier, and often the addresses, that return when the rollout
enables the port. The rehearsal therefore builds the host from its configuration files.
"""

from __future__ import annotations

from collections.abc import Mapping

from multicast_harness._internal.ingest.draft.site_network.wiring import Card
from multicast_harness._internal.ingest.host_inputs import RunningState, network_files
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.site.names import match_device_name
from multicast_harness._internal.workflows.needs.state import SiteState


def cards_without_carrier(site: Site) -> dict[str, list[str]]:
    """Return the enabled cards without a carrier, for each collected host that also has network files."""
    with_files = {member.host for member in network_files(site.inputs.members)}
    cards: dict[str, list[str]] = {}
    for member in site.selection.members:
        if not isinstance(member, RunningState) or member.host not in with_files:
            continue
        for name, interface in member.listings.state.interfaces.items():
            if interface.is_enabled and not interface.is_working:
                cards.setdefault(member.host, []).append(name)
    return cards


def hosts_that_regain_carrier(cards: Mapping[str, list[str]], old: SiteState, new: SiteState) -> set[str]:
    """Return the hosts whose ``cards`` are all unused or on ports that the rollout enables.

    A card on any other port may have a broken cable, which only the running state shows.
    """
    hosts = set()
    for host, names in cards.items():
        node = match_device_name(host, list(old.hosts))
        without_carrier = [Card(node, name) for name in names]
        used = [card for card in without_carrier if card in old.cables]
        if used and all(_is_enabled_by_rollout(card, old, new) for card in used):
            hosts.add(host)
    return hosts


def _is_enabled_by_rollout(card: Card, old: SiteState, new: SiteState) -> bool:
    cable = old.cables[card]
    before, after = old.switches.get(cable.switch), new.switches.get(cable.switch)
    if not cable.port or before is None or after is None:
        return False
    return after.is_enabled(cable.port) and not before.is_enabled(cable.port)

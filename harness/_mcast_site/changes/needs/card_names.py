"""Detect that a change renames the network cards of a host, either completely or in part.

The files do not show which card has which name. Without an archive that identifies the cards, the results
are only grounds for a review.
"""

import re
from collections.abc import Hashable, Iterator, Mapping

from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.attachments import FrameTracer
from _mcast_site.model.hosts import HostInterface


def renamed_cards(old: FrameTracer, new: FrameTracer, identified: Mapping[str, str]) -> dict[str, str]:
    """Return the new name of each card that a card with the same role and another naming scheme replaces.

    Two names of the same scheme, such as eno1 and eno2, belong to different cards. The names in
    ``identified`` come from an archive, and apply whichever role the files give to the card.
    """
    renamed = {was: now for was, now in identified.items() if was in old.interfaces and now in new.interfaces}
    unmatched_new_cards = [card for card in _cards_only_in(new, old) if card.name not in identified.values()]
    unmatched_old_cards = [card for card in _cards_only_in(old, new) if card.name not in identified]
    for old_card in unmatched_old_cards:
        for new_card in unmatched_new_cards:
            has_same_role = _role(old_card, old) == _role(new_card, new)
            if has_same_role and _scheme(old_card) != _scheme(new_card):
                renamed[old_card.name] = new_card.name
                unmatched_new_cards.remove(new_card)
                break
    return renamed


def orphaned_cards(old: FrameTracer, new: FrameTracer) -> Iterator[str]:
    """Yield the cards that other interfaces still use, although a new card takes over their definition."""
    # A new card that belongs to no bridge or bond may be a rename that was not carried through.
    if all(card.master for card in _cards_only_in(new, old)):
        return
    for name, card in new.interfaces.items():
        # The addresses of an interface are unknown unless the files define it.
        was_defined = name in old.interfaces and old.interfaces[name].addresses is not None
        if not card.kind and was_defined and card.addresses is None:
            yield name


def lines_naming(configuration: Configuration, name: str) -> tuple[Line, ...]:
    """Return the lines that refer to an interface, or to a VLAN interface that is named after it."""
    reference = _reference_to(name)
    lines = []
    for line in configuration.coverage.lines:
        without_comment, _, _ = line.text.partition("#")
        if reference.search(without_comment):
            lines.append(line)
    return tuple(lines)


def with_card_names(text: str, names: Mapping[str, str]) -> str:
    """Replace the former names of some cards in a text. ``names`` maps them to the current names."""
    for old, new in names.items():
        text = _reference_to(old).sub(new, text)
    return text


def _reference_to(name: str) -> re.Pattern[str]:
    """Return a pattern for the name of an interface, alone or at the start of a VLAN interface's name."""
    return re.compile(rf"(?<![\w.-]){re.escape(name)}(?=(?:\.\d+)?(?![\w.-]))")


def _cards_only_in(host: FrameTracer, other: FrameTracer) -> list[HostInterface]:
    """Return the network cards of a host that its other version lacks, sorted by name."""
    cards = []
    for name in sorted(host.interfaces):
        interface = host.interfaces[name]
        is_card = not interface.kind and name != "lo"
        if is_card and name not in other.interfaces:
            cards.append(interface)
    return cards


def _role(card: HostInterface, host: FrameTracer) -> Hashable:
    """Return the master, the addresses and the VLAN interfaces of a card."""
    vlans = frozenset(upper.vlan for upper in host.interfaces.values() if upper.parent == card.name)
    return card.master, frozenset(card.addresses or ()), vlans


def _scheme(card: HostInterface) -> str:
    """Return the name of a card with 0 in place of each number, such as enp0s0 for enp3s1."""
    return re.sub(r"\d+", "0", card.name)

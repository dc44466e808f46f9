"""Find the changed lines that break a corosync link or the path to the quorum device."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from _mcast_site.changes.needs.end_state.guest_vlans import GUEST_VLANS
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.file_parser import InputFile
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.wiring import Card
from ..blame import Blame
from ..needs_check import NeedChange, NeedsCheck, NeedsComparison

_MAX_TRIALS = 10
"""The limit on the partly reverted sites. A search that reaches it has not isolated any line."""


def blame_lost_paths(
    check: NeedsCheck,
    sites: tuple[Site, Site],
    check_needs: Callable[[Site], NeedsCheck | None],
    blame: Blame,
) -> NeedsComparison:
    """Return a comparison with the lines whose reversal restores the paths that the change impairs.

    ``sites`` holds OLD and NEW, and ``check_needs`` compares OLD with another version of NEW.
    """
    old, new = sites
    needs = check.comparison
    lasting = [path for path in needs.corosync_paths if path.before and path.after]
    is_any_lost = any(path.is_worse and path.is_certain for path in lasting)

    trials = 0

    def is_repaired(files: Sequence[InputFile]) -> bool:
        nonlocal trials
        trials += 1
        site = replace(new)
        site.files = list(files)
        reverted = check_needs(site)
        return reverted is not None and are_needs_restored(lasting, check, reverted)

    # Some input, such as the firewall files of Proxmox VE, is left to ``ResponsibleLines``.
    if not is_any_lost or not is_repaired(old.files):
        return needs
    culprits = blame.find(is_repaired, lambda _file: True, _MAX_TRIALS)
    return needs if trials > _MAX_TRIALS else replace(needs, responsible=culprits)


def are_needs_restored(changes: Sequence[NeedChange], check: NeedsCheck, reverted: NeedsCheck) -> bool:
    """Return whether some needs of ``check`` are as healthy in a partly reverted site as in OLD."""
    # Reverting a port's description only hides the fault behind a guessed port.
    if not _guessed_cards(reverted.new) <= _guessed_cards(check.old) | _guessed_cards(check.new):
        return False
    results = {change.latest.name: change.after for change in reverted.changes}
    for change in changes:
        result = results.get(change.latest.name)
        if result is None and change.before is not None and change.latest.name != GUEST_VLANS:
            return False  # Removing a need does not restore it. The guests' need exists only for a change.
        if result is not None and result.is_worse_than(change.before):
            return False
    return True


def _guessed_cards(state: SiteState) -> set[Card]:
    return {card for card, port in state.switching.port_of.items() if port.is_guess}

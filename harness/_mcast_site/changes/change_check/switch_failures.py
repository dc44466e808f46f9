"""Compare the quorum of two versions of a site while one of its switches, or a link between two, is down."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace

from ..needs.assessment import Assessment
from ..needs.membership import ClusterMembership
from ..needs.state import SiteState


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchFailure:
    """The failure of the switches in ``off``, or of the link ``between`` two switches."""

    title: str
    off: frozenset[str] = frozenset()
    between: frozenset[str] = frozenset()

    def regression(self, old: SiteState, new: SiteState) -> str:
        """Describe how the new version does worse in this failure, or return an empty string."""
        before, after = self._membership(old), self._membership(new)
        if before.is_split_brain:
            return ""  # Withholding quorum is then the safe reaction.
        if after.is_split_brain or len(after.quorate) < len(before.quorate):
            return "; ".join(filter(None, (after.problem, after.consequence)))
        return ""

    def _membership(self, state: SiteState) -> ClusterMembership:
        links = [link for link in state.setting.links if link.switches != self.between]
        setting = replace(state.setting, links=links, simulates_snooping=False)
        return Assessment(replace(state, setting=setting, off=state.off | self.off)).membership


def switch_failures(old: SiteState, new: SiteState) -> Iterator[SwitchFailure]:
    """Yield a failure for each switch of both versions, and for each link that has no parallel link."""
    names = old.switches.keys() & new.switches.keys()
    for name in sorted(names):
        yield SwitchFailure(title=f"switch {name} fails", off=frozenset({name}))
    link_counts = Counter(link.switches for link in old.setting.links)
    for switches, count in link_counts.items():
        if count == 1 and len(switches & names) == 2:
            first, second = sorted(switches)
            yield SwitchFailure(title=f"the link between {first} and {second} fails", between=switches)

"""Send sets of packets through firewall chains.

Removing the packets of each rule from the remaining packets would take quadratic time. The walker instead
computes the verdicts of each rule for all packets, and merges neighbouring results in a balanced tree.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Iterator, Sequence
from typing import NamedTuple

from .conditions import Field, MatchKind
from .packet_sets import ALL_PACKETS, NO_PACKETS, Packets, TooComplexError
from .rules import Chain, FirewallRule, RuleAction, UnmodelledEffect, modified_fields
from .set_matching import STATEFUL_KINDS, History, Matcher

_MAX_VISITS = 500_000
"""The number of rules that one walker may visit. Repeated jumps can take exponential time."""
_MAX_CHANGED_RULES = 100
"""The number of changed rules beyond which it is faster to compare all packets."""


class Segment(NamedTuple):
    """The effect of consecutive rules on the packets that reach the first rule.

    A packet is accepted if it is in ``accepted``. Otherwise it returns to the calling chain if it is in
    ``returned``, and is dropped if it is in ``stopped``. All other packets continue with the next rule.
    ``watched`` holds the further packets that a rule acts on. The ``parts`` of a segment are its two halves
    or, if the segment is a single ``rule``, the chain that the rule calls.
    """

    accepted: Packets = NO_PACKETS
    returned: Packets = NO_PACKETS
    stopped: Packets = NO_PACKETS
    watched: Packets = NO_PACKETS
    parts: tuple[Segment, ...] = ()
    rule: FirewallRule | None = None
    history: History = History()


class Step(NamedTuple):
    """The packets on which a rule acts."""

    rule: FirewallRule
    packets: Packets
    history: History


def side_effect(rule: FirewallRule) -> Hashable:
    """Return the part of a rule that changes packets or records them, or None if there is no such part."""
    recording = tuple(match for match in rule.unknown_matches if match.kind is MatchKind.HISTORY)
    if recording or rule.unknown_action is not None or modified_fields(rule):
        return rule.action, rule.mark, rule.unknown_action, recording
    return None


def changed_packets(
    matcher: Matcher, old: Sequence[FirewallRule], new: Sequence[FirewallRule], modified: frozenset[Field]
) -> Packets:
    """Return a set that contains every packet that two versions of a chain may treat differently."""
    before, after = ([rule.behaviour for rule in rules] for rules in (old, new))
    if before == after:
        return NO_PACKETS
    changed = {behaviour for behaviour, _ in Counter(before).items() ^ Counter(after).items()}
    kept = [[behaviour for behaviour in side if behaviour not in changed] for side in (before, after)]
    changed.update(*(pair for pair in zip(*kept, strict=True) if pair[0] != pair[1]))
    if len(changed) > _MAX_CHANGED_RULES:
        return ALL_PACKETS
    rules = (rule for rule in (*old, *new) if rule.behaviour in changed)
    return matcher.sets.union(*(matcher.superset(rule, modified) for rule in rules))


def select_rules(segment: Segment, is_wanted: Callable[[FirewallRule], bool]) -> Segment:
    """Return a segment with the same effect, in which a trace skips the parts that have no wanted rule."""
    known: dict[int, Segment] = {}

    def visit(whole: Segment) -> Segment:
        if id(whole) not in known:
            parts = tuple(map(visit, whole.parts))
            known[id(whole)] = whole._replace(
                parts=parts if any(part.parts or part.rule for part in parts) else (),
                rule=whole.rule if whole.rule is not None and is_wanted(whole.rule) else None,
            )
        return known[id(whole)]

    return visit(segment)


class SetWalk:
    """Sends the packets in ``scope`` through the base chains of one hook. Methods raise TooComplexError."""

    def __init__(self, matcher: Matcher, scope: Packets = ALL_PACKETS) -> None:
        self._matcher, self._sets, self._scope = matcher, matcher.sets, scope
        self._history = History()
        self._walked: dict[tuple[int, History], tuple[Segment, History]] = {}
        self._occurrences: Counter[Hashable] = Counter()
        self._visits = 0

    def pass_base(self, chain: Chain, chains: dict[str, Chain], default: Packets | None = None) -> Segment:
        """Evaluate a base chain. ``default`` holds the packets that an unknown policy accepts."""
        fields = self._history.fields - {Field.STATE}
        self._history = self._history._replace(
            fields=fields | {Field.STATE} if chain.precedes_conntrack else fields
        )
        if chain.translates:  # only the first translation applies, so the order of these chains matters
            self._history = self._matcher.extend(self._history, "nat")
        body = self._walk(chain, chains)
        if default is None:
            default = ALL_PACKETS if chain.accepts else NO_PACKETS
        accepted = self._sets.intersection(self._scope, default)
        policy = Segment(
            accepted=accepted, stopped=self._sets.difference(self._scope, default), rule=chain.policy
        )
        return self._sequence(self._call(body, self._scope, None), policy)

    def trace(self, segment: Segment, packets: Packets, *, overlaps: bool = False) -> Iterator[Step]:
        """Yield the rules that act on some of the packets, in order.

        If ``overlaps`` is true, the packets of a rule may include those that an earlier rule has accepted or
        dropped. Such sets are simpler.
        """
        sets = self._sets
        if not packets or not (segment.parts or segment.rule):
            return
        self._count_visits(1)
        if len(segment.parts) == 2:
            first, second = segment.parts
            packets = packets if overlaps else self._acted_on(segment, packets)
            yield from self.trace(first, packets, overlaps=overlaps)
            if not (second.parts or second.rule):
                return
            for finished in (first.returned,) if overlaps else (first.stopped, first.accepted):
                packets = sets.difference(packets, finished)
            yield from self.trace(second, packets, overlaps=overlaps)
            return
        packets = self._acted_on(segment, packets)
        if packets and segment.rule is not None:
            yield Step(segment.rule, packets, segment.history)
        for called in segment.parts:
            yield from self.trace(called, packets, overlaps=overlaps)

    def _acted_on(self, segment: Segment, packets: Packets) -> Packets:
        own = segment.accepted, segment.stopped, segment.watched
        return self._sets.union(*(self._sets.intersection(packets, some) for some in own))

    def _count_visits(self, count: int) -> None:
        self._visits += count
        if self._visits > _MAX_VISITS:
            raise TooComplexError(f"more than {_MAX_VISITS:,} visits of rules")

    def _walk(self, chain: Chain, chains: dict[str, Chain]) -> Segment:
        key = id(chain), self._history
        if key not in self._walked:
            self._count_visits(len(chain.rules))
            # Each rule is matched only after the previous rule has updated the history.
            matches = ((rule, self._matching(rule)) for rule in chain.rules)
            segments = [self._act(rule, packets, chains) for rule, packets in matches if packets]
            self._walked[key] = self._merge(segments), self._history
        segment, self._history = self._walked[key]
        return segment

    def _matching(self, rule: FirewallRule) -> Packets:
        if rule.action is RuleAction.NOTHING and side_effect(rule) is None:
            return NO_PACKETS
        occurrence = 0
        if any(match.kind in STATEFUL_KINDS for match in rule.unknown_matches):
            self._occurrences[rule.matches, rule.action] += 1
            occurrence = self._occurrences[rule.matches, rule.action]
        return self._sets.intersection(self._matcher.matching(rule, self._history, occurrence), self._scope)

    def _act(self, rule: FirewallRule, packets: Packets, chains: dict[str, Chain]) -> Segment:
        sets, history = self._sets, self._history
        if (effect := side_effect(rule)) is not None and rule.effect is not UnmodelledEffect.TRANSLATES:
            self._history = self._matcher.extend(history, effect, modified_fields(rule))
        if rule.action is RuleAction.ACCEPT or rule.effect is UnmodelledEffect.TRANSLATES:
            return Segment(accepted=packets, rule=rule, history=history)
        if rule.action in (RuleAction.DROP, RuleAction.RETURN):
            returned = packets if rule.action is RuleAction.RETURN else NO_PACKETS
            return Segment(returned=returned, stopped=packets, rule=rule, history=history)
        if rule.action in (RuleAction.JUMP, RuleAction.GOTO):
            return self._call(self._walk(chains[rule.target], chains), packets, rule)._replace(
                history=history
            )
        if rule.effect is not UnmodelledEffect.DECIDES:
            return Segment(watched=packets, rule=rule, history=history)
        accepted, returned, dropped = (
            sets.intersection(packets, sets.where((verdict, self._history.number)))
            for verdict in (RuleAction.ACCEPT, RuleAction.RETURN, RuleAction.DROP)
        )
        return Segment(accepted, returned, sets.union(returned, dropped), packets, (), rule, history)

    def _call(self, called: Segment, packets: Packets, rule: FirewallRule | None) -> Segment:
        """Return the segment for a jump or a goto, or for the hook that calls a base chain."""
        sets = self._sets
        accepted = sets.intersection(packets, called.accepted)
        dropped = sets.difference(sets.intersection(packets, called.stopped), called.returned)
        if rule is not None and rule.action is RuleAction.GOTO:
            return Segment(accepted, sets.difference(packets, dropped), packets, NO_PACKETS, (called,), rule)
        return Segment(accepted, NO_PACKETS, dropped, packets, (called,), rule)

    def _merge(self, segments: Sequence[Segment]) -> Segment:
        if len(segments) <= 1:
            return segments[0] if segments else Segment()
        middle = len(segments) // 2
        return self._sequence(self._merge(segments[:middle]), self._merge(segments[middle:]))

    def _sequence(self, first: Segment, second: Segment) -> Segment:
        # Accepted packets need not be removed from the other sets, because ``accepted`` takes precedence.
        sets = self._sets
        return Segment(
            accepted=sets.union(first.accepted, sets.difference(second.accepted, first.stopped)),
            returned=sets.union(first.returned, sets.difference(second.returned, first.stopped)),
            stopped=sets.union(first.stopped, second.stopped),
            watched=sets.union(first.watched, second.watched),
            parts=(first, second),
        )

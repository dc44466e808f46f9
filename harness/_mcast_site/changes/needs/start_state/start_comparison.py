"""Check that the state from which a change starts shows the health that the evidence of the site shows."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import combinations

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.terminal import replace_unprintable
from _mcast_site.health.comparison import RING, Aspect, HealthPattern, Property, pattern_of
from _mcast_site.health.symptom import Symptom
from _mcast_site.ingest.load import Site
from ..assessment import Assessment
from ..catalogue import QUORUM_DEVICE
from ..evidence import read_evidence
from ..predicted_health import loses_large_packets, predict_pattern, tracked_properties
from ..running_state import with_absent_nodes, with_daemons, with_listed_interfaces
from ..state import SiteState, link_addresses
from .intermittent_faults import momentary_properties

_MISSING_FAULT = (
    "run mcast diagnose, and add the configuration of the device that it names; if no file contains the "
    "fault, repair it first and collect again"
)
_INVENTED_FAULT = (
    "check that the files are current, add any missing switch, router or neighbour table, and collect again"
)
_STOPPED_DAEMON = "use mcast rehearse, which includes starting corosync"
_TRACKED_FAULT = "only tracked connections pass the firewall, so correct it first, in a separate change"


def agrees_with_evidence(state: SiteState, site: Site) -> bool:
    """Return whether a state of OLD predicts the health that the archives or the status output of OLD show.

    The result is true if the site has no such evidence. The evidence is parsed once per site.
    """
    if not observed_pattern(state, site).holds:
        return True
    (state,) = with_listed_interfaces([state], site)
    start = Assessment(with_absent_nodes(with_daemons(state, site), site))
    return not start_mismatches(start, site, keeps_connections=True)


def start_mismatches(
    start: Assessment, site: Site, *, keeps_connections: bool, measured: Symptom | None = None
) -> list[Assumption]:
    """Return an assumption if a start contradicts the evidence of a site, or else an empty list.

    ``measured`` is the health of the start in a lab, which replaces the prediction. ``keeps_connections`` is
    true if the change repairs a firewall without interrupting the connections that are already established.
    """
    state = start.state
    observed = observed_pattern(state, site)
    if not observed.holds:
        return []
    shown = predict_pattern(start) if measured is None else _lab_pattern(start, measured)
    differences = [key for key in observed.differences(shown) if not _is_ignored(key, state)]
    # The needs do not tell when a loss begins, and a probe may have ended before a membership expired.
    differences = [
        key for key in differences if key.aspect is not Aspect.MULTICAST or not observed.holds[key]
    ]
    if observed.holds.get(RING) is False and loses_large_packets(start):
        differences = [key for key in differences if not _depends_on_load(key, observed)]
    if differences and (evidence := read_evidence(site)):
        momentary = set(
            momentary_properties(start, observed, shown, has_symptoms=evidence.facts.has_symptoms)
        )
        differences = [key for key in differences if key not in momentary]
    # The model and a lab open new connections, whereas a running cluster may survive on its old ones.
    tracked = {key for key in tracked_properties(start) if observed.holds.get(key)} if differences else set()
    if keeps_connections:
        differences = [key for key in differences if key not in tracked]
    if not differences:
        return []

    place = "the predicted start" if measured is None else "the start of the lab"
    advice = (
        _TRACKED_FAULT if tracked.issuperset(differences) else _advice(differences, observed, state, site)
    )
    reason = (
        f"{place} contradicts the output of the nodes. Observed: {observed.description}. "
        f"At the start: {shown.description}. Next, {advice}"
    )
    file = site.arguments[0] if site.arguments else ""
    return [AssumptionCode.START_MISMATCH.assumption(file=file, reason=replace_unprintable(reason))]


def observed_pattern(state: SiteState, site: Site) -> HealthPattern:
    """Return the present health that the evidence of a site shows for the nodes of a state."""
    evidence = read_evidence(site)
    if evidence is None:
        return HealthPattern()
    return _pattern(evidence.symptom, evidence.names(state.files), state)


def _pattern(symptom: Symptom, names: dict[str, str], state: SiteState) -> HealthPattern:
    links: set[int] = set()
    for node, config in state.files.items():
        links.update(link_addresses(config, node))
    return pattern_of(symptom, names, links, uses_multicast=state.config.transport.needs_multicast)


def _lab_pattern(start: Assessment, measured: Symptom) -> HealthPattern:
    """Return the stable properties of the start of a lab."""
    state = start.state
    pattern = _pattern(measured, {node: node for node in state.files}, state)
    if state.config.transport.needs_multicast and not pattern.holds.get(RING):
        # Under the light load of a lab, such a ring takes minutes to exclude the nodes that lose multicast.
        if start.membership.is_whole and not measured.stopped:
            return replace(pattern, holds={RING: False})
        return predict_pattern(start)
    unstable = set() if pattern.holds.get(RING) else set(_unstable_memberships(start))
    holds = {key: value for key, value in pattern.holds.items() if key not in unstable}
    # A lab runs no omping, but a working ring receives all of its multicast.
    if holds.get(RING):
        for first, second in combinations(state.running, 2):
            holds[Property(Aspect.MULTICAST, (first, second))] = True
            holds[Property(Aspect.MULTICAST, (second, first))] = True
    return replace(pattern, holds=holds)


def _unstable_memberships(start: Assessment) -> Iterator[Property]:
    """Yield the memberships that races decide, because a node reaches both ends of a broken path."""
    stable = predict_pattern(start).holds
    for pair in combinations(start.state.running, 2):
        if (key := Property.of_pair(Aspect.PEERS, pair)) not in stable:
            yield key
            yield from (Property(Aspect.MEMBERSHIP, (node,)) for node in pair)


def _depends_on_load(key: Property, observed: HealthPattern) -> bool:
    """Return whether the traffic decides a property of a ring that loses only large packets.

    Such a ring works until it has a large message, and may then stall without losing a member.
    """
    keeps_members = key.aspect is Aspect.PEERS and observed.holds[key]
    return key == RING or key.aspect is Aspect.RECEPTION or keeps_members


def _is_ignored(key: Property, state: SiteState) -> bool:
    """Return whether a property belongs to a need that the user has excluded, or depends on history."""
    if key.aspect in {Aspect.QUORUM, Aspect.DAEMON}:
        return True  # A start has no past, so only its memberships must agree.
    need = QUORUM_DEVICE if key.aspect is Aspect.DEVICE else f"link{key.link}"
    return need in state.setting.ignored


def _advice(differences: Sequence[Property], observed: HealthPattern, state: SiteState, site: Site) -> str:
    """Return the next step for the user."""
    if state.running.keys() - with_daemons(state, site).running.keys():
        return _STOPPED_DAEMON
    missing_faults = [key for key in differences if not observed.holds[key]]
    if not missing_faults:
        return _INVENTED_FAULT
    if all(key.link is not None for key in differences):
        options = " ".join(sorted({f"--ignore-need link{key.link}" for key in differences}))
        return f"{_MISSING_FAULT}; if the change does not depend on the faulty link, add {options}"
    return _MISSING_FAULT

"""The checks of a cluster's votes, links and loaded settings.

They read the output of the tools and not their exit codes, which changed in corosync 3.0.2.
"""

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import combinations, takewhile
from weakref import WeakKeyDictionary

from _mcast.algorithms import group_by
from _mcast.config.cluster import ClusterConfig, Program, Transport
from _mcast.config.corosync_keys import Trait, has_trait, split_key
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.catalogue import Need
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.membership import ClusterMembership, derive_membership
from _mcast_site.changes.needs.state import SiteState, cluster_nodes, link_addresses
from _mcast_site.rollouts.procedures.ordering.assessments import assessment_of, is_link_need
from _mcast_site.rollouts.procedures.ordering.steps import StepAction, StepTransition
from .. import shell
from ..model import ONLY_WAITS, CommandBlock
from ..requirements import NeedRequirement, VotesRequirement

WAIT_S = 60
LONG_WAIT_S = 300
"""The time for a node to boot, or for the switches to learn the multicast groups again."""
_VERSION_KEY = "totem.config_version"
_IS_DISCONNECTED = 'grep -Eq "disconnected|connected: *0"'
_CONNECTED = (Health.HEALTHY, Health.DEGRADED)
_FAULTLESS_MEMBERSHIPS: WeakKeyDictionary[SiteState, ClusterMembership] = WeakKeyDictionary()
"""The results of ``_membership_without_faults``, because each depends on that of the previous state."""


def await_lines(conditions: Sequence[str], limit_s: int = WAIT_S) -> tuple[str, ...]:
    """Return the commands that test each condition once per second until it holds, or else fail."""
    if not conditions:
        return ()
    tries = "" if limit_s == shell.DEFAULT_TRIES else f" {limit_s}"
    calls = [f"await {shlex.quote(condition)}{tries}" for condition in conditions]
    return (*shell.define(shell.AWAIT), *calls)


def await_block(nodes: Sequence[str], conditions: Sequence[str], limit_s: int = WAIT_S) -> CommandBlock:
    """Return a block that waits for some conditions."""
    lines = await_lines(conditions, limit_s)
    return CommandBlock(devices=tuple(nodes), lines=lines, outline=ONLY_WAITS, wait_s=limit_s)


def recovery_limit_s(transition: StepTransition) -> int:
    """Return the time within which the cluster must have recovered from a step."""
    uses_multicast = any(config.transport.needs_multicast for config in transition.after.running.values())
    repairs_multicast = uses_multicast and not assessment_of(transition.before).membership.is_whole
    is_slow = repairs_multicast or bool(transition.step.devices(StepAction.POWER_ON))
    return LONG_WAIT_S if is_slow else WAIT_S


def health_checks(
    transition: StepTransition, working: frozenset[str], unstable: frozenset[str]
) -> list[CommandBlock]:
    """Return the checks of the quorum, the votes and the links that follow every step."""
    return health_blocks(transition.after, recovery_limit_s(transition), working, unstable)


def health_blocks(
    state: SiteState,
    limit_s: int = WAIT_S,
    working: frozenset[str] = frozenset(),
    unstable: frozenset[str] = frozenset(),
) -> list[CommandBlock]:
    """Return the blocks that wait until each running node has at least the expected quorum, votes and links.

    ``working`` and ``unstable`` are the results of a lab, as in ``step_instructions``.
    """
    assessment = assessment_of(state)
    link_conditions = [] if unstable else _link_conditions(assessment)
    links = (
        [NeedRequirement(name=need.name) for need in _healthy_links(assessment)] if link_conditions else []
    )
    worst = _worst_membership(assessment, working, unstable)
    blocks = []
    for votes_condition, nodes in nodes_by_votes_condition(state, worst).items():
        in_site_order = sorted(nodes, key=state.setting.nodes.index)
        block = await_block(in_site_order, [votes_condition, *link_conditions], limit_s)
        blocks.append(block.requiring(_required_votes(nodes, state, worst), *links))
    return blocks


def nodes_by_votes_condition(state: SiteState, worst: ClusterMembership) -> dict[str, list[str]]:
    """Group the running nodes by the quorum and the votes that they must report."""
    best = _membership_without_faults(_after_restarts(state))
    return group_by(worst.votes.counts, lambda node: _votes_condition(node, state.running[node], worst, best))


def _worst_membership(
    assessment: Assessment, working: frozenset[str], unstable: frozenset[str]
) -> ClusterMembership:
    """Return the predicted membership, unless a lab has shown a better one or an unfinished repair."""
    predicted = assessment.membership
    if not unstable and not working > predicted.quorate:
        return predicted
    pairs = list(combinations(working or predicted.quorate - unstable, 2))
    return derive_membership(assessment.state, pairs, assessment.nodes_with_device(), previous=predicted)


def _required_votes(nodes: Sequence[str], state: SiteState, worst: ClusterMembership) -> VotesRequirement:
    """Return the requirement of some nodes that have the same condition."""
    node = nodes[0]
    config = state.running[node]
    members = next((partition for partition in worst.partitions if node in partition), (node,))
    return VotesRequirement(
        node_votes=sum(entry.votes for name, entry in cluster_nodes(config).items() if name in members),
        total=worst.votes.counts[node][0],
        needs_quorum=node in worst.quorate,
        command=_status_command(config),
    )


def _status_command(config: ClusterConfig) -> str:
    return "cman_tool status" if config.program is Program.CMAN else "corosync-quorumtool -s"


def _after_restarts(state: SiteState) -> SiteState:
    """Return the state in which the rebooting and absent nodes are back, as they may be at any time."""
    *_, start = state.history()
    may_return = state.restarting | (start.off & state.off)
    returning = {node: config for node, config in state.files.items() if node in may_return}
    if not returning:
        return state
    return replace(state, running={**state.running, **returning}, previous=state)


def _membership_without_faults(state: SiteState) -> ClusterMembership:
    """Return the membership if the network has connected all running nodes during all steps so far."""
    pending = list(takewhile(lambda earlier: earlier not in _FAULTLESS_MEMBERSHIPS, state.history()))
    for current in reversed(pending):
        previous = None if current.previous is None else _FAULTLESS_MEMBERSHIPS[current.previous]
        pairs = list(combinations(current.running, 2))
        _FAULTLESS_MEMBERSHIPS[current] = derive_membership(current, pairs, current.running, previous)
    return _FAULTLESS_MEMBERSHIPS[state]


def _votes_condition(
    node: str, config: ClusterConfig, worst: ClusterMembership, best: ClusterMembership
) -> str:
    """Return the shell condition that a node reports the state in ``worst``, or a better one up to ``best``.

    A predicted fault may not occur, so the condition never requires it. Stopped nodes must be missing.
    """
    fewest, worst_expected = worst.votes.counts[node]
    most, best_expected = best.votes.counts[node]
    total = _any_of(range(fewest, max(fewest, most) + 1))
    expected = _any_of(sorted({worst_expected, best_expected}))
    is_cman = config.program is Program.CMAN
    yes, no = ("Active subsystems", "Activity [Bb]locked") if is_cman else ("Yes", "No")
    if node in worst.quorate:
        answer = yes
    elif node in best.quorate:
        answer = _any_of([yes, no])
    else:
        answer = no

    if is_cman:
        # The expected votes are left out, because cman counts them differently from votequorum.
        report = f"Total votes: {total} .*Quorum: [0-9]* {answer}"
    else:
        report = f"Quorate: {answer} .* Highest expected: {expected} Total votes: {total} "
    options = "-Eq" if "|" in report else "-q"
    return f'{_status_command(config)} | xargs | grep {options} "{report}"'


def _any_of(values: Sequence[object]) -> str:
    """Return an extended regular expression that matches each of some values."""
    pattern = "|".join(str(value) for value in values)
    return f"({pattern})" if len(values) > 1 else pattern


def _healthy_links(assessment: Assessment) -> list[Need]:
    links = [need for need in assessment.catalogue if need.link is not None]
    return [need for need in links if assessment.needs[need.name].health in _CONNECTED]


def _link_conditions(assessment: Assessment) -> list[str]:
    """Return the conditions that each healthy kronosnet link connects all running nodes."""
    state = assessment.state
    configs = list(state.running.values())
    share_node_list = len({config.nodes for config in configs}) == 1
    is_knet = all(config.transport is Transport.KNET for config in configs)
    if not share_node_list or not is_knet or not assessment.membership.is_whole:
        return []
    # The state of a link that the user ignores is unknown, and the catalogue omits it.
    links = [need for need in assessment.catalogue if need.link is not None]
    healthy = [need.link for need in _healthy_links(assessment)]
    ignores_link = any(is_link_need(name) for name in state.setting.ignored)
    entries = cluster_nodes(configs[0])
    if entries.keys() == state.running.keys() and len(healthy) == len(links) and not ignores_link:
        return [f"! corosync-cfgtool -s | {_IS_DISCONNECTED}"]
    node_ids = [entry.node_id for node, entry in entries.items() if node in state.running]
    if not all(node_ids) or (len(links) < 2 and not ignores_link):  # The votes show a single link.
        return []
    conditions = []
    for number in healthy:
        rows = f'sed -n "/^LINK ID {number}/,/^LINK/p" | grep -E "node(id)?:? +{_any_of(node_ids)}:"'
        conditions.append(f"! corosync-cfgtool -s | {rows} | {_IS_DISCONNECTED}")
    return conditions


def has_version(config: ClusterConfig, version: int) -> str:
    """Return the condition that the running daemon has a config_version."""
    if config.program is Program.CMAN:
        return f'cman_tool status | grep -qx "Config Version: {version}"'
    return _has_key(_VERSION_KEY, str(version))


def loaded_conditions(node: str, old: ClusterConfig | None, new: ClusterConfig) -> list[str]:
    """Return the conditions that show that a node runs new instead of old."""
    conditions = []
    has_new_version = old is None or old.version != new.version
    if new.version and has_new_version:
        conditions.append(has_version(new, new.version))
    if old is None or new.program is Program.CMAN:
        return conditions
    return [*conditions, *_changed_keys(old, new), *_changed_flags(old, new), *_changed_links(node, old, new)]


def _has_key(key: str, value: str) -> str:
    # ``ClusterConfig.settings`` holds only known keys, and only values that need no quoting for the shell.
    return f'corosync-cmapctl | grep -qx "{key} (.*) = {value}"'


def _changed_keys(old: ClusterConfig, new: ClusterConfig) -> Iterator[str]:
    """Yield a condition for each key of corosync's database that gets a new value or disappears."""
    old_settings, new_settings = dict(old.settings), dict(new.settings)
    for key in {**old_settings, **new_settings}:
        if old_settings.get(key) == new_settings.get(key):
            continue
        # The version has a separate condition, and a local setting may differ between the nodes.
        section, name = split_key(key)
        if key == _VERSION_KEY or has_trait(section, name, Trait.LOCAL):
            continue
        if key in new_settings:
            yield _has_key(key, new_settings[key])
        elif not key.startswith("totem.interface."):  # Corosync stores defaults for these keys.
            yield f"! {_has_key(key, old_settings[key])}"


def _flags(config: ClusterConfig) -> dict[str, bool]:
    """Return the flags of corosync-quorumtool, except those that depend on a conflict between options."""
    options = config.quorum
    flags = {"LastManStanding": options.last_man_standing, "AllowDownscale": options.allow_downscale}
    # two_node implies wait_for_all, unless the file sets that option.
    if options.wait_for_all is not None or not config.two_node:
        flags["WaitForAll"] = bool(options.wait_for_all)
    if not options.auto_tie_breaker:
        flags["2Node"] = config.two_node
        flags["AutoTieBreaker"] = False
        return flags
    # With an odd number of votes, votequorum may disable the tie breaker unless wait_for_all is set.
    has_even_votes = sum(node.votes for node in config.nodes) % 2 == 0
    if options.wait_for_all or has_even_votes:
        flags["AutoTieBreaker"] = True
    return flags


def _changed_flags(old: ClusterConfig, new: ClusterConfig) -> Iterator[str]:
    """Yield a condition for each flag of corosync-quorumtool that appears or disappears."""
    before = _flags(old)
    for flag, is_set in _flags(new).items():
        # Corosync 2 may keep the wait_for_all that two_node has implied, until it restarts.
        is_implied = flag == "WaitForAll" and old.quorum.wait_for_all == new.quorum.wait_for_all
        if before.get(flag) != is_set and not is_implied:
            has_flag = f'corosync-quorumtool -s | grep -q "^Flags:.* {flag}"'
            yield has_flag if is_set else f"! {has_flag}"


def _changed_links(node: str, old: ClusterConfig, new: ClusterConfig) -> Iterator[str]:
    """Yield a condition for each link of a node that is added, gets another address, or is removed."""
    before, after = link_addresses(old, node), link_addresses(new, node)
    for link_number, address in after.items():
        if link_number not in before:
            yield f'corosync-cfgtool -s | grep -q "^LINK ID {link_number}"'
        elif address is not None and address != before[link_number]:
            yield f'corosync-cfgtool -s | grep -qw "{address}"'
    removed_links = before.keys() - after.keys()
    for link_number in sorted(removed_links):
        yield f'! corosync-cfgtool -s | grep -q "^LINK ID {link_number}"'

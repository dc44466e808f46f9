"""Write a rehearsal as an ordinary scenario."""

import math
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import NamedTuple

from _mcast.algorithms import group_by
from _mcast.config.cluster import ClusterConfig, Transport
from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.image_sources import ImageSource
from _mcast.testing.scenario_data import BlockList, OneLine, Section
from _mcast.testing.trial import duration, fencing_section
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.catalogue import QUORUM_DEVICE
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.predicted_health import early_nodes, forms_ring, possibly_excluded
from _mcast_site.changes.needs.state import SiteState, link_addresses, parse_address
from _mcast_site.ingest.node_firewalls.compiler import compile_node_firewall
from _mcast_site.ingest.node_firewalls.firewall import NodeFirewall, removal_commands
from _mcast_site.replica.cluster_scenario import HEAD_START_S, HEAVY_LOAD
from _mcast_site.replica.kernel_state.daemon_files import AUTHKEY, COROSYNC, lab_corosync_file, stand_in_key
from _mcast_site.replica.lab_corosync import with_image
from _mcast_site.replica.linux_states import format_commands
from ..procedures.instructions.path_checks import required_pings
from ..procedures.ordering.assessments import assessment_of, link_needs
from ..procedures.ordering.steps import StepAction
from ..procedures.ordering.transients import LINK_RESTART_S, restarted_vlans, restarts_link
from .host_links import host_table
from .links import LinkTable, reconcile
from .missing_input import guessed_pairs
from .network import LinkName, RehearsalNetwork, uses_multicast
from .probes import NeedProbes
from .schedule import FIREWALL_ACTIONS, NETWORK_ACTIONS, SMALL_CLUSTER, Slot
from .switch_outages import outage_steps
from .token_limits import FEWER_ROTATIONS, PACED_TOKEN, idle_rotation_section, message_bytes, pacing_commands

CLUSTER = "cluster"

_SHUTDOWN_S = 2.0
_JOIN_S = 5
"""The time within which corosync joins its group."""
_HOST_SYSCTLS = (
    "ipv4.conf.all.rp_filter=0",
    "ipv4.conf.default.rp_filter=0",
    "ipv4.conf.all.promote_secondaries=1",
)
_STEP_KEYS = {StepAction.START: "start_corosync", StepAction.RESTART: "restart_corosync"}


@dataclass(frozen=True, slots=True)
class _Applied:
    """The state of one Linux host of the replica."""

    table: LinkTable = LinkTable()  # noqa: RUF009  immutable
    firewall: NodeFirewall | None = None
    config: ClusterConfig | None = None


class _TimedAction(NamedTuple):
    """The keys of a timeline entry, and its time after the start of a step."""

    offset_s: float
    action: Section


class RehearsalScenario:
    """The scenario for a schedule. With ``fences``, the fencing software runs and resets the nodes.

    ``is_virtual`` is true if the scenario will run in virtual time. The nodes run corosync from ``image``.
    """

    def __init__(
        self,
        slots: Sequence[Slot],
        network: RehearsalNetwork,
        *,
        fences: bool,
        is_virtual: bool,
        image: ImageSource | None = None,
    ) -> None:
        self.slots, self._network, self.fences = slots, network, fences
        self._image = image
        self._states = [slot.transition.after for slot in slots]
        self.assessments = [assessment_of(state) for state in self._states]
        self._setting = self._states[0].setting
        self._paces_token = is_virtual and any(may_flap(state) for state in self._states)
        ever_running: set[str] = set()
        for state in self._states:
            ever_running.update(state.running)
        self.nodes = [node for node in self._setting.nodes if node in ever_running]
        self.assumptions = dict.fromkeys(network.assumptions)
        if self._paces_token:
            self.assumptions[PACED_TOKEN] = None
        self._blocks: dict[str, Section] = {}
        self._block_names_by_text: dict[str, str] = {}
        self._applied: dict[str, _Applied] = {}

    @cached_property
    def probes(self) -> NeedProbes:
        """The probes during each interruption, and after each step that can affect a need or has a ping."""
        probes = NeedProbes()
        for slot, assessment in zip(self.slots, self.assessments, strict=True):
            if slot.phases:
                probes.add(slot.at_s, assessment.catalogue, is_full=False)
            # Full probes are expensive, so only the initial and the final state get them.
            is_full = slot is self.slots[0] or slot is self.slots[-1]
            affects_needs = slot.transition.step.devices(
                *NETWORK_ACTIONS, *FIREWALL_ACTIONS, StepAction.SERVICES
            )
            if is_full or affects_needs:
                probes.add(slot.check_s, assessment.catalogue, is_full=is_full)
            for sender, pings in required_pings(slot.transition):
                for ping in pings:
                    probes.add_ping(slot.check_s, sender, ping, assessment)
        return probes

    def lab_sections(self, seed: int) -> Section:
        """Return the scenario for a run, which also records the queries that reach a multicast cluster."""
        cards: set[str] = set()
        for state in self._states:
            cards.update(f"{card.host}.{card.name}" for card in state.multicast_cards)
        expectations = list(self.sections.get("expect", ()))
        if cards:  # A host records its queries only for an expectation.
            expectations.append({"queries": sorted(cards), "count": {"at_least": 1}})
        return {**self.sections, "expect": BlockList(expectations), "seed": seed}

    @cached_property
    def sections(self) -> Section:
        """The scenario, which expects quorum after each step and all needs at the end."""
        # Both calls record the hosts' commands in ``_blocks``. The steps contain only the differences from
        # the initial network, so that network comes first.
        network = self._initial_network(self._states[0])
        timeline = self._timeline()
        sections = {
            "scenario": "A rehearsal",
            "source": "mcast rehearse",
            "speed": 1,
            "duration": duration(self.slots[-1].end_s + 1),
            "network": network,
            "traffic": {CLUSTER: self._cluster(), **self.probes.traffic()},
            "timeline": BlockList(timeline),
            "expect": BlockList(self._expectations()),
            "linux_states": self._blocks,
        }
        sections = with_image(sections, self._image, self.nodes)
        return {key: value for key, value in sections.items() if value}

    def _timeline(self) -> list[Section]:
        start = self._states[0]
        switches_off = self._network.switches_off(start)
        stopped_nodes = [node for node in self.nodes if node not in start.running]
        timeline: list[Section] = [OneLine(at="0s", power_off=name) for name in switches_off]
        timeline += [OneLine(at="0s", stop_corosync=node) for node in stopped_nodes]
        timeline += self._multicast_losses()
        timeline += _ageing_steps(self.slots[0])
        for number, slot in enumerate(self.slots[1:], 1):
            timeline += self._steps(number, slot)
        if not any("configure" in step for step in timeline):
            # Only in a scenario with this step do all ports follow the tags and carriers of the hosts.
            timeline.insert(0, OneLine(at="0s", configure={}))
        return timeline

    def _multicast_losses(self) -> Iterator[Section]:
        """Yield the steps that make the nodes' cables drop multicast, if the archives show such a loss."""
        if not self._setting.drops_multicast:
            return
        nodes = self._network.section(self._states[0])["nodes"]
        for name in self.nodes:
            for card, nic in nodes[name]["nics"].items():
                ends = [f"{name}.{card}", nic["on"]]
                yield OneLine(at="0s", impair={"between": ends, "loss": "100%", "only": "multicast"})

    def _initial_network(self, start: SiteState) -> Section:
        """Return the network section, and record the blocks that give each host its initial state."""
        network = self._network.section(start)
        for name, node in network["nodes"].items():
            is_router = name in start.hosts and start.hosts[name].is_router
            setup = _setup_commands(node["nics"], is_router=is_router)
            if self._paces_token and name in self.nodes:
                for card in node["nics"]:
                    setup += pacing_commands(card, len(self.nodes))
            block_names = self._record_change(name, start, label="start", setup=setup)
            node["linux"] = OneLine(managed=False, state=list(block_names))
            if name in self.nodes:
                # The first block holds the commands. Unlike that of corosync.conf, it belongs to one host.
                command_block = self._blocks[block_names[0]]
                command_block["files"] = {"/etc/hostname": f"{name}\n"}
        return network

    def _cluster(self) -> Section:
        """Return the traffic entry that runs corosync."""
        start = self._states[0]
        # Each message causes several token rotations, which determine the cost of a large or long rehearsal.
        is_large = len(self.nodes) > SMALL_CLUSTER
        is_expensive = is_large or any(uses_multicast(state) for state in self._states)
        section: Section = {
            "corosync": self.nodes,
            "tool": "system",
            "messages": "0.5/s" if is_expensive else "1/s",
            "size": message_bytes(self._states),
        }
        if self._setting.conditions.has_heavy_load:
            section |= HEAVY_LOAD
        ageing_s = self.slots[0].ageing_s
        if ageing_s:
            start_times = dict.fromkeys(start.running, duration(ageing_s))
            section["starts"] = OneLine(start_times)
        elif first_senders := early_nodes(self.assessments[0]):
            later = [node for node in start.running if node not in first_senders]
            section["starts"] = OneLine(dict.fromkeys(later, duration(HEAD_START_S)))
        quorum_server = _quorum_server(self._states)
        if quorum_server:
            section["quorum_device"] = quorum_server
        if self._setting.policy:
            section["fencing"] = self._fencing()
        return section

    def _fencing(self) -> Section:
        """Return the fencing settings of the cluster's traffic entry."""
        sync_timeout_s = self._states[0].config.quorum.device_sync_timeout_s
        fencing = OneLine(fencing_section(self._setting.policy, sync_timeout_s))
        # A node that is idle after the last step has been idle throughout the rollout.
        last_step = next(slot for slot in reversed(self.slots) if not slot.is_final_restart)
        if idle_nodes := last_step.transition.after.idle_nodes:
            fencing["nodes"] = [node for node in self._setting.nodes if node not in idle_nodes] or "none"
        if self.fences:
            # A reset node stays off, because the later steps would not suit its initial state.
            fencing.update(tool="system", boot_time="24h")
        return fencing

    def _steps(self, number: int, slot: Slot) -> Iterator[Section]:
        """Yield the timeline entries for one step of the rollout. Only the first entry has a name."""
        label = f"step{number}"
        actions = sorted(self._timed_actions(slot, label), key=lambda timed: timed.offset_s)
        for index, (offset_s, action) in enumerate(actions):
            entry = OneLine(at=duration(slot.at_s + offset_s))
            if index == 0:
                entry["name"] = label
            entry.update(action)
            yield entry

    def _timed_actions(self, slot: Slot, label: str) -> Iterator[_TimedAction]:
        """Yield the actions of a step. Actions with the same offset happen in the order of yielding."""
        transition = slot.transition
        before, after, step = transition.before, transition.after, transition.step
        stopping_devices = step.devices(StepAction.STOP, StepAction.POWER_OFF)
        stopped = [node for node in stopping_devices if node in before.running]
        for node in stopped:
            yield _TimedAction(offset_s=0, action={"stop_corosync": node})

        # A node shuts down cleanly before it loses its links.
        offset_s = _SHUTDOWN_S if stopped else 0.0
        going_down, coming_up = self._interrupted_links(before, after)
        for link in going_down:
            yield _TimedAction(offset_s=offset_s, action={"link_down": link})
        for action in self._switch_steps(before, after):
            yield _TimedAction(offset_s=offset_s, action=action)
        yield from self._host_actions(before, after, label, offset_s)
        if transition.reloader:
            yield _TimedAction(offset_s=offset_s, action={"reload_corosync": transition.reloader})
        for link in coming_up:
            yield _TimedAction(offset_s=offset_s + LINK_RESTART_S, action={"link_up": link})
        for at_s, action in outage_steps(self._network, before, after):
            yield _TimedAction(offset_s=offset_s + at_s, action=action)
        yield from _corosync_starts(slot, offset_s)

    def _host_actions(
        self, before: SiteState, after: SiteState, label: str, offset_s: float
    ) -> Iterator[_TimedAction]:
        """Yield the actions that configure the hosts. A VLAN interface that restarts comes up later."""
        for name in self._network.hosts:
            restarting = restarted_vlans(before, after, name)
            blocks = self._record_change(name, after, label, down=restarting)
            if blocks:
                yield _TimedAction(offset_s=offset_s, action={"linux": {"node": name, "state": blocks}})
            if not restarting:
                continue
            blocks = self._record_change(name, after, f"{label}-up")
            if blocks:
                yield _TimedAction(
                    offset_s=offset_s + LINK_RESTART_S, action={"linux": {"node": name, "state": blocks}}
                )

    def _switch_steps(self, before: SiteState, after: SiteState) -> Iterator[Section]:
        was_off, is_off = self._network.switches_off(before), self._network.switches_off(after)
        for name in is_off:
            if name not in was_off:
                yield {"power_off": name}
        if changes := self._network.changes(before, after):
            yield {"configure": changes}
        for name in was_off:
            if name not in is_off:
                yield {"power_on": name}

    def _interrupted_links(
        self, before: SiteState, after: SiteState
    ) -> tuple[list[LinkName], list[LinkName]]:
        """Return the links that a step takes down, and the links that come up shortly after the step."""
        # A direct cable between two hosts has two cards, and is down if either of them is.
        cards_by_link = group_by(self._network.cards, self._network.link)
        going_down, coming_up = [], []
        for link, cards in cards_by_link.items():
            was_off = any(card.host in before.off for card in cards)
            is_off = any(card.host in after.off for card in cards)
            restarts = any(restarts_link(before, after, card) for card in cards)
            if was_off and is_off:
                continue
            if is_off:
                going_down.append(link)
            elif was_off:
                coming_up.append(link)
            elif restarts:
                going_down.append(link)
                coming_up.append(link)
        return going_down, coming_up

    def _record_change(
        self,
        name: str,
        state: SiteState,
        label: str,
        setup: Sequence[LinuxCommand] = (),
        down: Collection[str] = (),
    ) -> list[str]:
        """Store the commands and files that bring a host to a state, and return the names of their blocks.

        The interfaces in ``down`` are left down. The assumptions of the host's firewall are stored too.
        """
        old = self._applied.get(name, _Applied())
        desired = self._desired(name, state)
        if desired.firewall:
            self.assumptions |= dict.fromkeys(desired.firewall.assumptions)
        new = replace(desired, table=desired.table.with_links_down(down))
        self._applied[name] = new
        commands = [*setup, *reconcile(old.table, new.table), *_firewall_commands(old.firewall, new.firewall)]
        block_names = []
        if commands:
            block_name = f"{name.replace('.', '-')}-{label}"
            self._blocks[block_name] = {"commands": format_commands(commands)}
            block_names.append(block_name)
        has_new_file = new.config is not old.config and name in self.nodes
        if has_new_file and new.config is not None:
            block_names.append(self._record_file(new.config))
            if any(config.knet.key_number for config in self._states[0].files.values()):
                block_names.append(self._record_key(new.config.knet.key_number))
        return block_names

    def _record_key(self, number: int) -> str:
        """Store the block with the stand-in for one of the cluster's keys, and return its name."""
        block_name = f"corosync-key-{number}"
        self._blocks[block_name] = {"files": {AUTHKEY: stand_in_key(block_name)}}
        return block_name

    def _desired(self, name: str, state: SiteState) -> _Applied:
        """Return the state that a host must reach."""
        config = state.resolved_file(name) if name in state.files else None
        if name not in state.hosts:
            return _Applied(config=config)
        table = host_table(state.hosts[name], self._network.vlans)
        table = replace(table, neighbours=(*table.neighbours, *_misleading_neighbours(name, state)))
        return _Applied(table=table, firewall=state.firewall(name), config=config)

    def _record_file(self, config: ClusterConfig) -> str:
        """Store the block and the assumptions of a corosync.conf, and return the name of the block."""
        text, omissions = lab_corosync_file(config)
        if section := idle_rotation_section(config, self._states):
            text += section
            self.assumptions[FEWER_ROTATIONS] = None
        self.assumptions |= dict.fromkeys(omissions)
        if text not in self._block_names_by_text:
            block_name = f"corosync-conf-{len(self._block_names_by_text) + 1}"
            self._block_names_by_text[text] = block_name
            self._blocks[block_name] = {"files": {COROSYNC: text}}
        return self._block_names_by_text[text]

    def _expectations(self) -> Iterator[Section]:
        """Yield the expectation of quorum after each step, and then the expectations for the end."""
        for slot, assessment in zip(self.slots, self.assessments, strict=True):
            if not slot.transition.after.running:
                continue
            step = slot.transition.step
            if step.text:
                why = f"after: {step.text}"
            elif forms_ring(assessment) and not possibly_excluded(assessment):
                why = "before the rollout"
            else:
                continue  # The rollout repairs a cluster that is broken at first.
            yield OneLine(cluster=CLUSTER, at=duration(slot.check_s), ring="whole", quorate="all", why=why)
        yield from self._final_expectations()

    @cached_property
    def unchecked_needs(self) -> frozenset[str]:
        """The needs that have no expectation, because their path is a guess before and after the rollout."""
        first, final = self.assessments[0], self.assessments[-1]
        return frozenset(guessed_pairs(first).keys() & guessed_pairs(final).keys())

    def _final_expectations(self) -> Iterator[Section]:
        """Yield the expectations for the fencing, the links, the quorum device and the other needs."""
        end_s, final = self.slots[-1].check_s, self.assessments[-1]
        configs = final.state.running.values()
        at_end = {"cluster": CLUSTER, "at": duration(end_s)}
        is_always_armed = all(state.can_fence for state in self._states)
        if self._setting.policy and is_always_armed:
            first_check_s = math.floor(self.slots[0].check_s)
            yield OneLine(at_end, since=duration(first_check_s), fenced="none")
        # Only kronosnet reports the state of its links.
        reports_links = all(config.transport is Transport.KNET for config in configs)
        has_guessed_link = any(link.name in self.unchecked_needs for link in link_needs(final.needs))
        if reports_links and not has_guessed_link and not _has_broken_link(final):
            yield OneLine(at_end, links="up")
        if any(config.quorum.device for config in configs) and QUORUM_DEVICE not in self.unchecked_needs:
            yield OneLine(at_end, device_vote="all")
        final_probes_by_need = self.probes.names.get(end_s, {})
        for need, names in final_probes_by_need.items():
            if need in self.unchecked_needs:
                continue
            for name in names:
                yield OneLine(connects=name, at=duration(end_s))


def may_flap(state: SiteState) -> bool:
    """Return whether a node misses multicast, so that the others form new rings between quiet periods."""
    return uses_multicast(state) and not assessment_of(state).membership.is_whole


def _misleading_neighbours(node: str, state: SiteState) -> Iterator[tuple[str, ...]]:
    """Yield the arguments of ``ip neighbour`` for a node's recorded entries that lead to foreign devices."""
    for duplicates in state.foreign_addresses.values():
        for duplicate in duplicates:
            if interface := dict(duplicate.misled).get(node):
                yield str(duplicate.address), "dev", interface, "lladdr", duplicate.mac, "nud", "permanent"


def _corosync_starts(slot: Slot, offset_s: float) -> Iterator[_TimedAction]:
    """Yield the actions that start or restart corosync in a step, usually at ``offset_s``."""
    transition = slot.transition
    start_s = offset_s
    if slot.phases and transition.step.devices(StepAction.POWER_ON):
        start_s = slot.phases[-1].until_s  # A booting node starts corosync when its network is up.
    for operation in transition.step.operations:
        node = operation.device
        has_started = node in transition.after.running or node in transition.exited
        if operation.action in _STEP_KEYS and has_started:
            timeline_key = _STEP_KEYS[operation.action]
            yield _TimedAction(offset_s=start_s, action={timeline_key: node})


def _setup_commands(cards: Iterable[str], *, is_router: bool) -> list[LinuxCommand]:
    """Return the commands that prepare a host before its own configuration is applied."""
    forwarding = int(is_router)
    sysctls = [*_HOST_SYSCTLS, f"ipv4.ip_forward={forwarding}", f"ipv6.conf.all.forwarding={forwarding}"]
    assignments = [f"net.{sysctl}" for sysctl in sysctls]
    commands = [command("sysctl", "-w", *assignments)]
    # A veth passes a segmentation offload packet of any size, which would hide a smaller MTU.
    commands += [command("ip", "link", "set", card, "gso_max_segs", 1) for card in cards]
    return commands


def _quorum_server(states: Sequence[SiteState]) -> str:
    """Return the first host that any running node uses as its quorum device, or an empty string."""
    for state in states:
        for config in state.running.values():
            if config.quorum.device is None:
                continue
            address = parse_address(config.quorum.device.host)
            if address is not None and state.owner_of(address):
                return state.owner_of(address)
    return ""


def _has_broken_link(assessment: Assessment) -> bool:
    """Return whether any pair of nodes cannot use a corosync link that both have."""
    broken_links = [link for link in link_needs(assessment.needs) if link.health is Health.BROKEN]
    return any(link.pairs for link in broken_links)


def _ageing_steps(first: Slot) -> list[Section]:
    """Return the steps that keep each node in corosync's group until shortly after corosync has started.

    The memberships expire meanwhile, and corosync's own join sends no new report. The cluster therefore
    starts in the state that a fault has after a while. This is faster than running corosync until it fails,
    which can also crash it.
    """
    if not first.ageing_s:
        return []
    state = first.transition.after
    joins, leaves = [], []
    for node, config in state.running.items():
        membership = _group_address_arguments(state, node, config)
        if not membership:
            continue
        # With "autojoin", the kernel stays in the group for as long as the interface has this address.
        join = command("ip", "address", "add", *membership, "autojoin")
        leave = command("ip", "address", "del", *membership)
        joins.append(_command_step(0, node, join))
        leaves.append(_command_step(first.ageing_s + _JOIN_S, node, leave))
    return [*joins, *leaves]


def _group_address_arguments(state: SiteState, node: str, config: ClusterConfig) -> tuple[str, ...]:
    """Return the arguments of ``ip address`` for a node's multicast group on the interface of its first link.

    The result is empty if the node uses no multicast, or if the group or the interface is unknown.
    """
    if not config.transport.needs_multicast:
        return ()
    group = parse_address(config.rings[0].group)
    addresses = list(link_addresses(config, node).values())
    first_address = addresses[0] if addresses else None
    if group is None or first_address is None:
        return ()
    assigned = state.hosts[node].find(first_address)
    if assigned is None:
        return ()
    return f"{group}/{group.max_prefixlen}", "dev", assigned.interface


def _command_step(at_s: int, node: str, linux_command: LinuxCommand) -> Section:
    return OneLine(at=duration(at_s), linux={"node": node, "commands": format_commands([linux_command])})


def _firewall_commands(old: NodeFirewall | None, new: NodeFirewall | None) -> list[LinuxCommand]:
    """Return the commands that replace one firewall with another. None stands for a host without rules."""
    old = old or _empty_firewall()
    new = new or _empty_firewall()
    if old.commands == new.commands:
        return []
    return [*new.commands, *removal_commands(old, new)]


def _empty_firewall() -> NodeFirewall:
    return compile_node_firewall(None, None, node="", host=None, cluster=None, management=None)

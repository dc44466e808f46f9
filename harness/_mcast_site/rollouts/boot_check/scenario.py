"""Write the scenario that boots OLD, installs NEW, reloads, reboots and reloads again."""

import math
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import count
from typing import NamedTuple

from _mcast.config.boot_software import routed_interfaces
from _mcast.config.cluster import Transport
from _mcast.config.linux_commands import command
from _mcast.image_sources import ImageSource
from _mcast.scenario.sections.nics import NIC_NAME
from _mcast.testing.scenario_data import BlockList, OneLine, Section
from _mcast.testing.trial import duration
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.needs.catalogue import Need, NeedKind
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.site_network.builder import stand_in_switch
from _mcast_site.ingest.site_network.meshes import mesh_pairs
from _mcast_site.ingest.site_network.wiring import Card
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.scripts.unit_changes import configured_unit
from _mcast_site.replica.lab_corosync import with_image
from _mcast_site.replica.linux_states import format_commands
from _mcast_site.replica.plans import DEFAULT_MEMBERSHIP_S
from ..procedures.ordering.assessments import assessment_of
from ..procedures.ordering.steps import RolloutStep, perform
from ..rehearsal.multicast_timers import MulticastTimers
from ..rehearsal.network import RehearsalNetwork, placeholder_address, uses_multicast
from ..rehearsal.probes import NeedProbes
from ..rehearsal.scenario import CLUSTER, RehearsalScenario
from ..rehearsal.schedule import Slot, new_ring_s
from ..rehearsal.token_limits import message_bytes, pacing_commands
from . import scripts
from .command_trace import HostTrace
from .disks import DiskFile, HostDisks
from .pinned_cards import renamed_cards

_SPARE = "unplugged"
_NETWORK_UNITS = ("corosync.service", "networking.service")
"""The units that are compared even if their own files are unchanged, since systemd has global defaults."""
START_S = 45
"""The time for a boot, including the forward delay of a switch port."""
_WINDOW_S = 30
_QUERY_CYCLE_S = 130
"""The time for which the rebooted cluster must work, so that a loss between two queries shows."""
_PAUSE_S = 5
_STAGGER_S = 0.25
"""The time between the reboots of two hosts. corosync can abort if its nodes start at the same instant."""
_OFF_S = 100
"""The time for a shutdown, which exceeds systemd's timeout for a unit that does not stop."""


class Period(NamedTuple):
    """A stage begins at ``start_s``, and is measured from ``since_s`` to ``check_s``."""

    start_s: int
    since_s: int
    check_s: int


class BootScenario:
    """The scenario for the ``states`` OLD and NEW. The hosts without ``disks`` are those of a rehearsal."""

    def __init__(
        self, states: Sequence[SiteState], disks: Mapping[str, HostDisks], image: ImageSource
    ) -> None:
        self.old, self.new = states
        self.disks, self.image = disks, image
        self.traces = {name: HostTrace(host) for name, host in disks.items()}
        self._new_names = {name: renamed_cards(name, host, states) for name, host in disks.items()}
        self._renamed = set(_renamed_cards(self._new_names))
        self.network = RehearsalNetwork(states, omitted={*_vlans(self.new, disks), *self._renamed})
        self.fabric = self._fabric_cables()
        """The far end of each card that only FRR uses."""
        self.periods = self._schedule()
        self.probes = NeedProbes()
        for stage, period in self.periods.items():
            self.probes.add(period.check_s, list(self._needs(stage)), is_full=True)

    @property
    def changes_switches(self) -> bool:
        """Whether the change includes a cable, or any line of a switch."""
        for name, switch in self.old.switches.items():
            if switch.configuration is not self.new.switches[name].configuration:
                return True
        return bool(self.network.changes(self.old, self.new))

    @property
    def changes_links(self) -> bool:
        """Whether NEW has other kronosnet links than OLD, from whose files the scenario is planned."""
        return _link_numbers(self.old) != _link_numbers(self.new)

    def state(self, stage: BootStage) -> SiteState:
        """Return the version of the site whose files a stage has."""
        return self.old if stage is BootStage.OLD else self.new

    def _needs(self, stage: BootStage) -> Iterator[Need]:
        for need in assessment_of(self.state(stage)).catalogue:
            # The quorum device does not run, so its port is probed like that of a service.
            yield replace(need, kind=NeedKind.SERVICE) if need.kind is NeedKind.DEVICE else need

    def _schedule(self) -> dict[BootStage, Period]:
        timers = MulticastTimers(self.network)
        # A script may start a timer, or a querier that the model lacks.
        may_act_late = any(host.may_act_late for host in self.disks.values())
        periods, start_s = {}, 0
        for stage in BootStage:
            state, is_decisive = self.state(stage), stage is BootStage.REBOOTED
            settling_s = START_S + new_ring_s(state)
            if uses_multicast(state) or (is_decisive and may_act_late):
                settling_s += max(timers.settling_s(self.old, state), DEFAULT_MEMBERSHIP_S)
            window_s = max(_QUERY_CYCLE_S if is_decisive else _WINDOW_S, assessment_of(state).loss_cycle_s)
            if is_decisive:
                start_s += _OFF_S
            since_s = start_s + math.ceil(settling_s)
            periods[stage] = Period(start_s, since_s, since_s + math.ceil(window_s))
            start_s = periods[stage].check_s + _PAUSE_S
        return periods

    def files(self, *, is_traced: bool = False) -> Iterator[tuple[str, str, DiskFile]]:
        """Yield each file's name in the scenario's folder, its path on the host, and the file.

        If the run ``is_traced``, the commands that the change affects record that they have run.
        """
        for name, text in scripts.SCRIPTS.items():
            yield f"common{scripts.FOLDER}/{name}", "", DiskFile(text.encode())
        for host, disks in self.disks.items():
            root, old, new = f"hosts/{host}", disks.old, disks.new
            if is_traced:
                old, new = self.traces[host].marked_disks()
                for mark in self.traces[host].marks:
                    yield f"{root}{scripts.MARKS}/{mark}", "", DiskFile(b"not run\n")
            for path, file in old.items():
                if path not in disks.skipped:
                    yield f"{root}{path}", path, file
            for path in sorted((disks.changed.keys() & disks.new.keys()) - disks.skipped):
                yield f"{root}{scripts.FOLDER}/new{path}", path, new[path]
            lists = {
                "removed": disks.old.keys() - disks.new.keys(),
                "watched": {path for path, file in disks.files() if file.name and not file.is_link},
                "units": {*_NETWORK_UNITS, *map(configured_unit, disks.changed)} - {""},
            }
            for name, entries in lists.items():
                listing = "".join(f"{entry}\n" for entry in sorted(entries))
                yield f"{root}{scripts.FOLDER}/{name}", "", DiskFile(listing.encode())

    def sections(self, folder: str) -> Section:
        """Return the scenario, whose ``files`` are in ``folder``."""
        start = Slot(transition=perform(self.old, RolloutStep(text="")), at_s=0, check_s=1)
        replica = RehearsalScenario([start], self.network, fences=False, is_virtual=False).sections
        linux_states: Section = {}
        addresses = map(placeholder_address, count(len(self.network.cards)))
        for name, node in replica["network"]["nodes"].items():
            if name in self.disks:
                del node["linux"]
                for card in self._other_cards(name):
                    if peer := self.fabric.get(Card(name, card)):
                        node["nics"][card] = OneLine(on=f"{peer.host}.{peer.name}", address=next(addresses))
                        continue
                    replica["network"]["switches"][_SPARE] = stand_in_switch([DEFAULT_VLAN])
                    node["nics"][card] = OneLine(
                        on=_SPARE, vlan=DEFAULT_VLAN, port="down", address=next(addresses)
                    )
                node["init"] = OneLine(files=[f"{folder}/common", f"{folder}/hosts/{name}"])
            else:
                linux_states |= {block: replica["linux_states"][block] for block in node["linux"]["state"]}
        programs = {}
        for name in scripts.SCRIPTS:
            programs[name] = OneLine(
                on=list(self.disks), run=["sh", f"{scripts.FOLDER}/{name}"], autostart=False, may_exit=True
            )
        size = message_bytes((self.old, self.new))
        cluster = OneLine(corosync=list(self.new.files), tool="system", messages="0.1/s", size=size)
        steps = sorted(self._steps(), key=lambda step: step[0])
        timeline = [OneLine(at=duration(at_s), **action) for at_s, action in steps]
        sections = {
            "scenario": "The cluster is healthy after a change and a reboot",
            "source": "mcast --boot",
            "speed": 1,
            "duration": duration(self.periods[BootStage.RELOADED_AGAIN].check_s + _PAUSE_S),
            "network": replica["network"],
            "traffic": {CLUSTER: cluster, **self.probes.traffic()},
            "programs": programs,
            "timeline": BlockList([*replica["timeline"], *timeline]),
            "expect": BlockList(self._expectations()),
        }
        if linux_states:
            sections["linux_states"] = linux_states
        return with_image(sections, self.image, self.disks)

    def _other_cards(self, host: str) -> list[str]:
        """Return the cards that carry no address. They stay unplugged, but the host's files expect them."""
        names = set()
        for state in (self.old, self.new):
            for name, interface in state.hosts[host].device.network.interfaces.items():
                if not interface.kind and name != "lo" and re.fullmatch(NIC_NAME, name):
                    names.add(name)
        cards = (*self.network.cards, *self._renamed)
        return sorted(names - {card.name for card in cards if card.host == host})

    def _fabric_cables(self) -> dict[Card, Card]:
        """Connect the cards without an address on which FRR runs in OLD. It finds its neighbours itself."""
        groups = []
        for host, disks in self.disks.items():
            routed = {name for path, file in disks.old.items() for name in routed_interfaces(path, file.text)}
            if cards := [Card(host, name) for name in self._other_cards(host) if name in routed]:
                groups.append(cards)
        cables: dict[Card, Card] = {}
        for near, far in mesh_pairs(groups, has_transit=True):
            cables |= {near: far, far: near}
        return cables

    def _steps(self) -> Iterator[tuple[float, Section]]:
        old, reloaded, rebooted, again = self.periods.values()
        if changes := self.network.changes(self.old, self.new):
            yield reloaded.start_s, {"configure": changes}
        yield old.check_s, {"start_program": scripts.INSPECT}
        yield reloaded.start_s, {"start_program": scripts.INSTALL}
        yield reloaded.check_s, {"start_program": scripts.WATCH}
        yield rebooted.check_s, {"start_program": scripts.INSPECT}
        yield again.start_s, {"start_program": scripts.RELOAD}
        for position, host in enumerate(self.disks):
            boot_s = rebooted.start_s + position * _STAGGER_S
            yield old.start_s, self._prepare_cards(host, {})
            yield rebooted.start_s - _OFF_S, {"shutdown": host}
            yield boot_s, {"boot": host}
            yield boot_s + 1, self._prepare_cards(host, self._new_names[host])

    def _prepare_cards(self, host: str, new_names: Mapping[str, str]) -> Section:
        """Return the step that turns off segmentation offload and paces the token, as in a rehearsal."""
        uses_queues = any(software.program == "tc" for software, _ in self.disks[host].software())
        commands = []
        for card in (*self.network.cards, *self.fabric):
            if card.host == host:
                name = new_names.get(card.name, card.name)
                commands.append(command("ip", "link", "set", name, "gso_max_segs", 1))
                if not uses_queues:
                    commands += pacing_commands(name, len(self.new.files))
        return {"linux": {"node": host, "commands": format_commands(commands)}}

    def _expectations(self) -> Iterator[Section]:
        period = self.periods[BootStage.REBOOTED]
        at, since = duration(period.check_s), duration(period.since_s)
        yield OneLine(exits=scripts.INSTALL)
        yield OneLine(
            cluster=CLUSTER,
            at=at,
            ring="whole",
            quorate=list(self.new.files),
            since=since,
            new_rings=0,
            longest_pause=duration(_WINDOW_S),
        )
        if self.old.config.transport is Transport.KNET and not self.changes_links:
            yield OneLine(cluster=CLUSTER, at=at, links="up")
        for names in self.probes.names.get(period.check_s, {}).values():
            yield from (OneLine(connects=name, at=at) for name in names)


def _vlans(state: SiteState, hosts: Iterable[str]) -> Iterator[Card]:
    """Yield the VLAN interfaces, which the hosts create. The model takes one without a parent for a card."""
    for host in hosts:
        for name, interface in state.hosts[host].device.network.interfaces.items():
            if interface.kind == "vlan":
                yield Card(host, name)


def _renamed_cards(new_names: Mapping[str, Mapping[str, str]]) -> Iterator[Card]:
    """Yield the cards that result from renaming another card, so that the lab must not create them."""
    for host, names in new_names.items():
        yield from (Card(host, name) for name in names.values() if name not in names)


def _link_numbers(state: SiteState) -> set[int | None]:
    if state.config.transport is not Transport.KNET:
        return set()
    return {need.link for need in assessment_of(state).catalogue}

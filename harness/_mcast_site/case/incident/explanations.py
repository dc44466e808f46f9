"""Turn the logged triggers of an incident, or else the hypotheses, into the scripts of a replay."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import chain

from _mcast.algorithms import group_by
from _mcast.analysis.verdicts.phrases import listed
from _mcast.scenario.source import Data
from _mcast.search.failures.components import Wire
from _mcast.search.failures.model import Failure, FailureKind
from _mcast.terminal import replace_unprintable
from _mcast_site.facts.text import format_duration
from _mcast_site.facts.triggers import Fit, Trigger, TriggerKind
from _mcast_site.replica.hypotheses import CableFaults, Hypothesis, HypothesisKind
from _mcast_site.search.audit.returns import recovery_steps
from ..presentation.content import IncidentFactor
from .network import ReplayNetwork
from .outcome import TIMESTAMP_S, IncidentOutcome
from .script import LOGGED, MIN_LENGTH_S, Episode, Instant, Script, Transfer, link_failure

_TEXTS = {
    TriggerKind.CARRIER_LOSS: (
        "{place} lost its carrier",
        "{place} loses its carrier",
        "{place} has a carrier again",
    ),
    TriggerKind.ADAPTER_HANG: ("{place} hung", "{place} hangs, and loses all packets", "{place} works again"),
    TriggerKind.SWITCH_RESTART: ("{device} restarted", "{device} goes down", "the ports of {device} come up"),
    TriggerKind.NETWORK_RESTART: (
        "the network of {device} was restarted",
        "all interfaces of {device} stop working",
        "the interfaces of {device} work again",
    ),
    TriggerKind.ADDRESS_REMOVAL: (
        "{device} lost {address}",
        "{device} loses {address}, and with it all packets of that link",
        "{device} has {address} again",
    ),
    TriggerKind.PAUSE: ("corosync on {device} was not scheduled", "{device} is paused", "{device} resumes"),
    TriggerKind.NODE_RESTART: ("{device} went down without a shutdown", "{device} crashes", "{device} boots"),
    TriggerKind.REBOOT: ("{device} was shut down", "{device} shuts down", "{device} starts again"),
    TriggerKind.QUORUM_SERVER_LOSS: (
        "the qnetd host was unreachable",
        "the qnetd host becomes unreachable",
        "the qnetd host is reachable again",
    ),
    TriggerKind.BULK_TRANSFER: (
        "{device} ran a bulk transfer",
        "a transfer from {device} starts",
        "the transfer from {device} ends",
    ),
}
"""For each kind: the description of the trigger, of its first step and of its last step."""
_INTERFACE_TEXTS = ("{place} was deactivated", "{place} stops working", "{place} works again")
_INDIRECT = frozenset(TriggerKind) - {
    TriggerKind.CARRIER_LOSS,
    TriggerKind.PAUSE,
    TriggerKind.REBOOT,
    TriggerKind.QUORUM_SERVER_LOSS,
}
"""The triggers whose effect can begin later and end at another time than their log messages."""
_READINGS = 4
"""The maximum number of places or mechanisms that are tried for one trigger."""


def describe_trigger(trigger: Trigger) -> IncidentFactor:
    """Describe a logged trigger for the report."""
    text = _texts(trigger)[0]
    if (
        trigger.kind is TriggerKind.SWITCH_RESTART and trigger.events
    ):  # Only the logs of the nodes show the outage.
        text += " or disabled its ports"
    if trigger.start_s is not None and trigger.end_s is not None:
        length = format_duration(trigger.end_s - trigger.start_s)
        is_event = trigger.kind in {
            TriggerKind.SWITCH_RESTART,
            TriggerKind.NETWORK_RESTART,
        } and not _is_one_interface(trigger)
        text += f", which took {length}" if is_event else f" for {length}"
    return IncidentFactor(
        kind=trigger.kind.value,
        device=replace_unprintable(trigger.device),
        interface=replace_unprintable(trigger.interface),
        text=text,
        origin=LOGGED,
    )


def _is_one_interface(trigger: Trigger) -> bool:
    return (
        trigger.kind is TriggerKind.NETWORK_RESTART and bool(trigger.interface) and not trigger.is_host_wide
    )


def _texts(trigger: Trigger) -> list[str]:
    values = {
        "device": trigger.device,
        "place": f"{trigger.interface or 'an interface'} on {trigger.device}",
        "address": f"the address {trigger.address}" if trigger.address else "an address",
    }
    texts = _INTERFACE_TEXTS if _is_one_interface(trigger) else _TEXTS[trigger.kind]
    return [replace_unprintable(text.format(**values)) for text in texts]


class Explanations:
    """Writes the scripts that may reproduce a logged outcome, starting with the most likely script.

    Every script also contains the ``absences``, which are the planned shutdowns during the incident.
    """

    def __init__(self, network: ReplayNetwork, logged: IncidentOutcome, absences: Sequence[Trigger]) -> None:
        self._absences = absences
        self._network = network
        self._logged = logged
        token_s = network.cluster.token_s
        # Kronosnet needs about half of the token timeout to notice that a link has failed or returned.
        self._onset_s = logged.start_s - (token_s / 2 if logged.has_links else network.audited.node_loss_s)
        self._recovery_s = (logged.end_s or logged.start_s + network.audited.observed_s) - token_s / 2

    def of_triggers(self, triggers: Sequence[Trigger]) -> Iterator[Script]:
        """Yield the scripts for the triggers of each kind, and then for all triggers together."""
        testable = list(filter(self._is_testable, triggers))
        # A coincidence must not stand in for a likely trigger that the network lacks.
        if triggers and triggers[0].fit > Fit.WEAK and all(trigger.fit is Fit.WEAK for trigger in testable):
            return
        groups = group_by(testable, lambda trigger: trigger.kind)
        for group in groups.values():
            yield from self._scripts(group)
        if len(groups) > 1:
            yield from self._scripts(list(chain.from_iterable(groups.values())))
        if self._logged.multicast_loss is not None:
            return  # The effect follows minutes later, so it does not show the times of the trigger.
        for kind, group in groups.items():
            if kind in _INDIRECT and group[0].fit > Fit.WEAK:
                for script in self._scripts([replace(group[0], start_s=None, end_s=None)]):
                    yield replace(script, trigger=describe_trigger(group[0]))

    def _is_testable(self, trigger: Trigger) -> bool:
        """Return whether a replay can show that a trigger has caused the incident."""
        # The reset of a fenced node also takes its links down, and restarts its network.
        if trigger.start_s is not None and trigger.start_s > self._logged.fenced_s:
            return False
        # A likely coincidence must prove itself. With inferred parts, it would match any outage.
        is_exact = (
            None not in (trigger.start_s, trigger.end_s) and trigger.kind is not TriggerKind.BULK_TRANSFER
        )
        return (trigger.fit > Fit.WEAK or is_exact) and bool(self._readings(trigger))

    def _scripts(self, triggers: Sequence[Trigger]) -> Iterator[Script]:
        """Yield a script with the first reading of each trigger, then with the second, and so on."""
        readings_by_trigger = [self._readings(trigger) for trigger in triggers]
        count = min(max(map(len, readings_by_trigger)), _READINGS)
        for number in range(count):
            # A trigger with fewer readings repeats its last one.
            episodes = [readings[min(number, len(readings) - 1)] for readings in readings_by_trigger]
            yield self._script(describe_trigger(triggers[0]), episodes)

    def _script(self, trigger: IncidentFactor, episodes: Sequence[Episode]) -> Script:
        planned = [episode for absence in self._absences for episode in self._readings(absence)]
        return Script(trigger=trigger, episodes=(*episodes, *(e for e in planned if e not in episodes)))

    def _readings(self, trigger: Trigger) -> list[Episode]:
        """Return the faults that a trigger can stand for. There are none if the network lacks its place."""
        network = self._network
        if node := network.node(trigger.device):
            return list(self._on_node(trigger, node))
        if trigger.kind in {TriggerKind.REBOOT, TriggerKind.QUORUM_SERVER_LOSS}:
            server = network.inventory.qnetd
            return [self._shutdown(trigger, FailureKind.QUORUM_DEVICE, server)] if server else []
        switch = network.switch(trigger.device)
        if switch and trigger.kind is TriggerKind.SWITCH_RESTART:
            return [self._episode(trigger, self._device_failure(FailureKind.SWITCH, switch))]
        if switch and trigger.kind is TriggerKind.CARRIER_LOSS:
            return self._on_wires(trigger, network.port_wires(switch, trigger.interface), keeps_carrier=False)
        return []

    def _on_node(self, trigger: Trigger, node: str) -> Iterator[Episode]:
        network = self._network
        match trigger.kind:
            case TriggerKind.CARRIER_LOSS | TriggerKind.ADAPTER_HANG:
                wires = network.interface_wires(node, trigger.interface, self._lost_links(node))
                yield from self._on_wires(
                    trigger, wires, keeps_carrier=trigger.kind is TriggerKind.ADAPTER_HANG
                )
            case TriggerKind.NODE_RESTART:
                yield self._episode(trigger, self._device_failure(FailureKind.NODE, node))
            case TriggerKind.REBOOT:
                yield self._shutdown(trigger, FailureKind.NODE, node)
            case TriggerKind.NETWORK_RESTART if _is_one_interface(trigger):
                wires = network.interface_wires(node, trigger.interface, self._lost_links(node))
                for keeps_carrier in (True, False):
                    yield from self._on_wires(trigger, wires, keeps_carrier=keeps_carrier)
            case TriggerKind.NETWORK_RESTART:
                # Whether the switch sees the links go down depends on the network manager and the driver.
                for keeps_carrier in (False, True):
                    episodes = self._on_wires(trigger, network.wires_of(node), keeps_carrier=keeps_carrier)
                    yield from (replace(episode, isolated=node) for episode in episodes)
            case TriggerKind.ADDRESS_REMOVAL:
                address = trigger.address.partition("/")[0]
                links = [link for link in network.endpoints(node) if network.address(node, link) == address]
                wires = network.link_wires(node, links if address else self._lost_links(node))
                yield from self._on_wires(trigger, wires, keeps_carrier=True)
            case TriggerKind.PAUSE:
                # For the other nodes, and for the choice of remedies, a paused node is a silent node.
                pause = replace(
                    self._device_failure(FailureKind.NODE, node),
                    kinds=(FailureKind.LINK_SILENT,),
                    steps=({"pause": node},),
                    recovery=({"resume": node},),
                    blocking_ports=(),
                )
                episode = self._episode(trigger, pause)
                yield from (
                    replace(episode, excess_s=excess_s) for excess_s in self._excesses_s(episode, node)
                )
            case TriggerKind.BULK_TRANSFER:
                yield from self._transfers(trigger, node)

    def _excesses_s(self, pause: Episode, node: str) -> tuple[float, ...]:
        """Return the times by which a logged pause may exceed the real one, the most likely time first.

        Corosync measures a pause from the last run of a timer, whose period is a third of the token timeout.
        A pause that the ring survived is first taken to be short, and any other pause to be long.
        """
        longest_s = self._network.cluster.token_s / 3 + TIMESTAMP_S / 2
        until_s = pause.end.time_s + self._network.cluster.token_s
        for loss, span in self._logged.losses.items():
            is_concurrent = span.start_s <= until_s and pause.start.time_s <= (span.end_s or span.start_s)
            if loss.link is None and node in loss.nodes and is_concurrent:
                return 0.0, 0.0, longest_s / 2, longest_s
        # Whether the links return in time also depends on the phase of the pings.
        return longest_s, longest_s + self._network.cluster.token_s / 4, longest_s / 2, 0.0

    def _shutdown(self, trigger: Trigger, kind: FailureKind, host: str) -> Episode:
        crash = self._device_failure(kind, host)
        shutdown: dict[str, Data] = {"shutdown": host}
        steps = tuple(shutdown if "crash" in step else step for step in crash.steps)
        return self._episode(trigger, replace(crash, steps=steps))

    def _lost_links(self, node: str) -> list[int]:
        known = self._network.endpoints(node)
        if not self._logged.has_links:
            return list(known)
        return sorted(self._logged.lost_links(node).intersection(known))

    def _on_wires(self, trigger: Trigger, wires: Sequence[Wire], *, keeps_carrier: bool) -> list[Episode]:
        if not wires:
            return []
        return [self._episode(trigger, link_failure(self._network, wires, keeps_carrier=keeps_carrier))]

    def _device_failure(self, kind: FailureKind, device: str) -> Failure:
        failures = self._network.inventory.failures()
        failure = next(found for found in failures if found.kinds == (kind,) and found.devices == (device,))
        ports = self._network.blocking_ports((device,))
        return replace(failure, recovery=recovery_steps(failure.steps), blocking_ports=ports)

    def _transfers(self, trigger: Trigger, node: str) -> Iterator[Episode]:
        """Yield a transfer through each place at which congestion can separate the nodes as in the logs."""
        # The transfer runs between two nodes that lost each other, and starts at ``node`` if possible.
        loss = min(self._logged.losses, key=lambda loss: node not in loss.nodes)
        sender, receiver = loss.nodes
        if receiver == node:
            sender, receiver = receiver, sender
        for name, wires in self._places():
            transfer = Transfer(sender=sender, receiver=receiver, ends=wires[0].names[0])
            episode = self._episode(trigger, link_failure(self._network, wires, keeps_carrier=True))
            start = replace(episode.start, text=f"{episode.start.text}, and is assumed to congest {name}")
            yield replace(episode, start=start, transfer=transfer)

    def _episode(self, trigger: Trigger, failure: Failure) -> Episode:
        _, start_text, end_text = _texts(trigger)
        start = Instant(time_s=self._onset_s, text=start_text)
        if self._logged.multicast_loss is not None and trigger.kind is TriggerKind.SWITCH_RESTART:
            start = replace(start, time_s=self._logged.start_s - self._network.membership_s)
        if trigger.start_s is not None:
            location = str(trigger.at[0]) if trigger.at else ""
            start = Instant(time_s=trigger.start_s, text=start_text, is_logged=True, location=location)
        end = Instant(time_s=max(self._recovery_s, start.time_s + MIN_LENGTH_S), text=end_text)
        if trigger.end_s is not None and trigger.end_s >= start.time_s:
            location = str(trigger.at[1 if len(trigger.events) > 1 else -1]) if len(trigger.at) > 1 else ""
            end = Instant(time_s=trigger.end_s, text=end_text, is_logged=True, location=location)
        return Episode(start=start, end=end, failure=failure)

    # --- incidents without a logged trigger ---------------------------------------------------------------

    def _suspects(self) -> list[str]:
        """Return the nodes that all losses have in common."""
        losses = [loss for loss in self._logged.losses if self._logged.rebooted.isdisjoint(loss.nodes)]
        return [node for node in self._network.cluster.hosts if all(node in loss.nodes for loss in losses)]

    def _places(self) -> Iterator[tuple[str, list[Wire]]]:
        """Yield the description and the physical links of each place that the losses point to."""
        network = self._network
        for node in self._suspects():
            if wires := network.link_wires(node, self._lost_links(node)):
                yield f"the link of {node}", wires
        trunks = group_by(network.trunks(), lambda wire: tuple(sorted(wire.devices)))
        for switches, wires in trunks.items():
            yield f"the link between {listed(switches)}", wires

    def of_hypotheses(self) -> Iterator[Script]:
        """Yield each hypothesis for the observed duration, starting with the complete losses."""
        if self._logged.crashed:
            return  # No fault of a link can make a node go down silently.
        hypotheses = list(self._located_hypotheses())
        hypotheses.sort(key=lambda entry: entry[0].kind is not HypothesisKind.TOTAL_LOSS)
        end_s = max(self._recovery_s, self._onset_s + MIN_LENGTH_S)
        for hypothesis, wires in hypotheses:
            steps = tuple(step for _, step in hypothesis.steps)
            silence = link_failure(self._network, wires, keeps_carrier=True)
            episode = Episode(
                start=Instant(time_s=self._onset_s, text=hypothesis.text),
                end=Instant(time_s=end_s, text="the fault ends"),
                failure=replace(silence, steps=steps, recovery=hypothesis.removal),
            )
            device = hypothesis.hosts[0] if len(hypothesis.hosts) == 1 else ""
            trigger = IncidentFactor(kind=hypothesis.kind.value, device=device, text=hypothesis.text)
            yield self._script(trigger, [episode])

    def _located_hypotheses(self) -> Iterator[tuple[Hypothesis, list[Wire]]]:
        """Yield the hypotheses for each suspect node and each trunk, with their physical links."""
        network = self._network
        suspects = self._suspects()
        for node in suspects:
            yield from self._hypotheses((node,), node, network.link_wires(node, self._lost_links(node)))
        trunks = group_by(network.trunks(), lambda wire: wire.devices)
        for switches, parallel_wires in trunks.items():
            yield from self._hypotheses(switches, listed(switches), parallel_wires)
        if not suspects:
            wires: list[Wire] = []
            for node in network.cluster.hosts:
                wires += network.link_wires(node, self._lost_links(node))
            yield from self._hypotheses(network.cluster.hosts, "all nodes", wires)

    def _hypotheses(
        self, devices: tuple[str, ...], names: str, wires: list[Wire]
    ) -> Iterator[tuple[Hypothesis, list[Wire]]]:
        cables = [ends for wire in wires for ends in self._network.ends_from(devices[0], wire)]
        if cables:
            faults = CableFaults(devices, (), cables, names)
            for hypothesis in faults.impairments(uses_multicast=self._network.audited.uses_multicast):
                yield hypothesis, wires

"""Convert device logs to timeline events and to intervals of switch state."""

import math
from collections.abc import Iterator
from dataclasses import replace

from _mcast.analysis.explanation.network_state import NetworkState
from _mcast.analysis.observations.model import Igmp, Mode, TableUpdate
from _mcast.analysis.observations.phrases import describe_change
from _mcast.analysis.observations.switch_log import Event as Logged
from .model import StateInterval, SwitchStateKind, TimelineEvent, TimelineEventKind

_TABLES = {
    "member": (SwitchStateKind.MEMBER, TimelineEventKind.JOINED, TimelineEventKind.FORGOTTEN),
    "router-port": (
        SwitchStateKind.ROUTER_PORT,
        TimelineEventKind.ROUTER_PORT,
        TimelineEventKind.ROUTER_PORT,
    ),
    "querier": (SwitchStateKind.QUERIER, TimelineEventKind.QUERIER, TimelineEventKind.QUERIER),
}
_FLOOD = "flood"


class DeviceLogs:
    """The logs of all switches and routers. ``lanes`` maps each device to its row in the timeline."""

    def __init__(self, network: NetworkState, lanes: dict[str, str]) -> None:
        self._network = network
        self._lanes = lanes
        devices = (*network.switches, *network.hosts)
        switches = network.history.switches
        self._logs = {name: log for name in devices if (log := switches.until(name, math.inf))}

    def events(self) -> Iterator[TimelineEvent]:
        """Yield the messages and state changes of each device, one device after another."""
        for device, log in self._logs.items():
            vlan = self._vlan(device)
            for entry in log:
                event = self._event(device, entry)
                yield replace(event, text=f"{vlan}{event.text}") if vlan else event

    def state_intervals(self, until_s: float) -> Iterator[StateInterval]:
        """Yield the intervals during which each device was in a given state, such as having a member port.

        A state that still holds at the end of the log lasts until ``until_s``.
        """
        for device, log in self._logs.items():
            since: dict[tuple[SwitchStateKind, str, str, str], float] = {}
            for entry in log:
                if isinstance(entry, Igmp):
                    continue
                if isinstance(entry, Mode):
                    key, present = (SwitchStateKind.FLOODS, "", "", entry.protocol), _floods(entry)
                else:
                    fact, _, _ = _TABLES[entry.table]
                    key, present = (
                        (fact, entry.port, entry.group or entry.address, entry.protocol),
                        entry.present,
                    )
                if present:
                    since.setdefault(key, entry.at_s)
                elif key in since:
                    yield _known(device, key, since.pop(key), entry.at_s)
            for key, from_s in since.items():
                yield _known(device, key, from_s, until_s)

    def _event(self, device: str, entry: Logged) -> TimelineEvent:
        if isinstance(entry, Igmp):
            kind, text, port = _message_kind(entry), self._message(device, entry), entry.port
        elif isinstance(entry, Mode):
            kind, text, port = TimelineEventKind.FLOODS, describe_change(entry), ""
        else:
            _, came, went = _TABLES[entry.table]
            line = entry
            if entry.port:
                line = replace(entry, port=self._towards(entry), cause=self._network.cause_of(entry))
            kind, text, port = came if entry.present else went, describe_change(line), entry.port
        lane = self._lanes.get(device, device)
        return TimelineEvent(at_s=entry.at_s, lane=lane, kind=kind, text=text, port=port)

    def _message(self, device: str, entry: Igmp) -> str:
        sender = device if entry.sent else self._named(entry.source)
        group = entry.group or "several groups"
        match entry.what:
            case "query":
                return f"query from {sender}"
            case "group query":
                return f"group-specific query for {group} from {sender}"
            case "leave":
                return f"{sender} leaves {group}"
            case _:
                return f"{sender} reports {group}"

    def _named(self, address: str) -> str:
        return self._network.device_with(address) or address

    def _towards(self, update: TableUpdate) -> str:
        device, port, guard_s = update.switch, update.port, self._network.history.guard_s
        # A step that moves a host removes the entries of the port that the host had until then.
        before, after = (self._network.at(update.at_s + shift_s) for shift_s in (-guard_s, guard_s))
        peer = after.peer(device, port) or before.peer(device, port)
        label = self._network.label(device, port)
        return f"{label} (to {peer})" if peer else label

    def _vlan(self, device: str) -> str:
        switch = self._network.switches.get(device)
        return "" if switch is None or switch.vlan is None else f"VLAN {switch.vlan}: "


def _message_kind(entry: Igmp) -> TimelineEventKind:
    if "query" in entry.what:
        return TimelineEventKind.QUERY
    return TimelineEventKind.LEAVE if entry.what == "leave" else TimelineEventKind.REPORT


def _floods(mode: Mode) -> bool:
    return not mode.snooping or mode.unregistered == _FLOOD


def _known(
    device: str, key: tuple[SwitchStateKind, str, str, str], from_s: float, until_s: float
) -> StateInterval:
    fact, port, subject, _ = key
    return StateInterval(switch=device, fact=fact, from_s=from_s, until_s=until_s, port=port, what=subject)

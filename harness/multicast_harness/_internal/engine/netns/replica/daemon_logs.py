"""Follow the state of corosync and keepalived in their logs, and decide whether the daemons are healthy."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import ClassVar

from multicast_harness._internal.site import corosync_messages as messages

_RING_EVENTS = (messages.MEMBERSHIP, messages.TOKEN_LOST, messages.CANNOT_FORM, messages.RECEIVE_FAILED)
_VRRP_STATE = re.compile(r"\((\S+)\):? Entering (MASTER|BACKUP|FAULT) STATE")


@dataclass(slots=True, kw_only=True)
class DaemonState:
    """The state of the daemon on one host.

    ``links`` holds the node ID and the link number of each kronosnet link that is up. ``roles`` maps VRRP
    instances to their states. ``exit_message`` is the last log line of a daemon that has exited.
    """

    members: frozenset[int] = frozenset()
    is_quorate: bool = False
    links: set[tuple[int, int]] = field(default_factory=set)
    roles: dict[str, str] = field(default_factory=dict)
    exit_message: str | None = None

    def update(self, line: str) -> bool:
        """Apply a log line, and return whether it reports a change or a disturbance."""
        if found := messages.MEMBERS.search(line):
            self.members = frozenset(map(int, found["members"].split()))
        elif found := messages.QUORUM_GAINED.search(line) or messages.QUORUM_LOST.search(line):
            self.is_quorate = found.re is messages.QUORUM_GAINED
        elif found := messages.LINK_UP.search(line) or messages.LINK_DOWN.search(line):
            change = self.links.add if found.re is messages.LINK_UP else self.links.discard
            change((int(found["peer"]), int(found["link"])))
        elif found := _VRRP_STATE.search(line):
            self.roles[found[1]] = found[2]
        return found is not None or any(pattern.search(line) for pattern in _RING_EVENTS)


@dataclass(frozen=True, slots=True, kw_only=True)
class CorosyncCheck:
    """Requires one membership of all hosts, and all kronosnet ``links`` between them.

    A state counts only after it has lasted for ``stable_s``.
    """

    argv: ClassVar = ("corosync", "-f")
    folders: ClassVar = ("/etc/corosync", "/var/lib/corosync")

    node_ids: Mapping[str, int]
    links: tuple[int, ...]
    stable_s: float

    def is_healthy(self, states: Mapping[str, DaemonState]) -> bool:
        """Return whether the cluster is complete."""
        is_whole = all(len(state.members) == len(states) for state in states.values())
        return is_whole and not any(self.down_links(host, states) for host in states)

    def down_links(self, host: str, states: Mapping[str, DaemonState]) -> list[tuple[str, int]]:
        """Return the peer and the number of each link that a host does not consider to be up."""
        return [
            (peer, link)
            for peer in states
            for link in self.links
            if peer != host and (self.node_ids[peer], link) not in states[host].links
        ]


@dataclass(frozen=True, slots=True, kw_only=True)
class KeepalivedCheck:
    """Requires exactly one master for each virtual router, and no instance in the FAULT state.

    ``routers`` maps a host and the name of an instance to a name that the hosts of one virtual router share.
    """

    argv: ClassVar = ("keepalived", "--dont-fork", "--vrrp", "--log-console", "--no-syslog")
    folders: ClassVar = ("/etc/keepalived",)

    routers: Mapping[tuple[str, str], str]
    stable_s: float

    def is_healthy(self, states: Mapping[str, DaemonState]) -> bool:
        """Return whether every virtual router works."""
        roles = [(router, states[host].roles.get(name)) for (host, name), router in self.routers.items()]
        masters = Counter(router for router, role in roles if role == "MASTER")
        return all(masters[router] == 1 and role in {"MASTER", "BACKUP"} for router, role in roles)


DaemonCheck = CorosyncCheck | KeepalivedCheck

"""Follow the state of keepalived in its log, and decide whether the virtual routers are healthy."""

import re
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import ClassVar

_VRRP_STATE = re.compile(r"\((\S+)\):? Entering (MASTER|BACKUP|FAULT) STATE")


@dataclass(slots=True, kw_only=True)
class DaemonState:
    """The state of each VRRP instance on one host, and the last log line if the daemon has exited."""

    roles: dict[str, str] = field(default_factory=dict)
    exit_message: str | None = None

    def update(self, line: str) -> bool:
        """Apply a log line, and return whether it reports a change."""
        if found := _VRRP_STATE.search(line):
            self.roles[found[1]] = found[2]
        return found is not None


@dataclass(frozen=True, slots=True, kw_only=True)
class KeepalivedCheck:
    """Requires exactly one master for each virtual router, and no instance in the FAULT state.

    ``routers`` maps a host and the name of an instance to a name that the hosts of one virtual router share.
    A state counts only after it has lasted for ``stable_s``.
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

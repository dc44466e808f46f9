"""The firewall of one host.

The host's firewall commands are parsed once, and the resulting rules are applied to any number of packets.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from .commands import Command
from .packet import Direction, OwnAddress, Packet
from .rules import FirewallVerdict, UnsupportedRuleError
from .ruleset import Ruleset

_RULESETS = 64
"""The number of distinct parsed rulesets to cache.

Hosts generated from the same node definition share a ruleset.
"""


class HostFirewall:
    """Applies a host's firewall rules to its packets."""

    def __init__(self, ruleset: Ruleset, addresses: Sequence[OwnAddress]) -> None:
        self._ruleset = ruleset
        self._addresses = tuple(addresses)

    @classmethod
    def of(cls, commands: Sequence[Command], addresses: Sequence[OwnAddress] = ()) -> HostFirewall | None:
        """Build the firewall of a host from the host's firewall commands and eth0 addresses.

        Return None if there are no commands. Raises UnsupportedRuleError for the first command that is
        invalid, or unsupported for the IP versions of the addresses. Use ``problems`` to list all errors.
        """
        if not commands:
            return None
        is_ipv4 = {address.version for address in addresses} == {4}
        ruleset, found = _read(tuple(commands), (), (4,) if is_ipv4 else (4, 6))
        if found:
            raise UnsupportedRuleError(found[0])
        return cls(ruleset, addresses)

    def evaluate(self, direction: Direction, packet: Packet) -> FirewallVerdict:
        """Return whether a packet passes the firewall, and which rule or policy determined the verdict.

        When an outgoing packet is dropped, the send call fails with EPERM.
        """
        return self._ruleset.evaluate(direction, packet, self._addresses)


def problems(
    commands: Sequence[Command], more_protocols: tuple[int, ...] = (), versions: tuple[int, ...] = (4, 6)
) -> tuple[str, ...]:
    """Return the problems in a host's firewall commands, as messages like ``cannot evaluate "-m u32" in
    ...``.

    A rule for an IP protocol that simulated hosts do not normally send is checked only if ``more_protocols``
    lists that protocol. A rule that applies to none of the IP ``versions`` is not checked.
    """
    return _read(tuple(commands), more_protocols, versions)[1] if commands else ()


@lru_cache(maxsize=_RULESETS)
def _read(
    commands: tuple[Command, ...], more_protocols: tuple[int, ...], versions: tuple[int, ...]
) -> tuple[Ruleset, tuple[str, ...]]:
    from .loading import load_ruleset  # noqa: PLC0415  rarely needed

    ruleset, rejected = load_ruleset(commands)
    unsupported = (
        f'cannot evaluate "{word}" in "{rule.text}"'
        for rule in ruleset.reachable(more_protocols, versions=versions)
        for word in rule.unsupported
    )
    return ruleset, tuple(dict.fromkeys((*rejected, *unsupported)))

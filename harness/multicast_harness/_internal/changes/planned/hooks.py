"""Edit the hooks that would restore a fault when their interface comes up again."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from contextlib import suppress
from ipaddress import ip_address

from multicast_harness._internal.ingest.configs.linux.added_entries import (
    is_neighbour_hook,
    mentions_neighbour,
)
from multicast_harness._internal.ingest.configs.linux.firewall_hooks import (
    DroppingHook,
    deletes_rule,
    parse_dropping_hooks,
)
from multicast_harness._internal.net.protocols.firewall.conditions import Field
from multicast_harness._internal.net.protocols.firewall.loading import load_ruleset
from multicast_harness._internal.net.protocols.firewall.packet import UDP
from multicast_harness._internal.net.protocols.firewall.packet_sets import PacketSets
from multicast_harness._internal.net.protocols.firewall.rules import FirewallRule
from multicast_harness._internal.net.protocols.firewall.set_matching import History, Matcher
from multicast_harness._internal.plan.types.devices import FirewallCommand
from multicast_harness._internal.secrets import HIDDEN
from multicast_harness._internal.site.openings import ChainAddress
from .files import NoPatchError, PlannedFiles
from .network import configured_network, host_network_files
from .network_settings import Argv


def remove_neighbour_hooks(files: PlannedFiles, host: str, address: str) -> None:
    """Remove the hooks that add or delete the neighbour entry for an address. Raises NoPatchError."""
    for member in host_network_files(files, host):
        lines = files.text(member).split("\n")
        kept = [line for line in lines if not is_neighbour_hook(line, address)]
        if any(mentions_neighbour(line, address) for line in kept):
            raise NoPatchError(
                f"the neighbour entry for {address} must be removed manually from {member.name}"
            )
        if kept != lines:
            files.update(member, "\n".join(kept), host)


def override_dropping_hooks(
    files: PlannedFiles, host: str, chain: ChainAddress, insertion: Argv, *, is_saved: bool
) -> None:
    """Keep the hooks of a host from dropping the packets that an inserted rule accepts.

    A hook is removed if it drops no other packets. Otherwise, a new hook repeats the ``insertion`` after it.
    ``is_saved`` is true if a rule file has the new rule, which then precedes every appended rule.
    """
    for member in host_network_files(files, host):
        lines = files.text(member).split("\n")
        has_teardown = any(deletes_rule(line, chain.chain) for line in lines)
        edited, pending = [], []
        for line in lines:
            hooks = [hook for hook in parse_dropping_hooks(line) if _is_in_chain(hook, chain)]
            overlaps, is_covered = _compare(files, host, hooks[0], insertion) if hooks else (False, False)
            if overlaps and is_covered and not has_teardown and HIDDEN not in line:
                continue
            edited.append(line)
            if overlaps and (not is_saved or any(hook.inserts for hook in hooks)):
                pending.append(hooks[0].prefix + shlex.join(insertion))
            if not line.endswith("\\"):
                edited += pending
                pending = []
        if edited != lines:
            files.update(member, "\n".join(edited), host)


def _is_in_chain(hook: DroppingHook, chain: ChainAddress) -> bool:
    has_default_table = chain.tool != "nft" and hook.words.isdisjoint({"-t", "--table"})
    is_in_table = chain.table == "filter" if has_default_table else chain.table in hook.words
    return hook.tool == chain.tool and is_in_table and chain.chain in hook.words


def _compare(files: PlannedFiles, host: str, hook: DroppingHook, insertion: Argv) -> tuple[bool, bool]:
    """Return whether a new rule may accept any packet that a hook drops, and whether it accepts all."""
    version = 6 if hook.tool == "ip6tables" else 4
    dropping, accepting = _rule(hook.command, version), _rule(insertion, version)
    if dropping is None or accepting is None:
        return True, False
    if accepting.can_match(Field.PROTOCOL, (UDP,)) and _spares_cluster(files, host, dropping):
        return False, False
    sets = PacketSets(version)
    matcher = Matcher(sets, (dropping, accepting))
    dropped, accepted = matcher.matching(dropping, History()), matcher.matching(accepting, History())
    # A multicast frame carries a packet for a multicast address.
    frames = matcher.where(Field.LINK_TYPE, "multicast")
    impossible = sets.difference(frames, matcher.where(Field.DESTINATION_KIND, "multicast"))
    dropped = sets.difference(dropped, impossible)
    return bool(sets.intersection(dropped, accepted)), not sets.difference(dropped, accepted)


def _rule(command: Sequence[str], version: int) -> FirewallRule | None:
    """Return the rule that an iptables command adds to the input or output chain, or else None."""
    if not command or command[0] == "nft":
        return None
    tool = command[0].partition("-")[0]
    ruleset, problems = load_ruleset([FirewallCommand(tool=tool, arguments=tuple(command[1:]))])
    for chain, _ in (*ruleset.base_chains(version, "input"), *ruleset.base_chains(version, "output")):
        if chain.rules and not problems:
            return chain.rules[0]
    return None


def _spares_cluster(files: PlannedFiles, host: str, rule: FirewallRule) -> bool:
    """Return whether a rule certainly matches no UDP packet between the nodes."""
    if files.site.cluster is None:
        return False
    addresses: set[str] = set()
    for node in files.site.cluster.nodes:
        addresses.update((node.address, *dict(node.links).values()))
    interfaces = []
    for name, interface in configured_network(files, host).device.network.interfaces.items():
        if any(address.partition("/")[0] in addresses for address in interface.addresses or ()):
            interfaces.append(name)
    known: dict[Field, Sequence[int | str]] = {Field.PROTOCOL: (UDP,)}
    with suppress(ValueError):  # A node has a name instead of an address.
        known[Field.SOURCE] = [int(ip_address(address)) for address in addresses]
        known[Field.IN_INTERFACE] = known[Field.OUT_INTERFACE] = interfaces
    return any(values and not rule.can_match(field, values) for field, values in known.items())

"""Find the hooks that would drop again the traffic for which a change opens a firewall."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from multicast_harness._internal.ingest.bundles.service_files import all_files
from multicast_harness._internal.ingest.configs.linux.commands import parse_firewall_hook
from multicast_harness._internal.ingest.configs.linux.firewall_hooks import (
    DroppingHook,
    calls_script,
    inserts_accepting_rule,
    parse_dropping_hooks,
)
from multicast_harness._internal.ingest.edited_archives import boot_commands
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.ingest.site_network.hosts import Host
from multicast_harness._internal.net.protocols.firewall.loading import load_ruleset
from multicast_harness._internal.net.protocols.firewall.outcomes import outcome
from multicast_harness._internal.net.protocols.firewall.packet import Direction, Packet
from multicast_harness._internal.plan.types.devices import FirewallCommand
from .crossings import RouteSource
from .evidence import is_same_host
from .hops import HostHop
from .state import SiteState

_CHAINS = {Direction.IN: "INPUT", Direction.OUT: "OUTPUT"}


def returning_drops(old: SiteState, new: SiteState, trace: RouteSource) -> Iterator[tuple[str, int, str]]:
    """Yield the file and the line of each such hook, with the title of a need that it may break."""
    for name in sorted(old.hosts.keys() & new.hosts.keys()):
        host = new.hosts[name]
        # The parsed configuration lacks the hooks if it describes the running state.
        for file in host.files:
            lines = file.text.split("\n")
            hooks: list[tuple[int, DroppingHook]] = []
            for number, line in enumerate(lines, 1):
                hooks += [(number, hook) for hook in parse_dropping_hooks(line)]
            opened = list(_opened_packets(old, new, host, trace)) if hooks else []
            for number, hook in hooks:
                for need, direction, packet in opened:
                    if _may_drop(hook, lines[number:], direction, packet):
                        yield file.name, number, need
                        break


def scripted_drops(
    old: SiteState, new: SiteState, site: Site, trace: RouteSource
) -> Iterator[tuple[str, int, str]]:
    """Like ``returning_drops``, but yield the hooks that call a script if no file explains the old drop."""
    for name in sorted(old.hosts.keys() & new.hosts.keys()):
        scripts: list[tuple[str, int]] = []
        for file in new.hosts[name].files:
            lines = enumerate(file.text.split("\n"), 1)
            scripts += [(file.name, number) for number, line in lines if calls_script(line)]
        if not scripts:
            continue
        for need, direction, packet in _opened_packets(old, new, new.hosts[name], trace):
            if not _is_configured_drop(old, name, site, direction, packet):
                yield from ((*place, need) for place in scripts)
                break


def _is_configured_drop(old: SiteState, name: str, site: Site, direction: Direction, packet: Packet) -> bool:
    """Return whether a front end, a rule file or a visible hook accounts for a drop in a host's firewall."""
    firewall = old.firewalls.get(name)
    files = (*all_files(site.inputs), *site.edited_rule_files)
    members = [member for member in files if member.snapshot and is_same_host(member.host, name, site)]
    if not members or firewall is None or firewall.tool not in {"iptables", "ip6tables", "nft"}:
        return True
    for file in old.hosts[name].files:
        for line in file.text.split("\n"):
            if any(_may_drop(hook, (), direction, packet) for hook in parse_dropping_hooks(line)):
                return True
    ruleset, _ = load_ruleset(list(boot_commands(members)))
    return not outcome(ruleset, packet, direction).passes


def _opened_packets(
    old: SiteState, new: SiteState, host: Host, trace: RouteSource
) -> Iterator[tuple[str, Direction, Packet]]:
    """Yield the packets of the needs that only the old firewall of a host drops."""
    before, after = old.firewall(host.name), new.firewall(host.name)
    if before is None or before is after:
        return
    for need, _, route in trace(new):
        direction = Direction.OUT if host.find(route.packet.source) else Direction.IN
        for hop in route.hops:
            if isinstance(hop, HostHop) and hop.card.host == host.name:
                packet = replace(route.packet, interface=hop.layers[0])
                passes = after is None or after.decide(direction, packet).passes
                if passes and not before.decide(direction, packet).passes:
                    yield need.title, direction, packet


def _may_drop(hook: DroppingHook, later_lines: Sequence[str], direction: Direction, packet: Packet) -> bool:
    """Return whether a hook may insert a rule that drops a packet, and no later hook overrides that rule."""
    chain = _CHAINS[direction]
    if not hook.inserts or hook.words.isdisjoint({chain, chain.lower()}):
        return False
    accepting = [parse_firewall_hook(line) for line in later_lines if inserts_accepting_rule(line)]
    if hook.tool not in {"iptables", "ip6tables"}:
        return not accepting
    # A hook that cannot be evaluated is assumed to drop everything.
    commands = [hook.command or (hook.tool, "-I", chain, "-j", "DROP"), *filter(None, accepting)]
    ruleset, problems = load_ruleset(
        [FirewallCommand(tool=tool, arguments=tuple(rest)) for tool, *rest in commands]
    )
    return bool(problems) or not outcome(ruleset, packet, direction).passes

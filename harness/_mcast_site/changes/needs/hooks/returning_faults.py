"""Find the hooks, scripts and sysctl files that may recreate a fault which a change removes."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from _mcast_site.collect.boot_scripts import parse_boot_scripts
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import all_files
from _mcast_site.ingest.edited_archives import boot_commands, include_line
from _mcast_site.ingest.included_rules import included_files
from _mcast_site.ingest.live_commands import LIVE_FIREWALL, with_inserted_rule
from _mcast_site.ingest.load import Site
from _mcast_site.model.firewall import IP_TOOLS
from _mcast_site.model.host_files import StartupCommand
from _mcast_site.model.openings import Manager
from _mcast_site.model.scripts.boot_files import STOCK_SCRIPT
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb
from ..crossings import RouteSource
from ..evidence import is_same_host
from ..state import SiteState
from .effects import hook_effects, script_summaries
from .firewalls import HookedFirewall, HostFlow, loaded_rules, opened_packets

_WHEN = "at the next boot or reload"


class ReturningFault(NamedTuple):
    """A line that may recreate a fault."""

    file: str
    line: int
    reason: str


def returning_faults(
    old: SiteState, new: SiteState, sites: Sequence[Site], trace: RouteSource
) -> Iterator[ReturningFault]:
    """Yield the lines of all hosts. ``sites`` begins with OLD and NEW."""
    for name in sorted(old.hosts.keys() & new.hosts.keys()):
        host = _HostChange(name, old, new, sites)
        yield from host.reverted_commands()
        yield from host.closed_openings(trace)
        yield from host.included_chains()


class _HostChange:
    """The commands that two versions of a host run at boot."""

    def __init__(self, name: str, old: SiteState, new: SiteState, sites: Sequence[Site]) -> None:
        self._name, self._old, self._new, self._sites = name, old, new, sites
        self._before, self._after = old.hosts[name].startup_commands, new.hosts[name].startup_commands

    def reverted_commands(self) -> Iterator[ReturningFault]:
        """Yield the lines that may revert a live command."""
        for live in self._new.hosts[self._name].live_commands:
            if origin := _last_opponent(live, self._after):
                reason = f"this line may revert `{live}` {_WHEN}"
                yield ReturningFault(origin.file.name, origin.line.number, reason)
            elif _last_opponent(live, self._before) is None:
                yield from self._scripts(live.subject, f"the state that `{live}` corrects")

    def closed_openings(self, trace: RouteSource) -> Iterator[ReturningFault]:
        """Yield the lines that may drop the traffic for which the change opens the firewall."""
        bans = self._ban_lines()
        if not self._after and not self._sites[0].inputs.kernel_state and not bans:
            return
        opened = opened_packets(self._old, self._new, self._name, trace)
        if not opened:
            return
        yield from self._returning_bans(bans, opened)
        files, old_members = self._old.firewalls.get(self._name), self._members(self._sites[0])
        boots_from_files = bool(old_members) and files is not None and files.tool in IP_TOOLS
        starts = [loaded_rules(self._new.firewall(self._name))]
        if boots_from_files:
            starts.append(list(boot_commands(self._members(self._sites[1]))))
        for start in starts:
            for hook, need in HookedFirewall(start, self._after).dropping_hooks(opened):
                reason = f"the firewall rule of a hook may break {need} again {_WHEN}"
                yield ReturningFault(hook.file.name, hook.line.number, reason)
        if boots_from_files:
            booted = HookedFirewall(list(boot_commands(old_members)), self._before)
            unexplained = [need for flow, need in opened.items() if booted.passes(flow)]
            if unexplained:
                yield from self._scripts(Subject.FIREWALL, f"the rule that breaks {unexplained[0]}")
                return
        if old_members:
            yield from self._uncollected_rule_files(opened, old_members)

    def _uncollected_rule_files(
        self, opened: Mapping[HostFlow, str], members: Sequence[Member]
    ) -> Iterator[ReturningFault]:
        """Yield the hooks that load an unknown file with a tool whose rules the change edits."""
        old, new = self._old.firewalls.get(self._name), self._new.firewalls.get(self._name)
        if old is None or new is None:
            return
        edited_tools = {tool for tool, _ in set(old.contents) - set(new.contents)}
        collected = {member.path for member in members}
        need = next(iter(opened.values()))
        for file, line, command in self._after:
            if command.restoring_tool in edited_tools and command.target not in collected:
                reason = (
                    f"this hook loads an uncollected rule file, and may break {need} again {_WHEN}; "
                    "make the same change in that file"
                )
                yield ReturningFault(file.name, line.number, reason)

    def included_chains(self) -> Iterator[ReturningFault]:
        """Yield the line that includes other nft files, if a live rule opens a chain that they may define."""
        for live in self._sites[:2][-1].live_commands:
            if live.path != LIVE_FIREWALL or not is_same_host(live.host, self._name, self._sites[0]):
                continue
            commands = [line for line in live.text().splitlines() if line.startswith("nft ")]
            for saved in included_files(self._members(self._sites[0])):
                if saved in self._sites[0].edited_rule_files:
                    commands = [line for line in commands if not with_inserted_rule(saved.text(), line)]
            for file in filter(include_line, self._members(self._sites[0])):
                if not all(with_inserted_rule(file.text(), command) for command in commands):
                    reason = f"an included file may close the firewall again {_WHEN}; add the new rule there"
                    yield ReturningFault(file.name, include_line(file), reason)

    def _ban_lines(self) -> set[tuple[str, int]]:
        """Return the file and the line of each old rule in the chains of fail2ban."""
        files = self._old.firewalls.get(self._name)
        if not files:
            return set()
        lines: set[tuple[str, int]] = set()
        for table in files.tables:
            for name, chain in table.chains.items():
                if Manager.FAIL2BAN.owns_any([name]):
                    lines.update((table.source, table.rules[rule.line - 1].line) for rule in chain.rules)
        return lines

    def _returning_bans(
        self, bans: set[tuple[str, int]], opened: Mapping[HostFlow, str]
    ) -> Iterator[ReturningFault]:
        """Yield the bans that dropped the opened traffic. The settings of fail2ban are not collected."""
        decisions = [self._old.decide(self._name, flow.direction, flow.packet) for flow in opened]
        for file, line in sorted(bans.intersection((each.file, each.line) for each in decisions)):
            reason = "fail2ban may restore this ban; add the nodes to ignoreip in jail.local, and unban them"
            yield ReturningFault(file, line, reason)

    def _members(self, site: Site) -> list[Member]:
        files = {}
        for member in (*all_files(site.inputs), *site.edited_rule_files):
            if member.snapshot and is_same_host(member.host, self._name, site):
                files[member.path] = member
        return list(files.values())

    def _scripts(self, subject: Subject, fault: str) -> Iterator[ReturningFault]:
        """Yield the scripts and the uncollected files that may change one kind of state."""
        site = self._sites[0]
        for member in script_summaries(self._name, site):
            for row, ((path, number), subjects) in enumerate(parse_boot_scripts(member.text()).items(), 1):
                if not number and subject in subjects and not STOCK_SCRIPT.fullmatch(path):
                    reason = f"no file contains {fault}, so {path} may create it again"
                    yield ReturningFault(member.name, row, reason)

        effects = hook_effects(self._old.hosts[self._name], site)
        collected = {member.path for member in self._members(site) if member.path}
        for file, line, command in self._after:
            loads_other_file = command.verb is Verb.LOAD and command.target not in collected
            is_opaque = loads_other_file or command.subject is Subject.UNKNOWN
            if is_opaque and effects.get(command, {command.subject}) & {subject, Subject.UNKNOWN}:
                reason = f"no file contains {fault}, so this hook may create it again"
                yield ReturningFault(file.name, line.number, reason)


def _last_opponent(live: KernelCommand, startup: Sequence[StartupCommand]) -> StartupCommand | None:
    """Return the last command that a live command reverts or bypasses, unless a later line does so too."""
    for entry in reversed(startup):
        if live.reverts(entry.command):
            return entry
        is_repetition = live.is_same_entry(entry.command) and live.verb is entry.command.verb
        if is_repetition and entry.line.is_certain:
            return None
        if live.bypasses(entry.command):
            return entry
    return None

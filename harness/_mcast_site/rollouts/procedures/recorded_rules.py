"""Find the running firewall rules that a hook discards when a step reloads the network of its host."""

import shlex
from collections.abc import Iterator, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.protocols.firewall.rules import RuleAction
from _mcast_site.changes.needs.evidence import is_same_host
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import all_files
from _mcast_site.ingest.edited_archives import describe_lost_rules
from _mcast_site.ingest.live_commands import with_inserted_rule
from _mcast_site.ingest.load import Site
from _mcast_site.model.firewall import Table
from _mcast_site.model.host_files import StartupCommand
from _mcast_site.model.scripts.kernel_commands import Verb
from .ordering.restarts import decide_restarts

_KEEPS_RULES = frozenset({"-n", "--noflush"})


def rules_lost_to_hooks(name: str, start: SiteState, end: SiteState, site: Site) -> Iterator[Assumption]:
    """Yield an assumption for each hook that loads a rule file over rules that may be unsaved."""
    old, new = start.hosts[name], end.hosts[name]
    firewall = end.firewalls.get(name)
    new_texts = {file.path: file.text for file in firewall.originals} if firewall else {}
    hooks = new.startup_commands
    for index, hook in enumerate(hooks):
        command = hook.command
        if not command.restoring_tool or not _KEEPS_RULES.isdisjoint(command.argv):
            continue
        saved = _collected_file(name, command.target, site)
        restarts = decide_restarts(old, new, start)
        is_added = all(entry.command != command for entry in old.startup_commands)
        if not (restarts.may_run_hooks or is_added) or restarts.change.needs_no_reload:
            continue
        if saved is None:
            yield from _uncollected_file(hook, name, start, site)
            continue
        new_text = new_texts.get(saved.path, saved.text())
        restored = saved.with_text(_with_hook_rules(saved.text(), hooks[index + 1 :]))
        if lost := describe_lost_rules(site, restored, saved.with_text(new_text)):
            listing, line, problem = lost
            reason = f"applying the network may run `{command.argv[0]}` in a hook, and {problem}"
            yield AssumptionCode.UNSAVED_SETTING.assumption(file=listing, line=line, reason=reason)


def _uncollected_file(hook: StartupCommand, name: str, start: SiteState, site: Site) -> Iterator[Assumption]:
    """Yield an assumption if a hook replaces recorded rules on which any traffic depends."""
    firewall = start.firewalls.get(name)
    if firewall is None or not any(is_same_host(each.host, name, site) for each in site.inputs.snapshots):
        return
    tool = hook.command.restoring_tool
    for table in firewall.tables:
        # A file for nft can flush the tables of iptables-nft too.
        is_replaced = table.tool == tool or (tool == "nft" and not table.is_legacy)
        if is_replaced and _enables_traffic(table):
            reason = (
                f"applying the network may run `{hook.command.argv[0]}` in this hook, whose file was not "
                f"collected; check that it contains the running rules of {name}"
            )
            yield AssumptionCode.UNSAVED_SETTING.assumption(
                file=hook.file.name, line=hook.line.number, reason=reason
            )
            return


def _enables_traffic(table: Table) -> bool:
    """Return whether a table has an exception to a drop, or a rule that alters packets, as NAT does."""
    actions: set[RuleAction] = set()
    for chain in table.chains.values():
        actions.update(rule.action for rule in chain.rules)
        if chain.hook and not chain.accepts:
            actions.add(RuleAction.DROP)
    has_exception = RuleAction.DROP in actions and not actions.isdisjoint(
        {RuleAction.ACCEPT, RuleAction.RETURN}
    )
    return has_exception or not actions.isdisjoint({RuleAction.UNKNOWN, RuleAction.SET_MARK})


def _collected_file(host: str, path: str, site: Site) -> Member | None:
    for member in (*site.edited_rule_files, *all_files(site.inputs)):
        if member.snapshot and member.path == path and is_same_host(member.host, host, site):
            return member
    return None


def _with_hook_rules(text: str, hooks: Sequence[StartupCommand]) -> str:
    """Return a rule file that also contains the rules which some hooks add, in any order."""
    for _, line, command in hooks:
        if line.is_certain and command.chain is not None and command.verb in {Verb.ADD, Verb.INSERT}:
            insertion, _ = command.chain.insert_rule(shlex.join(command.arguments))
            text = with_inserted_rule(text, shlex.join(insertion.argv)) or text
    return text

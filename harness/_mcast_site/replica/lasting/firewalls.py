"""Finds the program that manages a firewall rule, and writes each repair for that program."""

from collections.abc import Sequence
from dataclasses import replace

from _mcast.engine.netns.workloads.paths import Path
from _mcast_site.model.firewall import RuleLine, reaching_hooks
from _mcast_site.model.openings import Manager, Opening, ufw_commands
from ..kernel_state.model import (
    DeviceChange,
    Exemption,
    LastingChange,
    SettingOwner,
    Suspect,
    rules_in_same_table,
)
from . import firewalld, proxmox
from .nodes import RecordedNode


def lasting_repairs(
    node: RecordedNode, peers: Sequence[RecordedNode], suspect: Suspect, paths: Sequence[Path]
) -> list[DeviceChange]:
    """Return the repairs of a firewall rule with the changes for its manager, the narrowest first."""
    repairs = suspect.repairs(paths) if suspect.repairs else ()
    listing = node.state.listings.get(suspect.file, ())
    at_cited_line = [listed for listed in listing if listed.line == suspect.line]
    if not at_cited_line:
        return list(repairs)
    rule = at_cited_line[0]
    table = rules_in_same_table(rule, listing)
    manager = _manager(rule, table)
    if manager is None:
        return list(repairs)
    hooks = reaching_hooks(rule, table)
    changes = []
    if manager is Manager.FIREWALLD and hooks == {"input"}:
        changes += firewalld.move_interface(node, peers, rule, suspect, paths)
    for change in repairs:
        # A repair with a summary bypasses a translation. Other traffic may need the rule, so it stays.
        if change.summary:
            lasting = _general_advice(manager)
        elif manager is Manager.FAIL2BAN and change.exemption is not None:
            text = f"exempt the peers from the bans in {rule.chain}; {manager.note}"
            lasting = replace(_general_advice(manager), text=text, owner=SettingOwner.FAIL2BAN)
        else:
            specific = _for_manager(manager, node, rule, hooks, change.exemption, paths)
            lasting = specific or _general_advice(manager)
        changes.append(replace(change, lasting=lasting))
    return changes


def _for_manager(
    manager: Manager,
    node: RecordedNode,
    rule: RuleLine,
    hooks: set[str],
    exemption: Exemption | None,
    paths: Sequence[Path],
) -> LastingChange | None:
    """Express a repair in the program that manages a rule. Return None if that is not possible."""
    direction = _direction(hooks)
    if manager is Manager.PROXMOX and direction:
        return proxmox.open_firewall(node, rule, exemption, paths)
    if exemption is None:
        return None
    if manager is Manager.FIREWALLD and direction == "in":
        return firewalld.open_zone(node, rule, exemption, paths)
    if manager is Manager.UFW and direction:
        return _ufw(rule, exemption, direction)
    if manager is Manager.DOCKER and hooks == {"forward"}:
        return _docker(exemption)
    return None


def _direction(hooks: set[str]) -> str:
    """Return "in" or "out" if only the input or only the output hook reaches a rule, and otherwise ""."""
    if hooks == {"input"}:
        return "in"
    if hooks == {"output"}:
        return "out"
    return ""


def _general_advice(manager: Manager) -> LastingChange:
    undone_by = "a reboot or the next update of these rules"
    return LastingChange(text=manager.note, owner=SettingOwner.OTHER_PROGRAM, undone_by=undone_by)


def _manager(rule: RuleLine, table: Sequence[RuleLine]) -> Manager | None:
    """Return the program that would overwrite a change to the rule's chain."""
    names = _identifying_names(rule, table)
    for manager in Manager:
        if manager.owns_any(names):
            return manager
    return None


def _identifying_names(rule: RuleLine, table: Sequence[RuleLine]) -> list[str]:
    """Return the names of the table and the chains that can reveal which program has created a rule."""
    names = [rule.table, rule.chain]
    is_policy = not rule.is_rule
    for line in table:
        # A policy belongs to the program whose chains the base chain calls.
        precedes_policy = is_policy and line.chain == rule.chain
        if line is rule or precedes_policy:
            targets = [chain for _family, _table, chain in line.targets]
            # fail2ban only adds its jails to the rules of others, and never sets a policy.
            names += [chain for chain in targets if line is rule or not Manager.FAIL2BAN.owns_any([chain])]
        # The chains of security groups are only recognisable by their callers.
        is_caller = rule.place in line.targets
        if is_caller and Manager.PROXMOX.owns_any([line.chain]):
            names.append(line.chain)
    return names


def _ufw(rule: RuleLine, exemption: Exemption, direction: str) -> LastingChange:
    """Add rules with ufw if they can precede the responsible rule, and otherwise edit before.rules."""
    change = LastingChange(
        text="add rules to ufw", owner=SettingOwner.UFW, undone_by="a reboot or `ufw reload`"
    )
    precedes_user_rules = "-before-" in rule.chain or rule.chain.endswith("-not-local")
    needs_raw_rules = any(opening.message_types or opening.is_fragment for opening in exemption.openings)
    if not precedes_user_rules and not needs_raw_rules:
        commands: list[str] = []
        for opening in exemption.openings:
            commands += _ufw_allow_commands(opening, direction)
        return replace(change, lines=tuple(commands))
    suffix = "6" if rule.family == "ip6" else ""
    path = f"/etc/ufw/before{suffix}.rules"
    chain = f"ufw{suffix}-before-{direction}put"
    return replace(
        change,
        text=f"add these lines to {path}, before the other rules of {chain}, and run `ufw reload`",
        lines=_file_rules(exemption, chain),
        path=path,
    )


def _ufw_allow_commands(opening: Opening, direction: str) -> list[str]:
    """Return the ufw commands for an opening, one for each of its addresses."""
    # ufw knows few protocols by name, so a protocol without ports is accepted by address.
    base = replace(opening, protocol=opening.protocol if opening.ports else 0, sources=(), destinations=())
    parts = [replace(base, sources=(address,)) for address in opening.sources]
    parts = parts or [replace(base, destinations=(address,)) for address in opening.destinations]
    return [ufw_commands(part, direction)[0] for part in parts or [opening]]


def _file_rules(exemption: Exemption, chain: str) -> tuple[str, ...]:
    """Return the lines of a rule file that make an exemption in a chain."""
    address = exemption.chain._replace(chain=chain)
    return tuple(address.file_rule(match) for match in exemption.matches)


def _docker(exemption: Exemption) -> LastingChange | None:
    """Move an exemption to the chain DOCKER-USER. Return None unless it is in iptables' filter table."""
    if exemption.chain.tool == "nft" or exemption.chain.table != "filter":
        return None
    chain = exemption.chain._replace(chain="DOCKER-USER")
    commands = []
    for match in exemption.matches:
        insertion, _undo = chain.insertion(match)
        commands.append(str(insertion))
    return LastingChange(
        text="accept the traffic in the chain DOCKER-USER whenever Docker starts",
        lines=tuple(commands),
        owner=SettingOwner.DOCKER,
        note="Docker does not save this chain, so run the commands from ExecStartPost of docker.service",
    )

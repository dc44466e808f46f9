"""Make firewall commands permanent in the rule files of iptables, nftables, ufw and Proxmox VE."""

import re
import shlex
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise

from _mcast.net.protocols.firewall.rules import FirewallRule, UnmodelledEffect
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import firewalld_item
from _mcast_site.ingest.edited_archives import discarded_rules, find_changed_listing
from _mcast_site.ingest.host_inputs import network_files
from _mcast_site.ingest.included_rules import INCLUDED_FILE, included_files
from _mcast_site.ingest.live_commands import LIVE_FIREWALL, insert_first, with_inserted_rule
from _mcast_site.ingest.outputs.firewall.nft_scripts import INCLUDE
from _mcast_site.ingest.rule_files import rule_files
from _mcast_site.model.firewall import RuleLine, parse_rule_lines
from _mcast_site.model.openings import NOTRACK_TABLE, ChainAddress, Manager, parse_insertion
from _mcast_site.model.ufw_files import UFW_FILES, first_chain
from .files import NoPatchError, PlannedFiles
from .hooks import hook_rules, override_dropping_hooks
from .network_settings import Argv

RULE_FILES = {
    "nft": r"/etc/(?:(?:sysconfig/)?nftables\.conf|nftables/.+)",
    "iptables": r"/etc/(?:iptables/rules\.v4|sysconfig/iptables)",
    "ip6tables": r"/etc/(?:iptables/rules\.v6|sysconfig/ip6tables)",
    "ebtables": r"/etc/sysconfig/ebtables",
}
"""Matches the files from which each tool loads its rules at boot."""
CLUSTER_FILE, HOST_FILE = "/etc/pve/firewall/cluster.fw", "/etc/pve/local/host.fw"
_UFW_DIRECTION = re.compile(r"(?:ufw6?-[\w-]+-)?(in|out)put")
_PROXMOX_OPTIONS = ("--source", "--dest", "--proto", "--dport", "--sport")


def is_firewall_file(path: str) -> bool:
    """Return whether a path on a host is that of a rule file, or of a file of firewalld or Proxmox VE."""
    is_rule_file = any(re.fullmatch(pattern, path) for pattern in RULE_FILES.values())
    return is_rule_file or path.endswith(".fw") or bool(firewalld_item(path))


def patch_rule_file(files: PlannedFiles, host: str, argv: Argv) -> None:
    """Add the rule that an nft or iptables command inserts to the file of its chain. Raises NoPatchError.

    If only the running host has the chain, the command itself becomes a part of the fix. It also
    accompanies the edit of a file that should not be reloaded.
    """
    if argv[:2] == ["nft", "add"] and argv[4:5] == [NOTRACK_TABLE]:
        _append_nft_command(files, host, argv)
        return
    insertion = parse_insertion(argv)
    if insertion is None:
        raise NoPatchError(f"no file setting is known for `{shlex.join(argv)}`")
    address, added = insertion
    tool, _family, table, chain = address
    is_filter = tool in UFW_FILES and table == "filter"
    direction = _UFW_DIRECTION.fullmatch(chain.lower())
    if is_filter and direction and _ufw_file(files, host, tool):
        _patch_ufw_file(files, host, tool, direction[1], added)
        override_dropping_hooks(files, host, argv, is_saved=False)
        return
    for manager in Manager:
        # Unlike the other programs, fail2ban leaves a foreign rule in its chain until the jail stops.
        if manager.owns_any([table, chain]) and manager is not Manager.FAIL2BAN:
            raise NoPatchError(manager.note)
    command = shlex.join(argv)
    members = files.of_host(host)
    if any(each.path == LIVE_FIREWALL and command in files.text(each).splitlines() for each in members):
        return
    listing = find_changed_listing(members, command)
    for member in _rule_files(files, host, tool):
        if text := with_inserted_rule(files.text(member), command):
            files.update(member, text, host)
            if listing is not None and _avoids_reload(files, member, listing, address):
                files.add_live_commands(host, LIVE_FIREWALL, [command])
            override_dropping_hooks(files, host, argv, is_saved=True)
            return
    # The absence of a rule file shows nothing if the archive lacks the host's other configuration too.
    # A hook would restore a translation at boot, so its bypass must be saved.
    if not network_files(members) or listing is None or "--notrack" in argv:
        raise NoPatchError(f"no file in the input loads the {tool} chain {chain} of {host}")
    is_saved = tool == "nft" and _patch_included_file(files, host, command, listing, address)
    files.add_live_commands(host, LIVE_FIREWALL, [command])
    override_dropping_hooks(files, host, argv, is_saved=is_saved)


def _patch_included_file(
    files: PlannedFiles, host: str, command: str, listing: Member, address: ChainAddress
) -> bool:
    """Save a live rule in the included file with which its chain starts. Return False if there is none."""
    for member in included_files(files.of_host(host)):
        text = with_inserted_rule(files.text(member), command)
        if text and _starts_chain(member, listing, address):
            files.update(member, text, host)
            return True
    return False


def _append_nft_command(files: PlannedFiles, host: str, argv: Argv) -> None:
    """Add a command that builds a separate table to the nft file with the NAT rules. Raises NoPatchError."""
    for member in _rule_files(files, host, "nft"):
        lines = files.text(member).splitlines()
        rules = [rule for line in parse_rule_lines("nft", lines) for rule in line.parsed]
        if any(rule.effect is UnmodelledEffect.TRANSLATES for rule in rules):
            files.update(member, "\n".join((*_with_nft_object(lines, argv), "")), host)
            return
    raise NoPatchError(f"no file in the input loads the NAT rules of {host}")


def _with_nft_object(lines: Sequence[str], argv: Argv) -> list[str]:
    """Add a table to the end of a file, a chain to the last table, or a rule to the last chain."""
    match argv[2:]:
        case ["table", family, table]:
            return [*lines, f"table {family} {table} {{", "}"]
        case ["chain", _, _, chain, definition]:
            body = f"\t\t{definition.strip('{ }')} policy accept;"
            return [*lines[:-1], f"\tchain {chain} {{", body, "\t}", *lines[-1:]]
        case _:
            return [*lines[:-2], "\t\t" + " ".join(argv[6:]), *lines[-2:]]


def _avoids_reload(files: PlannedFiles, file: Member, listing: Member, address: ChainAddress) -> bool:
    """Return whether a reload would load unknown files, or discard unsaved rules.

    In ``listing``, the chain at ``address`` already starts with the new rule.
    """
    if any(map(INCLUDE.match, file.text().splitlines())):
        # An included file that puts its rules first would also precede the new rule at the next boot.
        return _starts_chain(file, listing, address)
    return any(discarded_rules(files.site, file))


def _starts_chain(file: Member, listing: Member, address: ChainAddress) -> bool:
    """Return whether the first rule of a chain in a file follows the new rule in a listing."""
    saved = parse_rule_lines(address.tool, file.text().splitlines())
    running = parse_rule_lines(address.tool, listing.text().splitlines())
    return _chain_rules(saved, address)[:1] == _chain_rules(running, address)[1:2]


def _chain_rules(lines: Sequence[RuleLine], address: ChainAddress) -> list[FirewallRule]:
    """Return the rules of an nft chain in a form that does not depend on their notation."""
    rules: list[FirewallRule] = []
    for line in lines:
        if line.is_rule and line.place == address[1:] and not line.text.startswith("#"):
            rules += (replace(rule, text="") for rule in line.parsed)
    return rules


def patch_ufw(files: PlannedFiles, host: str, argv: Argv) -> None:
    """Add the rule of a ``ufw prepend allow`` command to the file that ufw loads first. Raises NoPatchError.

    ufw generates user.rules from the comments in that file, which an archive does not contain.
    """
    options = dict(pairwise(argv))
    if argv[1:3] != ["prepend", "allow"]:
        raise NoPatchError(Manager.UFW.note)
    direction, words = options["allow"], []
    port_option = "--sport" if "from" in options else "--dport"
    names = {"on": f"-{direction[0]}", "from": "-s", "to": "-d", "proto": "-p", "port": port_option}
    for keyword, option in names.items():
        if options.get(keyword, "any") != "any":
            words += [option, options[keyword]]
    addresses = [options[keyword] for keyword in ("from", "to") if options.get(keyword, "any") != "any"]
    cluster = files.site.cluster
    addresses += [node.address for node in cluster.nodes] if cluster else []
    tool = "ip6tables" if addresses and ":" in addresses[0] else "iptables"
    _patch_ufw_file(files, host, tool, direction, shlex.join((*words, "-j", "ACCEPT")))


def _ufw_file(files: PlannedFiles, host: str, tool: str) -> Member | None:
    return next((member for member in files.of_host(host) if member.path == UFW_FILES[tool]), None)


def _patch_ufw_file(files: PlannedFiles, host: str, tool: str, direction: str, rule: str) -> None:
    member, chain = _ufw_file(files, host, tool), first_chain(tool, direction)
    lines = files.text(member).split("\n") if member else []
    own = [line for line in parse_rule_lines(tool, lines) if line.place[1:] == ("filter", chain)]
    if member is None or not own:
        raise NoPatchError(f"the input lacks {UFW_FILES[tool]} of {host}; run mcast collect again")
    added = ChainAddress(tool, "", "filter", chain).file_line(rule)
    files.update(member, "\n".join(insert_first(lines, own, added)), host)


def _rule_files(files: PlannedFiles, host: str, tool: str) -> list[Member]:
    def is_rule_file(member: Member) -> bool:
        if member.snapshot and INCLUDED_FILE.fullmatch(member.path):
            return False  # It may be an unused example.
        if member.command or member.snapshot or member.device_path:
            return re.fullmatch(RULE_FILES[tool], member.device_path) is not None
        # A separate file counts as a rule file if it contains nothing but rules of the tool.
        file = files.site.parser.file(member)
        return any(each.tool == tool and each.lines == file.lines for each in rule_files(file))

    return list(filter(is_rule_file, files.of_host(host)))


def locate_rule(files: PlannedFiles, host: str, chain: str, running: FirewallRule) -> str:
    """Return a phrase for the hook or the line of a rule file that creates a rule, or an empty string."""
    for member, line in _boot_rules(files, host):
        if line.chain != chain:
            continue
        for rule in line.parsed:
            # The kernel lists the conditions in its own order.
            has_same_match = set(rule.conditions) == set(running.conditions)
            if has_same_match and (rule.action, rule.effect) == (running.action, running.effect):
                return f"line {line.line} of {member.device_path or member.name}"
    return ""


def _boot_rules(files: PlannedFiles, host: str) -> Iterator[tuple[Member, RuleLine]]:
    yield from hook_rules(files, host)
    for tool in RULE_FILES:
        for member in _rule_files(files, host, tool):
            for line in parse_rule_lines(tool, files.text(member).split("\n")):
                yield member, line


def proxmox_rule(argv: Argv) -> str:
    """Return the line of host.fw for the rule that a ``pvesh create`` command adds."""
    options = dict(pairwise(argv))
    words = [options["--type"].upper(), options["--action"]]
    for option in _PROXMOX_OPTIONS:
        if option in options:
            words += ["-p" if option == "--proto" else option.removeprefix("-"), options[option]]
    return " ".join(words)


def patch_proxmox_file(files: PlannedFiles, host: str, rules: Sequence[str], path: str = "") -> None:
    """Add rules at the top of all copies of cluster.fw, or else of a host's host.fw. Raises NoPatchError."""
    shared = [member for member in files.members if member.name.endswith("cluster.fw")]
    own = [member for member in files.of_host(host) if member.name.endswith("host.fw")]
    if path == CLUSTER_FILE:
        targets = shared
    elif own:
        targets = own[:1]
    else:
        siblings = [member for member in files.of_host(host) if member.device_path]
        targets = [files.add(siblings[0], HOST_FILE)] if shared and siblings else []
    if not targets:
        raise NoPatchError("the input has no files of the Proxmox VE firewall")
    for member in targets:
        lines = files.text(member).splitlines()
        headings = [index for index, line in enumerate(lines) if line.strip().upper().startswith("[RULES]")]
        if not headings:
            lines += ["", "[RULES]"] if lines else ["[RULES]"]
        position = headings[0] + 1 if headings else len(lines)
        # Several nodes ask for the same rules in the shared file.
        present = lines[position : position + len(rules) + 1]
        lines[position:position] = [rule for rule in rules if rule not in present]
        files.update(member, "\n".join(lines) + "\n", host)

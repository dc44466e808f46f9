"""The instructions for the steps that change a firewall.

A rule file and the listing of its loaded rules differ in many details. A step therefore records the listing
in the command that loads the rules, and its check compares the current listing with that record.
"""

import posixpath
import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from _mcast.secrets import HIDDEN, redact_rules
from _mcast_site.ingest.configs.linux.firewalld_files import ConfigFile, InvalidFileError, parse_file
from _mcast_site.ingest.edited_archives import saves_live_rules
from _mcast_site.ingest.included_rules import INCLUDED_FILE
from _mcast_site.ingest.live_commands import LIVE_FIREWALL
from _mcast_site.ingest.node_firewalls.files import FirewallFiles
from _mcast_site.ingest.outputs.firewall.nft_scripts import FLUSH_RULESET
from _mcast_site.model.firewall import Table
from _mcast_site.model.host_files import HostFile
from _mcast_site.model.ufw_files import UFW_FILES
from ..ordering.proxmox import writing_node
from ..ordering.steps import StepTransition
from .cluster.firewall_service import NFTABLES_SERVICE, FirewallService, firewall_service
from .file_steps import Loading, changed_files, file_instructions
from .files import FileChange, quote
from .kernel_checks import lacks, shows
from .live_commands import live_firewall_instructions
from .model import Instructions, ShellFunction, manual_block
from .shell import define

_PROXMOX_FOLDER, _FIREWALLD_FOLDER = "/etc/pve/", "/etc/firewalld/"
_IPTABLES_TOOLS = ("iptables", "ip6tables")
_APPENDED_RULE = re.compile(r"(?:\[\d+:\d+\] )?-A (.*)")
_CHANGING_SET = r"\b(?:dynamic|timeout|meter)\b"
_FIREWALLD_FOLDERS = {"zones": "zone", "services": "service", "ipsets": "ipset", "policies": "policy"}
_ZONE_QUERIES = {
    "service": "{name}",
    "port": "{port}/{protocol}",
    "protocol": "{value}",
    "source": "{address}",
}
"""The elements of a zone that firewall-cmd can query, each with the format of its value."""
_MAX_QUERIES = 4
_CHECK_RULES = ShellFunction(
    usage="check_rules RECORD: fail unless the input equals the rules that the step listed after loading.",
    source='check_rules() { cmp -s - "$1" || '
    '{ echo "the loaded rules are not those of the new files" >&2; false; }; }',
)


def firewall_instructions(transition: StepTransition) -> Instructions:
    """Return the instructions for a step that only changes firewalls."""
    instructions = Instructions()
    before, after = transition.before, transition.after
    devices = [operation.device for operation in transition.step.operations]
    for name in dict.fromkeys(devices):
        if name:
            node, old, new = name, before.firewalls.get(name), after.firewalls.get(name)
        else:  # An operation without a device changes cluster.fw, which any quorate node can write.
            node, old, new = writing_node(before), before.shared_firewall, after.shared_firewall
        part = _node_instructions(node, old, new, firewall_service(after, node))
        instructions = instructions.then(part)
    return instructions


def _node_instructions(
    node: str, old: FirewallFiles | None, new: FirewallFiles | None, service: FirewallService
) -> Instructions:
    """Return the instructions for the changed firewall files of a node, grouped by their tools."""
    old_files = old.originals if old else ()
    new_files = new.originals if new else ()
    live = live_firewall_instructions(node, old_files, new_files)
    changes = [change for change in changed_files(old_files, new_files) if change.path != LIVE_FIREWALL]
    obstacles = () if live.commands else tuple(_uninstalled_tables(node, old, new, changes))
    if not changes and not live.commands:
        return _without_file_changes(node, obstacles)

    saved_files, rule_files, firewalld_files, proxmox_files = [], [], [], []
    for change in changes:
        if change.path in UFW_FILES.values():
            continue
        if change.path.startswith(_FIREWALLD_FOLDER):
            firewalld_files.append(change)
        elif change.path.startswith(_PROXMOX_FOLDER):
            proxmox_files.append(change)
        elif _is_only_saved(change, old_files, new_files):
            saved_files.append(change)
        else:
            rule_files.append(change)
    instructions = replace(live, obstacles=obstacles)
    if saved_files:
        instructions = _saving_instructions(node, saved_files, new_files).then(instructions)
    if rule_files:
        instructions = instructions.then(_rule_instructions(node, rule_files, old_files, new_files))
    if ufw_files := [change for change in changes if change.path in UFW_FILES.values()]:
        instructions = instructions.then(_ufw_instructions(node, ufw_files, old_files, new_files))
    if firewalld_files:
        instructions = instructions.then(_firewalld_instructions(node, firewalld_files))
    if proxmox_files:
        instructions = instructions.then(_proxmox_instructions(node, proxmox_files, service))
    return instructions


def _is_only_saved(change: FileChange, old: Sequence[HostFile], new: Sequence[HostFile]) -> bool:
    """Return whether the versions of a rule file differ only in the live rules of one of them."""
    before, after = change.old or "", change.new or ""
    for files, original, edited in ((new, before, after), (old, after, before)):
        for file in files:
            if file.path == LIVE_FIREWALL and saves_live_rules(change.path, original, edited, file.settings):
                return True
    return False


def _without_file_changes(node: str, obstacles: tuple[str, ...]) -> Instructions:
    """Return the manual instruction for a node whose firewall files stay the same."""
    if obstacles:
        action = f"Change the firewall of {node} by hand."
    else:
        action = f"Nothing changes, because no firewall file of {node} differs."
    return Instructions(commands=(manual_block([node], action),), obstacles=obstacles)


def _uninstalled_tables(
    node: str, old: FirewallFiles | None, new: FirewallFiles | None, changes: Sequence[FileChange]
) -> Iterator[str]:
    """Yield an obstacle if the rules of a table differ, although no changed file contains the table."""
    paths = {change.path for change in changes}
    # A changed file of a front end or a flush explains any difference between the listings.
    if any(path.startswith((_PROXMOX_FOLDER, _FIREWALLD_FOLDER)) for path in paths):
        return
    installed_files = []
    for firewall in (old, new):
        if firewall is not None:
            installed_files += [file for file in firewall.originals if file.path in paths]
    if any(_flushes(file) for file in installed_files):
        return

    before, after = _rules_by_table(old), _rules_by_table(new)
    tables_without_file = {*before, *after} - _tables(installed_files).keys()
    for table in sorted(tables_without_file):
        if before.get(table) != after.get(table):
            yield (
                f"the table {' '.join(table)} of {node} changes only in a listing; put both versions of its "
                f"rule file in {node}/etc/, such as {node}/etc/iptables/rules.v4 or {node}/etc/nftables.conf"
            )
            return


def _rules_by_table(firewall: FirewallFiles | None) -> dict[tuple[str, str], list[str]]:
    """Return the words of each table, so that a comparison ignores their layout."""
    if firewall is None:
        return {}
    words: dict[tuple[str, str], list[str]] = {}
    for table in firewall.tables:
        words.setdefault(table.key, []).extend(table.text.split())
    return words


def _recorded(listing: str, record: str) -> tuple[str, list[str]]:
    """Return the command that records the loaded rules, and the check that compares them."""
    return f"{listing} > {record}", [*define(_CHECK_RULES), f"{listing} | check_rules {record}"]


# --- Proxmox VE and firewalld -------------------------------------------------------------------------------


def _proxmox_instructions(node: str, changes: Sequence[FileChange], service: FirewallService) -> Instructions:
    # The daemon reads the files every 10 s. Its status ends in "(pending changes)" until it has applied them.
    loading = Loading(
        after=["sleep 11  # pve-firewall applies the files every 10 s"],
        probe="command -v pve-firewall",
    )
    checks = [lacks("(pending changes)", "pve-firewall status")]
    if service is NFTABLES_SERVICE:
        # This daemon has no status command. It needs up to 5 s more after pve-firewall has handed over.
        loading = replace(loading, after=["sleep 16  # the firewall applies the files within 15 s"])
        checks = [service.is_running]
    return file_instructions(node, changes, forward=loading, backward=loading, checks=checks)


def _ufw_instructions(
    node: str, changes: Sequence[FileChange], old: Sequence[HostFile], new: Sequence[HostFile]
) -> Instructions:
    """Return the instructions that install the first rule files of ufw, and check for the added rules."""
    checks = []
    for tool, path in UFW_FILES.items():
        versions = ([file for file in files if file.path == path] for files in (old, new))
        checks += _rule_queries(tool, *versions)[:_MAX_QUERIES]
    loading = Loading(after=["ufw reload"], probe="ufw status")
    return file_instructions(node, changes, forward=loading, backward=loading, checks=checks)


def _firewalld_instructions(node: str, changes: Sequence[FileChange]) -> Instructions:
    """Return the instructions that install files of firewalld, reload it, and check its loaded settings."""
    listings = []
    queries: list[str] = []
    for change in changes:
        relative_path = change.path.removeprefix(_FIREWALLD_FOLDER)
        folder, name = posixpath.split(relative_path.removesuffix(".xml"))
        listings.append(_firewalld_listing(folder, name))
        if folder == "zones" and change.new is not None:
            queries += _zone_queries(change, zone=name)

    # NetworkManager assigns interfaces to zones at any time.
    listing = f"{_command_group(dict.fromkeys(listings))} | sed '/ interfaces:/d; s/ (active)//'"
    recording, comparison = _recorded(listing, record=f"{changes[0].backup}/loaded")
    probe = "firewall-cmd --state"
    return file_instructions(
        node,
        changes,
        forward=Loading(
            probe=probe, after=["firewall-cmd --check-config", "firewall-cmd --reload"], records=[recording]
        ),
        backward=Loading(probe=probe, after=["firewall-cmd --reload"]),
        checks=[*queries[:_MAX_QUERIES], *comparison],
    )


def _firewalld_listing(folder: str, name: str) -> str:
    """Return the command that lists the loaded settings of a file in /etc/firewalld."""
    if folder in _FIREWALLD_FOLDERS:
        # Without its file, an object returns to its default or no longer exists.
        return f"firewall-cmd --info-{_FIREWALLD_FOLDERS[folder]}={quote(name)} 2>&1 || true"
    if name == "direct":
        return "firewall-cmd --direct --get-all-rules"
    return "firewall-cmd --get-default-zone"


def _zone_queries(change: FileChange, zone: str) -> Iterator[str]:
    """Yield a check for each entry that a zone gains or loses."""
    old, new = _zone_entries(change.old), _zone_entries(change.new)
    gained_or_lost = old ^ new
    for entry in sorted(gained_or_lost):
        answer = "yes" if entry in new else "no"
        yield shows(answer, f"firewall-cmd --zone={quote(zone)} --query-{entry}")


def _zone_entries(text: str | None) -> set[str]:
    """Return the entries of a zone file that firewall-cmd can query. A missing or invalid file has none."""
    zone_file = ConfigFile(item="", name="", text=text or "")
    try:
        elements = list(parse_file(zone_file).all(*_ZONE_QUERIES))
    except InvalidFileError:
        return set()
    entries = set()
    for element in elements:
        with suppress(KeyError):  # A source may be a MAC address or an IP set.
            argument = _ZONE_QUERIES[element.tag].format_map(element.attributes)
            entries.add(f"{element.tag}={quote(argument)}")
    return entries


# --- nftables and iptables ----------------------------------------------------------------------------------


def _rule_instructions(
    node: str, changes: Sequence[FileChange], old: Sequence[HostFile], new: Sequence[HostFile]
) -> Instructions:
    """Return the instructions that test, install and load the rule files of nftables and iptables."""
    paths = {change.path for change in changes}
    all_old_files = _files_to_load(old, others=new, paths=paths)
    all_new_files = _files_to_load(new, others=old, paths=paths)
    validation: list[str] = []
    loads: list[str] = []
    records: list[str] = []
    undo_loads, checks = [], []
    for tool in ("nft", *_IPTABLES_TOOLS):
        old_files, new_files = _of_tool(all_old_files, tool), _of_tool(all_new_files, tool)
        loading, tool_checks = _tool_loading(tool, old_files, new_files, changes)
        validation += loading.validation
        loads += loading.after
        records += loading.records
        checks += tool_checks
        undo_loads += _load_commands(tool, old=new_files, new=old_files, staged={})
    forward = Loading(validation=validation, after=loads, records=records)
    backward = Loading(after=undo_loads)
    return file_instructions(node, changes, forward, backward, checks)


def _saving_instructions(node: str, changes: Sequence[FileChange], new: Sequence[HostFile]) -> Instructions:
    """Return the instructions that test and install some rule files, but do not load them."""
    staged = {change.path: f"{change.backup}/new" for change in changes}
    # An included file cannot be tested alone, because it may use the definitions of other files.
    files = [file for file in new if file.path in staged and not INCLUDED_FILE.fullmatch(file.path)]
    validation: list[str] = []
    for tool in ("nft", *_IPTABLES_TOOLS):
        validation += _load_commands(tool, (), _of_tool(files, tool), staged)
    notes = ("The file is not reloaded, so the other running rules stay in place.",)
    return file_instructions(node, changes, Loading(validation=validation, notes=notes), Loading(), ())


def _tool_loading(
    tool: str, old: Sequence[HostFile], new: Sequence[HostFile], changes: Sequence[FileChange]
) -> tuple[Loading, list[str]]:
    """Return the commands that test and load the files of one tool, and the checks of the loaded rules."""
    loads = _load_commands(tool, old, new, staged={})
    if not loads:
        return Loading(), []
    staged_copies = {change.path: f"{change.backup}/new" for change in changes}
    validation = _load_commands(tool, old, new, staged=staged_copies)

    record = f"{changes[0].backup}/loaded-{tool}"
    recording, comparison = _recorded(_listing(tool, old, new), record)
    queries = _rule_queries(tool, old, new)[:_MAX_QUERIES]
    return Loading(validation=validation, after=loads, records=[recording]), [*queries, *comparison]


def _flushes(file: HostFile) -> bool:
    """Return whether a file deletes the whole rule set of nftables."""
    return any(map(FLUSH_RULESET.fullmatch, file.settings))


def _files_to_load(files: Sequence[HostFile], others: Sequence[HostFile], paths: set[str]) -> list[HostFile]:
    """Return the changed rule files of a version, and the files whose rules these would delete.

    ``others`` holds the files of the other version, and ``paths`` names the changed files.
    """
    changed = [file for file in (*files, *others) if file.path in paths]
    replaced_tables = _tables(changed)
    is_flushed = any(_flushes(file) for file in changed)
    selected = []
    for file in files:
        shares_table = any(table.key in replaced_tables for table in file.tables)
        loses_rules = shares_table or (is_flushed and bool(file.tables))
        if file.path in paths or (loses_rules and file.path not in UFW_FILES.values()):
            selected.append(file)
    # A file that flushes the rule set must come first, or it would delete the rules of the others.
    return sorted(selected, key=lambda file: not _flushes(file))


def _of_tool(files: Sequence[HostFile], tool: str) -> list[HostFile]:
    """Return the files that a tool loads. A file for nftables may have only a flush, and no table."""
    selected = []
    for file in files:
        has_table_of_tool = any(table.tool == tool for table in file.tables)
        is_nft_flush = tool == "nft" and _flushes(file)
        if has_table_of_tool or is_nft_flush:
            selected.append(file)
    return selected


def _tables(files: Sequence[HostFile]) -> dict[tuple[str, str], Table]:
    """Return the tables of some files by their family and name."""
    tables = {}
    for file in files:
        for table in file.tables:
            tables[table.key] = table
    return tables


def _program(tool: str, files: Sequence[HostFile]) -> str:
    """Return the variant of iptables or ip6tables to which the tables of some files belong."""
    tables = _tables(files).values()
    if any(table.is_legacy for table in tables):
        return f"{tool}-legacy"
    return tool


def _load_commands(
    tool: str, old: Sequence[HostFile], new: Sequence[HostFile], staged: dict[str, str]
) -> list[str]:
    """Return the commands that replace the rules of some files, or that test their ``staged`` copies."""
    paths = [quote(staged.get(file.path, file.path)) for file in new]
    if tool == "nft":
        loader = "nft -c -f" if staged else "nft -f"
        return _nft_commands(old, new, paths, loader)
    program = _program(tool, [*old, *new])
    if staged:
        return [f"{program}-restore --test < {path}" for path in paths]
    commands = [f"{program}-restore < {path}" for path in paths]
    new_tables = _tables(new)
    for key, table in _tables(old).items():
        _family, name = key
        commands += _cleanup_commands(f"{program} -t {quote(name)}", table, new_tables.get(key))
    return commands


def _cleanup_commands(command: str, old: Table, new: Table | None) -> Iterator[str]:
    """Yield the commands that remove the policies and tables which iptables-restore leaves in place."""
    # The policies come first, because a chain that drops by default would drop everything once flushed.
    for name, chain in old.chains.items():
        drops_by_default = bool(chain.hook) and not chain.accepts
        if not drops_by_default:
            continue
        has_new_policy = new is not None and new.matching(f"^(?::|-P ){name} ")
        if not has_new_policy:
            yield f"{command} -P {quote(name)} ACCEPT"
    if new is None:
        yield f"{command} -F"
        yield f"{command} -X"


def _nft_commands(
    old: Sequence[HostFile], new: Sequence[HostFile], paths: Sequence[str], loader: str
) -> list[str]:
    """Return one transaction that deletes the tables of both versions, because nft appends to a chain."""
    if len(new) == 1 and _flushes(new[0]):  # The file deletes the old tables itself.
        return [f"{loader} {paths[0]}"]
    parts = []
    for family, name in _tables([*old, *new]):
        # Deleting a missing table is an error, whereas adding an existing table is not.
        deletion = f"add table {family} {name}; delete table {family} {name}"
        parts.append(f"echo {quote(deletion)}")
    parts += [f"cat {path}; echo" for path in paths]
    if not parts:
        return []
    return [f"{_command_group(parts)} | {loader} -"]


def _command_group(commands: Iterable[str]) -> str:
    """Return a shell group, which combines the output of some commands."""
    return "{ " + "; ".join(commands) + "; }"


def _listing(tool: str, old: Sequence[HostFile], new: Sequence[HostFile]) -> str:
    """Return a command that lists the tables of both versions, without counters and dynamic entries."""
    files = [*old, *new]
    tables = _tables(files)
    if tool != "nft":
        program = _program(tool, files)
        commands = [f"{program} -t {quote(name)} -S" for _, name in tables]
        # pve-firewall changes its own chains at any time.
        return f"{_command_group(commands)} | sed /PVEFW-/d"
    # The option -s omits the counters, and -t omits the elements of all sets.
    has_changing_set = any(table.matching(_CHANGING_SET) for table in tables.values())
    options = "-st" if has_changing_set else "-s"
    commands = [f"nft {options} list table {quote(family)} {quote(name)} || true" for family, name in tables]
    if not commands:
        commands = ["nft list tables"]
    return f"{_command_group(commands)} 2>&1"


def _rule_queries(tool: str, old: Sequence[HostFile], new: Sequence[HostFile]) -> list[str]:
    """Return the checks that iptables has the added rules. A removed rule may remain in another spelling."""
    if tool == "nft":
        return []
    old_rules = set(_appended_rules(old))
    program = _program(tool, new)
    added_rules = [rule for rule in _appended_rules(new) if rule not in old_rules]
    return [f"{program} {rule}" for rule in added_rules]


def _appended_rules(files: Sequence[HostFile]) -> list[str]:
    """Return the arguments that test for each rule. Rules with free text are omitted."""
    rules = []
    for (_, name), table in _tables(files).items():
        for rule in table.rules:
            match = _APPENDED_RULE.fullmatch(rule.text.strip())
            if match is None or HIDDEN in redact_rules(rule.text):
                continue
            try:
                words = shlex.split(match[1])
            except ValueError:  # A quote is not closed.
                continue
            specification = " ".join(quote(word) for word in words)
            rules.append(f"-t {quote(name)} -C {specification}")
    return rules

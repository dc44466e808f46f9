"""Assign the firewall files and listings of a site to its nodes."""

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import product

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.facts.firewall import AddressSet
from _mcast_site.model.firewall import IP_TOOLS, Table
from _mcast_site.model.host_files import HostFile
from _mcast_site.model.names import source_device
from _mcast_site.model.openings import Manager
from ..bundles import Member, MemberKind
from ..bundles.service_files import PROXMOX_FILE, all_files, firewalld_item, typed_name
from ..configs.linux.firewalld_files import ConfigFile
from ..configs.linux.proxmox.files import FirewallScope, parse_firewall_file
from ..draft.evidence import HostRules
from ..draft.firewall.node_rules import unusable_table
from ..draft.firewall.rule_texts import listing_of
from ..file_parser import InputFile
from ..live_commands import LIVE_FIREWALL
from ..load import Site
from ..outputs.firewall.nft_scripts import INCLUDE
from ..rule_files import loading_tool
from ..service_inputs import FirewalldFolder, is_firewalld_table, read_text
from .files import FIREWALLD, IPTABLES, NFT, PROXMOX, FirewallFiles

_CLUSTER_PATH, _HOST_PATH = "/etc/pve/firewall/cluster.fw", "/etc/pve/local/host.fw"
_USUAL_PATHS = {
    NFT: "/etc/nftables.conf",
    IPTABLES: "/etc/iptables/rules.v4",
    "ip6tables": "/etc/iptables/rules.v6",
}
RULE_FILE = re.compile(
    r"/etc/(?:nftables\.conf|iptables/rules\.v[46]|sysconfig/(?:ip6?tables|nftables\.conf))$"
)
_OTHER_FRONT_END = re.compile(r"(?:^|/)(ufw|shorewall6?)/[^/]+$")
_PROXMOX_CHAIN = "PVEFW-"
_NO_NODE = (
    "these rules belong to no known node and are ignored; put the file in a folder named after its node"
)

type Firewalls = tuple[FirewallFiles | None, Mapping[str, FirewallFiles | None]]
"""A cluster.fw, and the firewall input of each node."""


@dataclass(slots=True, kw_only=True)
class _Input:
    """Everything that the input contains about the firewall of one node."""

    host_file: ConfigFile | None = None
    folder: FirewalldFolder | None = None
    rules: list[HostRules] = field(default_factory=list)
    """The listings, and the rule files that are not part of a snapshot."""
    collected_files: list[Member] = field(default_factory=list)
    rule_files: dict[str, Member] = field(default_factory=dict)
    """The files that a tool can load, by their paths on the node."""
    listed_tools: set[str] = field(default_factory=set)
    """The tools whose loaded rules a snapshot shows, even if there are none."""
    ipsets: dict[str, tuple[str, ...]] = field(default_factory=dict)
    unread: list[Assumption] = field(default_factory=list)
    """The input of front ends that have no compiler. A listing of the kernel's rules supersedes it."""


class SiteFirewalls:
    """The firewall input of a site, by node.

    A listing of the kernel's rules supersedes the files of its tool, unless ``prefer_files`` is true.
    ``shared`` is cluster.fw, and ``unassigned`` reports the input that belongs to no node or is not read.
    """

    def __init__(self, site: Site, nodes: Sequence[str], *, prefer_files: bool = False) -> None:
        self._site, self._prefers_files = site, prefer_files
        self._inputs = {node: _Input() for node in nodes}
        self._unassigned: list[Assumption] = []
        self._parsed = {file.member.name: file for file in site.files}
        self._cluster_files: list[Member] = []
        self._unused_files: list[ConfigFile] = []
        for member in all_files(site.inputs):
            self._add_member(member)
        for rules in site.evidence.rules:
            self._add_rules(rules)
        for member in (*all_files(site.inputs), *site.edited_rule_files):
            self._add_rule_file(member)
        for folder in site.firewalld:
            found = self._inputs.get(folder.owner(nodes))
            if found is None or found.folder is not None:
                self._unassigned.append(folder.assumption(_NO_NODE))
            else:
                found.folder = folder
        self.shared = self._choose_cluster_file()
        self._files = {node: self._select(found) for node, found in self._inputs.items()}
        self.unassigned = tuple(dict.fromkeys(self._unassigned))

    def of(self, node: str) -> FirewallFiles | None:
        """Return the firewall input of a node, or None if the node has none."""
        return self._files.get(node)

    def alternatives(self) -> Iterator[Firewalls]:
        """Yield the selected firewalls, and then those with each pasted, unassigned or differing .fw file."""
        unused = [(file.item, _proxmox_files(file)) for file in self._unused_files]
        clusters = [files for path, files in unused if path == _CLUSTER_PATH]
        yield from ((shared, self._files) for shared in (self.shared, *clusters))
        listed = {node: files for node, files in self._files.items() if files and files.replaces_shared}
        hosts = (dict.fromkeys(self._files, files) | listed for path, files in unused if path == _HOST_PATH)
        yield from product((self.shared, *clusters) if self.shared or not clusters else clusters, hosts)

    def _owner(self, host: str, source: str) -> _Input | None:
        return self._inputs.get(source_device(self._site.aliases.get(host, host), source, self._inputs))

    def _ignore(self, file: str, reason: str) -> None:
        self._unassigned.append(_assume(file, reason))

    def _add_member(self, member: Member) -> None:
        path = typed_name(member)
        if proxmox := PROXMOX_FILE.search(path):
            if proxmox["kind"] == "cluster.fw":
                self._cluster_files.append(member)
            elif proxmox["kind"] == "host.fw":
                self._add_host_file(member, proxmox["node"] or member.host)
            return
        other = _OTHER_FRONT_END.search(path)
        is_collected = member.snapshot is not None
        found = self._owner(member.host, member.name) if other or is_collected else None
        if other:
            reason = f"the files of {other[1]} are not read; add the output of iptables-save or nft"
            folder = member.name.rpartition("/")[0]
            (found.unread if found else self._unassigned).append(_assume(folder, reason))
        elif found is None:
            return
        elif RULE_FILE.search(path) and member.kind is not MemberKind.OUTPUT:
            # An edited file stands for the listing of its rules, and must not be counted twice.
            if member.name not in {edited.name for edited in self._site.edited_rule_files}:
                found.collected_files.append(member)
        elif member.command.startswith((IPTABLES, NFT)):
            found.listed_tools.add(NFT if member.command.startswith(NFT) else IPTABLES)
        elif member.command == "ipset save":
            facts = self._site.parser.output(member).facts
            found.ipsets = {fact.name: fact.entries for fact in facts if isinstance(fact, AddressSet)}

    def _add_rule_file(self, member: Member) -> None:
        path = member.device_path
        file = None if member.command else self._parsed.get(member.name)
        tool = loading_tool(file) if file else ""
        # A file of ufw or an included file is only a part of the rules, so it counts only if it is edited.
        if tool or member in self._site.edited_rule_files or RULE_FILE.search(path):
            host = next((rules.host for rules in file.evidence.rules), "") if file else ""
            if found := self._owner(host or member.host, member.name):
                found.rule_files[path or _USUAL_PATHS[tool]] = member

    def _originals(self, found: _Input) -> Iterator[HostFile]:
        for member in self._site.live_commands:
            if member.path == LIVE_FIREWALL and self._owner(member.host, member.name) is found:
                yield HostFile(path=member.path, name=member.name, text=read_text(member))
        if found.host_file:
            yield HostFile(path=_HOST_PATH, name=found.host_file.name, text=found.host_file.text)
        if found.folder:
            for file in found.folder.files:
                yield HostFile(path=f"/etc/firewalld/{file.item}", name=file.name, text=file.text)
        for path, member in found.rule_files.items():
            listings = [listing_of(rules) for rules in self._site.parser.file(member).evidence.rules]
            tables = [table for listing in listings for table in listing.tables if table.tool in IP_TOOLS]
            yield HostFile(path=path, name=member.name, text=read_text(member), tables=tuple(tables))

    def _add_host_file(self, member: Member, host: str) -> None:
        found = self._owner(host, member.name)
        file = ConfigFile(_HOST_PATH, member.name, read_text(member))
        if found is None:
            self._unused_files.append(file)
            self._ignore(member.name, _NO_NODE)
        elif found.host_file is None:
            found.host_file = file
        elif found.host_file.text.split() != file.text.split():
            self._unused_files.append(file)
            self._ignore(member.name, f"this file differs from {found.host_file.name}, which is used")

    def _add_rules(self, rules: HostRules) -> None:
        if PROXMOX_FILE.search(rules.source) or firewalld_item(rules.source):
            return  # These files are compiled separately.
        if rules.tool == PROXMOX and not rules.is_of_guest:
            self._unused_files.append(_pasted_file(rules))
        found = self._owner(rules.host, rules.source)
        if found is None:
            self._ignore(rules.source, _NO_NODE)
        elif rules.tool in IP_TOOLS:
            found.rules.append(rules)
        else:
            for table in listing_of(rules).tables:
                is_front_end = rules.tool in {PROXMOX, FIREWALLD, "ufw"}
                (found.unread if is_front_end else self._unassigned).extend(unusable_table(table) or ())

    def _choose_cluster_file(self) -> FirewallFiles | None:
        """Return the last cluster.fw that belongs to no host, or else the most common of the copies."""
        texts = {member.name: read_text(member).strip("\n") for member in self._cluster_files}
        if not texts:
            return None
        counts = Counter(texts.values())
        separate = [member for member in self._cluster_files if not member.host]
        chosen = separate[-1] if separate else max(self._cluster_files, key=lambda m: counts[texts[m.name]])
        for name, text in texts.items():
            if text != texts[chosen.name]:
                self._unused_files.append(ConfigFile(_CLUSTER_PATH, name, text))
                self._ignore(name, f"this file differs from {chosen.name}, which is used for all nodes")
        return _proxmox_files(ConfigFile(_CLUSTER_PATH, chosen.name, read_text(chosen)))

    def _select(self, found: _Input) -> FirewallFiles | None:
        """Choose between the listings and the files of each tool."""
        tables = _distinct([table for rules in found.rules for table in listing_of(rules).tables])
        assumptions = [entry for rules in found.rules for entry in rules.assumptions]
        self._unassigned += [] if found.listed_tools else found.unread
        tables = self._with_collected_files(found, tables)
        firewalld = found.folder.files if found.folder else []
        if firewalld and any(map(is_firewalld_table, tables)):
            if self._prefers_files:
                tables = [table for table in tables if not is_firewalld_table(table)]
            else:
                firewalld = []
        elif found.folder and found.folder.is_listed:
            firewalld = []
            if self._prefers_files:
                self._unassigned.append(
                    found.folder.assumption("these files are ignored, because firewalld is not running")
                )
        is_listed = (
            any(map(_is_proxmox_table, tables)) or _proxmox_tool(found.host_file) in found.listed_tools
        )
        replaces_shared = is_listed and not (self._prefers_files and self.shared)
        if is_listed and not replaces_shared:
            tables = list(_without_proxmox_rules(tables))
        host_file = None if replaces_shared else found.host_file
        gaps = list(self._gaps(tables))
        usable = []
        for table in tables:
            unusable = unusable_table(table)
            assumptions += unusable or ()
            gaps += unusable or () if not table.is_complete else ()
            if unusable is None or (unusable and _is_own_bridge_table(table)):
                usable.append(table)
        has_rules = usable or firewalld or host_file or (replaces_shared and self.shared)
        # A rollout must know a file that has no rules yet, unless the file has merely been collected.
        has_file = any(member not in found.collected_files for member in found.rule_files.values())
        if not (has_rules or has_file or assumptions or gaps):
            return None
        configured = [host_file] if host_file else []
        configured += (file._replace(item=f"/etc/firewalld/{file.item}") for file in firewalld)
        files = [(file.item, file.name) for file in configured]
        files += ((self._path_of(table), table.source) for table in usable)
        contents = [(file.item, file.text) for file in configured]
        contents += ((table.tool, table.text) for table in usable)
        contents += (("gap", gap.reason) for gap in gaps)
        plain_tool = NFT if usable and usable[0].tool == NFT else IPTABLES
        words = {word for table in usable for word in table.text.split()} if found.ipsets else set()
        return FirewallFiles(
            tool=PROXMOX if host_file else FIREWALLD if firewalld else plain_tool,
            files=tuple(dict.fromkeys(files)),
            contents=tuple(contents),
            originals=tuple(self._originals(found)),
            replaces_shared=replaces_shared,
            selects_nftables=_proxmox_tool(found.host_file) == NFT,
            proxmox=host_file,
            firewalld=tuple(firewalld),
            tables=tuple(usable),
            ipsets=tuple(
                (name, tuple(sorted(found.ipsets[name]))) for name in sorted(words & {*found.ipsets})
            ),
            assumptions=tuple(assumptions),
            gaps=tuple(gaps),
        )

    def _with_collected_files(self, found: _Input, listed: list[Table]) -> list[Table]:
        """Add the tables in a snapshot's rule files, or replace the listed tables with them."""
        tables = listed
        for member in found.collected_files:
            file = self._parsed[member.name] = self._site.parser.file(member)
            own = [table for rules in file.evidence.rules for table in listing_of(rules).tables]
            keys = {table.key for table in own}
            if not own or (NFT if own[0].tool == NFT else IPTABLES) not in found.listed_tools:
                tables = tables + own
            elif self._prefers_files and keys.isdisjoint(table.key for table in listed):
                self._ignore(member.name, "this file is ignored, because its tables are not loaded")
            elif self._prefers_files:
                tables = [table for table in tables if table.key not in keys] + own
        return tables

    def _path_of(self, table: Table) -> str:
        file = self._parsed.get(table.source)
        if file is not None and file.member.command:
            return file.member.path
        _, folder, rest = table.source.rpartition("/etc/")
        return folder + rest if folder else _USUAL_PATHS[table.tool]

    def _gaps(self, tables: Sequence[Table]) -> Iterator[Assumption]:
        """Yield the lines with which nft scripts include other files."""
        sources = dict.fromkeys(table.source for table in tables if table.tool == NFT)
        files: Iterator[InputFile] = (self._parsed[source] for source in sources if source in self._parsed)
        for file in files:
            for number, text in enumerate(file.lines, start=1):
                if INCLUDE.match(text):
                    yield AssumptionCode.FIREWALL_NOT_PARSED.assumption(
                        file=file.member.name, line=number, reason="the included files are not evaluated"
                    )


def _proxmox_files(file: ConfigFile) -> FirewallFiles:
    return FirewallFiles(
        tool=PROXMOX,
        files=((file.item, file.name),),
        contents=((file.item, file.text.strip("\n")),),
        originals=(HostFile(path=file.item, name=file.name, text=file.text),),
        proxmox=file,
    )


def _pasted_file(rules: HostRules) -> ConfigFile:
    """Return pasted rules as cluster.fw or as host.fw, depending on their content."""
    rows = dict(zip(rules.numbers, rules.lines, strict=True))
    lines = [rows.get(number, "") for number in range(1, max(rows) + 1)]
    cluster, host = (
        parse_firewall_file("", lines, scope) for scope in (FirewallScope.CLUSTER, FirewallScope.HOST)
    )
    is_shared = cluster.aliases or cluster.ipsets or cluster.groups or cluster.options.keys() - host.options
    is_complete = "enable" in cluster.options and len(cluster.problems) <= len(host.problems)
    return ConfigFile(
        _CLUSTER_PATH if is_shared or is_complete else _HOST_PATH, rules.source, "\n".join(lines)
    )


def _is_own_bridge_table(table: Table) -> bool:
    """Return whether the administrator has written an nft bridge table, rather than ebtables or a daemon."""
    family, name = table.key
    if (table.tool, family) != (NFT, "bridge") or not table.is_complete or not table.chains:
        return False
    is_of_ebtables = any(chain.hook and title.isupper() for title, chain in table.chains.items())
    return not is_of_ebtables and not any(manager.owns_any([name]) for manager in Manager)


def _assume(file: str, reason: str) -> Assumption:
    return AssumptionCode.FIREWALL_INPUT.assumption(file=file, reason=reason)


def _distinct(tables: Sequence[Table]) -> list[Table]:
    """Keep the last listing of each iptables table, and remove nft's view of that table."""
    saved = {(table.key, table.is_legacy): table for table in tables if table.tool != NFT}
    native = (table for table in tables if table.tool == NFT)
    return [*saved.values(), *(table for table in native if not any(map(table.is_copy_of, saved.values())))]


def _proxmox_tool(host_file: ConfigFile | None) -> str:
    """Return the tool for which a node compiles the files of Proxmox VE."""
    lines = host_file.text.split("\n") if host_file else ()
    return NFT if parse_firewall_file("", lines, FirewallScope.HOST).selects_nftables else IPTABLES


def _is_proxmox_table(table: Table) -> bool:
    return table.key[1].startswith("proxmox-firewall") or f"{_PROXMOX_CHAIN}INPUT" in table.chains


def _without_proxmox_rules(tables: Sequence[Table]) -> Iterator[Table]:
    for table in tables:
        if table.tool != NFT:
            yield replace(table, rules=tuple(rule for rule in table.rules if _PROXMOX_CHAIN not in rule.text))
        elif not _is_proxmox_table(table):
            yield table

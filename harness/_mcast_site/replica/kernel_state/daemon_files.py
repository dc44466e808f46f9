"""Restores the files that corosync and keepalived read, without secrets and without unsafe settings."""

import hashlib
import io
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from pathlib import Path
from statistics import mode

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig
from _mcast.config.corosync_keys import HEADER, Trait, has_trait, split_key
from _mcast.config.etc_hosts import parse_hosts
from _mcast.config.rule_files import count_open_braces
from _mcast.scenario.cluster_config import cmap, sections
from _mcast.scenario.cluster_config.corosync_safety import LAB_SETTINGS, classify_lines
from _mcast.scenario.cluster_config.editing import corosync_text
from _mcast.scenario.cluster_config.old_versions import CURRENT_VERSION, OLD_TOKEN_MS
from _mcast.secrets import FILE_FORMATS, HIDDEN, redact_settings
from _mcast_site.diagnosis.corosync_settings import corosync_settings, unloaded_settings
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.cluster_inputs.auth_keys import key_fingerprints
from _mcast_site.model.firewall import block_range
from .model import HostState

HOSTS = "/etc/hosts"
COROSYNC = "/etc/corosync/corosync.conf"
AUTHKEY = "/etc/corosync/authkey"
KEEPALIVED = "/etc/keepalived/keepalived.conf"

_VERSION_2_DEFAULTS = {"transport": "udp", "token": str(OLD_TOKEN_MS), "ip_version": "ipv4"}
_RUNNING_KEY = re.compile(r"(?m)^((?:totem|quorum|nodelist\.node)\.\S+) \(\w+\) = (.*?) *$")
_MAX_QUOTED_KEYS = 4
_DEVICE_WITHOUT_TLS = ("quorum {", "  device {", "    net {", "      tls: off", "    }", "  }", "}")
_UNUSABLE_KEY = re.compile(r'(?s)"root": ?true.*"authkey_bytes": ?(?:null|\d\d?\b)')
"""Matches a node.json in which root has found no key, or a key of less than 100 bytes."""

_KEEPALIVED_TOKEN = re.compile(r"[{}]|(?:\"[^\"]*\"|\$\{\w+\}|[^{}])+")
_KEEPALIVED_BLOCK = re.compile(
    r"global_defs|vrrp_(?:instance|sync_group) [\w.-]+|group|authentication|track_interface|unicast_peer"
    r"|virtual_ipaddress(?:_excluded)?"
)
_KEEPALIVED_SETTING = re.compile(
    r"(?:router_id|vrrp_(?:version|strict|mcast_group[46]|skip_check_adv_addr|check_unicast_src|garp_\w+)"
    r"|state|interface|virtual_router_id|priority|advert_int|version|(?:no)?preempt|preempt_delay|garp_\w+"
    r"|(?:mcast|unicast)_(?:src|dst)_ip|unicast_ttl|check_unicast_src|skip_check_adv_addr|strict_mode"
    r"|(?:no_)?accept|use_vmac|vmac_xmit_base|dont_track_primary|native_ipv6|auth_type|auth_pass"
    r"|\d+(?:\.\d+){3}(?:/\d+)?|[\da-fA-F]*:[\da-fA-F:.]+(?:/\d+)?)(?: [\w.:/-]+)*",
    re.ASCII,
)
_KEEPALIVED_NAME = re.compile(
    r"(?:(?:eth|en[opsxP]|bond|br|vlan|vmbr|team|ib|wl)|[A-Z])[\w.-]*(?: weight -?\d+)?"
)
"""Matches an interface or instance in a list, but no keyword that runs a program or opens a file."""
_NOT_ADVERTISING = re.compile(r"vrrp_script|(?:vrrp_)?track_|virtual_server|lvs_")
"""Matches the health checks and the load balancing, which do not affect the delivery of advertisements."""
_IRRELEVANT_KEYWORD = re.compile(r"notif|smtp_|script_user|enable_script_security|debug|max_auto_priority")


@dataclass(slots=True, kw_only=True)
class _DaemonFiles:
    """The members of a host, and the documents and assumptions that have been derived from them."""

    host: str
    members: Sequence[Member]
    documents: dict[str, str] = field(default_factory=dict)
    assumptions: list[Assumption] = field(default_factory=list)

    def note(
        self, member: Member, reason: str, line: int = 0, *, is_stand_in: bool = False, **parameters: str
    ) -> None:
        """Record a stand-in, or else an omission that affects only the daemon which reads the file."""
        if is_stand_in:
            code = AssumptionCode.REPLICA_STAND_IN
        else:
            code = AssumptionCode.STATE_NOT_RESTORED
            parameters["daemon"] = "keepalived" if member.path == KEEPALIVED else "corosync"
        self.assumptions.append(code.assumption(file=member.name, line=line, reason=reason, **parameters))

    def output(self, pattern: str) -> str:
        """Return the output of the first command that matches a pattern, or an empty string."""
        for member in self.members:
            if re.fullmatch(pattern, member.command):
                return member.text()
        return ""


def find_source(members: Sequence[Member], path: str) -> Member | None:
    """Return the member from which the document with the given path is derived."""
    if path == AUTHKEY:  # The key is not collected, but this file has its fingerprint.
        for member in members:
            if member.item == "commands/node.json":
                return member
        return None
    by_path = {member.path: member for member in members}
    if path == COROSYNC and path not in by_path:
        return by_path.get("/etc/pve/corosync.conf")
    return by_path.get(path)


def read_daemon_files(host: str, members: Sequence[Member]) -> HostState:
    """Return /etc/hosts and the files of corosync and keepalived as documents."""
    files = _DaemonFiles(host=host, members=members)
    _read_hosts(files)
    if member := find_source(members, COROSYNC):
        _read_corosync(files, member)
    if member := find_source(members, KEEPALIVED):
        _read_keepalived(files, member)
    return HostState(name=host, documents=files.documents, assumptions=tuple(files.assumptions))


def lab_corosync_file(config: ClusterConfig) -> tuple[str, list[Assumption]]:
    """Return a corosync.conf that a lab may run, and the assumptions about the settings that it lacks.

    A configuration of cman or corosync 2 is translated for corosync 3.
    """
    empty_file = Member(name=config.file_name, opener=io.BytesIO, path=COROSYNC)
    member = empty_file.with_text(corosync_text(config))
    files = _DaemonFiles(host="", members=[member])
    _read_corosync(files, member, config.major_version)
    document = files.documents.get(COROSYNC, "")
    lines = [line for line in document.splitlines() if line]
    omissions = []
    for entry in files.assumptions:
        is_omission = entry.code is AssumptionCode.STATE_NOT_RESTORED
        if is_omission:
            # The line numbers refer to the generated text, and not to the user's file.
            omissions.append(replace(entry, line=0))
    return "\n".join(lines) + "\n", omissions


def without_lab_settings(corosync: str) -> str:
    """Return a restored corosync.conf without the sections that every lab appends to it."""
    omitted = {
        number for number, name, _ in classify_lines(corosync) if name.partition(".")[0] in LAB_SETTINGS
    }
    return "\n".join(line for number, line in enumerate(corosync.split("\n"), 1) if number not in omitted)


def resolve_name(hosts: str, name: str) -> dict[int, str]:
    """Return the addresses that a hosts file lists for a name, by line number."""
    entries = parse_hosts(hosts.split("\n"))
    return {entry.line: str(entry.address) for entry in entries if entry.name == name.lower()}


def link_names(corosync: str) -> list[str]:
    """Return the link addresses in a corosync.conf that are host names."""
    values = re.findall(r"(?m)^\s*ring\d_addr\s*:\s*([\w.-]+)\s*$", corosync)
    return [value for value in dict.fromkeys(values) if cmap.literal_address(value) is None]


def _hosts_entries(text: str) -> list[str]:
    """Return the lines of a hosts file without comments and hidden text."""
    entries = []
    for line in FILE_FORMATS["/etc/hosts"](text).splitlines():
        entry, *_ = re.split(rf"#|{HIDDEN}", line)
        entries.append(entry.strip())
    return entries


def _read_hosts(files: _DaemonFiles) -> None:
    """Store /etc/hosts, with further entries for the names that the host resolved through DNS."""
    member = find_source(files.members, HOSTS)
    lines = _hosts_entries(member.text()) if member else []
    recorded_file = "\n".join(lines)
    for entry in _hosts_entries(files.output("getent hosts .*")):
        if not entry:
            continue
        address, *names = entry.split()
        # getent prints the qualified name, even if a search domain has completed a short name.
        short_names = [name.partition(".")[0] for name in names]
        aliases = dict.fromkeys(names + short_names)
        from_dns = [name for name in aliases if not resolve_name(recorded_file, name)]
        if any(name in from_dns for name in names):  # A missing short name alone does not need an entry.
            lines.append(" ".join((address, *from_dns)))
    if lines:
        files.documents[HOSTS] = "\n".join(lines) + "\n"


def _read_corosync(files: _DaemonFiles, member: Member, major_version: int | None = None) -> None:
    """Store a corosync.conf that a lab may run and its key, or record why the file is not restored."""
    text = redact_settings(member.text())
    root = sections.parse(text, Path(member.name), [])
    settings = cmap.flatten(root)
    running = files.output("corosync-cmapctl")
    if major_version is None:
        is_old = _is_before_version_3(files, settings, running)
    else:
        is_old = major_version < CURRENT_VERSION
    changed_keys = _changed_keys(settings, running, major_version=2 if is_old else 3)
    _note_changed_keys(files, member, changed_keys)

    lines = _allowed_corosync_lines(files, member, text)
    added_sections = dict(LAB_SETTINGS)
    if is_old:
        files.note(
            member,
            "the configuration is translated for corosync 3, without encryption or a second ring",
            effect="none",
        )
        lines = _without_version_2_settings(lines, root)
        added_sections["totem"] = _unset_version_2_defaults(settings)
        settings = {key: entry for key, entry in settings.items() if not _needs_knet(key)}
    lines += _format_sections(added_sections)
    if "quorum.device.model" in settings:  # The certificates of the device are not collected.
        lines += _DEVICE_WITHOUT_TLS

    document = "\n".join(lines) + "\n"
    if reason := _why_unusable(files, settings, document):
        files.note(member, f"the file is not restored, because {reason}")
    else:
        files.documents[COROSYNC] = document
        _read_key(files, member, settings, is_running=bool(running))


def _note_changed_keys(files: _DaemonFiles, member: Member, changed_keys: Iterable[str]) -> None:
    """Record an assumption if the running corosync has other values than its file."""
    quoted_keys = ", ".join(islice(changed_keys, _MAX_QUOTED_KEYS))
    if quoted_keys:
        files.note(member, f"the replica uses this file, but the running corosync differs in {quoted_keys}")


def _unset_version_2_defaults(settings: cmap.Cmap) -> dict[str, str]:
    """Return the defaults of corosync 2 for the totem keys that a file does not set."""
    return {key: value for key, value in _VERSION_2_DEFAULTS.items() if f"totem.{key}" not in settings}


def _format_sections(values_by_section: Mapping[str, Mapping[str, str]]) -> list[str]:
    lines = []
    for section, values in values_by_section.items():
        lines.append(f"{section} {{")
        lines += [f"  {key}: {value}" for key, value in values.items()]
        lines.append("}")
    return lines


def _is_before_version_3(files: _DaemonFiles, settings: cmap.Cmap, running: str) -> bool:
    """Return whether a host runs corosync 1 or 2. ``running`` is the output of corosync-cmapctl."""
    if version := re.search(r"version '(\d)", files.output("corosync -v")):
        major_version = version[1]
        return major_version in {"1", "2"}
    # Version 3 has neither the redundant ring protocol nor these statistics keys.
    return "totem.rrp_mode" in settings or ".pg.mrp." in running


def _needs_knet(key: str) -> bool:
    return has_trait(*split_key(key), Trait.NEEDS_KNET)


def _why_unusable(files: _DaemonFiles, settings: cmap.Cmap, document: str) -> str:
    """Return why corosync would fail in a lab although it works on the host, or an empty string."""
    if not any(key.startswith("nodelist.node.") for key in settings):
        return "corosync 3 needs a node list"
    if any(member.command.startswith("getent hosts") for member in files.members):
        return ""  # The lookups are recorded, so the host cannot resolve a missing name either.
    for name in link_names(document):
        if not resolve_name(files.documents.get(HOSTS, ""), name):
            return f"the address of {name} is not recorded"
    return ""


def _allowed_corosync_lines(files: _DaemonFiles, member: Member, text: str) -> list[str]:
    """Return the lines of a corosync.conf, with empty lines in place of those that a lab must not run.

    The omissions that can matter are recorded in ``files``.
    """
    lines = [line.rstrip() for line in text.split("\n")]
    allowed_lines = [""] * len(lines)
    open_sections = 0
    for number, name, is_allowed in classify_lines(text):
        line = lines[number - 1]
        if _is_always_omitted(name):
            continue
        without_comment = line.partition("#")[0]
        if not is_allowed or HIDDEN in without_comment:
            if reason := _why_line_is_omitted(name, line):
                files.note(member, reason, line=number)
            continue
        if name != "quorum.device.net.tls":  # The replica turns TLS off.
            allowed_lines[number - 1] = line
        if "{" in line:
            open_sections += 1
        elif line.strip() == "}":
            open_sections -= 1
    if open_sections:
        files.note(
            member, "a section is not closed, so corosync would reject the file; the replica closes it"
        )
    closing_braces = ["}"] * open_sections
    return allowed_lines + closing_braces


def _is_always_omitted(name: str) -> bool:
    """Return whether a lab leaves out a section or a key of corosync.conf without an assumption."""
    is_omitted_section = has_trait(name, HEADER, Trait.OMITTED)
    section, key = split_key(name)
    return is_omitted_section or has_trait(section, key, Trait.OMITTED)


def _why_line_is_omitted(name: str, line: str) -> str:
    """Return why a line of corosync.conf is omitted, or "" if the reason for its section covers it."""
    if name == "quorum.device.heuristics" and "{" in line:
        return "the replica does not run the heuristics of the quorum device"
    if name.startswith("quorum.device.heuristics"):
        return ""
    # A brace that closes a section has the name of that section.
    closes_section = line.strip() == "}" and name != "}"
    if closes_section:
        return ""
    return "the line is not a known network or quorum setting of corosync"


def without_device(host: HostState) -> HostState:
    """Return a host whose corosync.conf has no quorum device."""
    text = host.documents.get(COROSYNC, "")
    device_lines = [number for number, name, _ in classify_lines(text) if name.startswith("quorum.device")]
    if not device_lines:
        return host
    lines = text.split("\n")
    for number in device_lines:
        lines[number - 1] = ""
    reason = "the replica has no quorum device, so the device's votes are missing"
    note = AssumptionCode.REPLICA_STAND_IN.assumption(file="replica", reason=reason)
    documents = {**host.documents, COROSYNC: "\n".join(lines)}
    return replace(host, documents=documents, assumptions=(*host.assumptions, note))


def _without_version_2_settings(original: Sequence[str], root: sections.Section) -> list[str]:
    """Blank the settings that corosync 3 supports only with kronosnet, and all rings but ring 0."""
    lines = list(original)
    for number, name, _ in classify_lines("\n".join(original)):
        if _needs_knet(name):
            lines[number - 1] = ""
    for totem in root.named("totem"):
        further_rings = [interface for interface in totem.named("interface") if cmap.link_number(interface)]
        for ring in further_rings:
            for index in block_range(lines, ring.line - 1):
                lines[index] = ""
    return lines


def _changed_keys(settings: cmap.Cmap, running: str, major_version: int) -> Iterable[str]:
    """Return the keys whose values differ in the output of corosync-cmapctl."""
    file_values = [(key, entry.value) for key, entry in settings.items()]
    in_file = corosync_settings(file_values, is_running=False)
    in_daemon = corosync_settings(_RUNNING_KEY.findall(running), is_running=True)
    return unloaded_settings(in_file, in_daemon, major_version)


def stand_in_key(fingerprint: str) -> str:
    """Return a key for a lab, which depends only on a fingerprint."""
    return hashlib.shake_256(fingerprint.encode()).hexdigest(128)


def _read_key(files: _DaemonFiles, member: Member, settings: cmap.Cmap, *, is_running: bool) -> None:
    """Store a stand-in for the corosync key, which is equal on the hosts whose real keys are equal."""
    source = find_source(files.members, AUTHKEY)
    node_json = source.text() if source else ""
    uses_key_file = "totem.key" not in settings
    fingerprint = next(iter(key_fingerprints(files.members).values()), "")
    if uses_key_file and fingerprint:
        files.documents[AUTHKEY] = stand_in_key(fingerprint)
        return
    if cmap.encryption(settings) == ("none", "none"):
        return
    # A key that root cannot find is absent. Corosync rejects it in the same way as a key that is too short.
    is_unusable = _UNUSABLE_KEY.search(node_json)
    if uses_key_file and is_unusable and not is_running:
        files.documents[AUTHKEY] = ""
    else:
        files.documents[AUTHKEY] = stand_in_key("")
        files.note(member, "the key is unknown, and is assumed to equal that of the peers", is_stand_in=True)


def share_unknown_keys(hosts: Sequence[HostState]) -> list[HostState]:
    """Give each host whose corosync key is unknown the most common key of the other hosts."""
    unknown = stand_in_key("")
    keys = (host.documents.get(AUTHKEY, "") for host in hosts)
    known_keys = [key for key in keys if key not in {"", unknown}]
    usual = mode(known_keys) if known_keys else unknown
    completed = []
    for host in hosts:
        if host.documents.get(AUTHKEY) == unknown:
            completed.append(replace(host, documents={**host.documents, AUTHKEY: usual}))
        else:
            completed.append(host)
    return completed


def _read_keepalived(files: _DaemonFiles, member: Member) -> None:
    """Rebuild the file from allowed statements, so that keepalived's parser sees no other text."""
    lines = member.text().split("\n")
    statements_by_line: list[list[str]] = [[] for _ in lines]
    for index, text in _allowed_keepalived_statements(files, member, lines):
        statements_by_line[index].append(text)
    rebuilt = []
    for line, statements in zip(lines, statements_by_line, strict=True):
        indent = line.removesuffix(line.lstrip(" \t"))
        rebuilt.append((indent + " ".join(statements)).rstrip())
    text = "\n".join(rebuilt)
    if "vrrp_instance" in text:
        missing_braces = "}\n" * count_open_braces(text)
        files.documents[KEEPALIVED] = text.rstrip("\n") + "\n" + missing_braces


def _allowed_keepalived_statements(
    files: _DaemonFiles, member: Member, lines: Sequence[str]
) -> Iterator[tuple[int, str]]:
    """Yield the statements that a lab may run with the indexes of their lines, and record the others."""
    statements = list(_keepalived_statements(files.host, lines))
    blocks: list[str | None] = []  # The headers of the open blocks. None is a block that is not restored.
    for index, text, opens_block in _join_opening_braces(statements):
        is_in_omitted_block = None in blocks
        if text == "}":
            closed_header = blocks.pop() if blocks else None
            if closed_header:
                yield index, text
        elif text == "{" or is_in_omitted_block:
            if opens_block:
                blocks.append(None)
        elif text.startswith("auth_pass "):
            reason = "all nodes are given the same VRRP password"
            files.note(member, reason, line=index + 1, is_stand_in=True)
            yield index, "auth_pass stand-in"
        elif not _is_plain_vrrp(text, blocks, opens_block=opens_block):
            _note_omitted_statement(files, member, text, line=index + 1)
            if opens_block:
                blocks.append(None)
        elif opens_block:
            blocks.append(text)
            yield index, f"{text} {{"
        else:
            yield index, text


def _join_opening_braces(statements: Sequence[tuple[int, str]]) -> Iterator[tuple[int, str, bool]]:
    """Yield each statement with its line index, and with whether it opens a block.

    The brace after a header is left out. An opening brace without a header opens a block by itself.
    """
    texts = [text for _, text in statements]
    for position, (index, text) in enumerate(statements):
        previous = texts[position - 1] if position > 0 else ""
        following = texts[position + 1] if position + 1 < len(texts) else ""
        has_header = previous not in {"", "{", "}", "{}"}  # The last one results from quoted braces.
        if text != "{":
            yield index, text, following == "{"
        elif not has_header:
            yield index, text, True


def _is_plain_vrrp(statement: str, blocks: Sequence[str | None], *, opens_block: bool) -> bool:
    """Return whether a statement is on the allowlist for its position inside the open ``blocks``."""
    if opens_block:
        allowed = _KEEPALIVED_BLOCK
    elif blocks and blocks[-1] in {"group", "track_interface"}:
        allowed = _KEEPALIVED_NAME
    else:
        allowed = _KEEPALIVED_SETTING
    return allowed.fullmatch(statement) is not None


def _note_omitted_statement(files: _DaemonFiles, member: Member, statement: str, line: int) -> None:
    """Record that a statement of keepalived.conf is not restored, unless it is irrelevant."""
    if _IRRELEVANT_KEYWORD.match(statement):
        return
    effect = "none" if _NOT_ADVERTISING.match(statement) else ""
    files.note(member, "the line is not a plain VRRP setting of keepalived", line, effect=effect)


def _keepalived_statements(host: str, lines: Sequence[str]) -> Iterator[tuple[int, str]]:
    """Yield each brace and statement with the index of its line. Lines for other hosts are skipped."""
    short_name = host.partition(".")[0]
    for index, line in enumerate(lines):
        text = re.split(r"[#!]", line)[0].strip()
        # "@NAME" limits a line to one host, and "@^NAME" to all other hosts.
        if condition := re.match(r"@(\^?)(\S+)", text):
            is_negated = bool(condition[1])
            names_this_host = condition[2] == short_name
            applies_here = not names_this_host if is_negated else names_this_host
            if not applies_here:
                continue
            text = text[condition.end() :]
        for token in _KEEPALIVED_TOKEN.findall(text):
            if token.strip():
                words = token.replace('"', "").split()
                yield index, " ".join(words)

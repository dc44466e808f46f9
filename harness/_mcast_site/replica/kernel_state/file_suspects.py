"""Finds the settings in a host's daemon files that differ from those of most peers."""

import re
from collections import Counter
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import chain

from _mcast.config.rule_files import count_open_braces
from _mcast.text import one_line
from _mcast_site.ingest.bundles import Member
from _mcast_site.model.firewall import block_range
from .daemon_files import AUTHKEY, COROSYNC, HOSTS, KEEPALIVED, find_source, link_names, resolve_name
from .model import DeviceChange, HostState, LineEdit, StateClass, Suspect

_Key = tuple[str, ...]
_PER_NODE = re.compile(
    r"\bbindnetaddr$|^totem nodeid$|\b(?:state|priority|router_id|interface|(?:mcast|unicast)_src_ip)$"
    r"|\b(?:unicast_peer|track_interface|nopreempt|preempt_delay)\b"
)
"""Matches the settings that differ between the nodes of a healthy cluster."""
_IDENTITIES = {"node": ("name", "ring0_addr"), "interface": ("linknumber", "ringnumber")}
"""The keys that tell repeated sections of corosync.conf apart."""
_VERSION = ("totem", "config_version")
_SECTION_VALUE = "{"
PROXMOX_COPY = "/etc/pve/corosync.conf"


@dataclass(frozen=True, slots=True, kw_only=True)
class _FileSetting:
    """A setting or a whole section, and the indexes of its lines. The value of a section is its brace."""

    value: str
    indexes: range
    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class _FileDifference:
    """A difference from a peer in one file. ``lines`` holds the replacements by line number.

    ``peers`` names the hosts whose setting a corosync.conf or keepalived.conf adopts.
    """

    text: str
    action: str
    lines: Mapping[int, str]
    peers: Sequence[str] = ()


def file_suspects(host: HostState, peers: Sequence[HostState], members: Sequence[Member]) -> list[Suspect]:
    """Return the differences in a host's files. If two nodes disagree, both have a suspect."""
    suspects = []
    comparisons = {
        HOSTS: _compare_hosts,
        AUTHKEY: _compare_keys,
        COROSYNC: _compare_corosync,
        KEEPALIVED: _compare_settings,
    }
    for path, compare in comparisons.items():
        source = find_source(members, path)
        peer_texts = {peer.name: peer.documents[path] for peer in peers if path in peer.documents}
        if source is None or path not in host.documents or not peer_texts:
            continue
        for difference in compare(host, path, peer_texts):
            instruction = _instruction(difference.action, host, path, members)
            suspects.append(_suspect(host, path, source, difference, instruction))
    return suspects


def _instruction(action: str, host: HostState, path: str, members: Sequence[Member]) -> str:
    """Complete the edit of a file with the steps that make it take effect."""
    if path == COROSYNC and any(member.path == PROXMOX_COPY for member in members):
        action += f" (also in {PROXMOX_COPY} if it differs, because Proxmox VE installs that copy)"
    daemon = "keepalived" if path == KEEPALIVED else "corosync"
    return f"{action}, then restart {daemon} on {host.name}"


def _suspect(
    host: HostState, path: str, source: Member, difference: _FileDifference, instruction: str
) -> Suspect:
    """Return the suspect for a difference in the document at ``path``, which was derived from ``source``."""
    edits = tuple(LineEdit(document=path, line=line, text=text) for line, text in difference.lines.items())
    line, quote = 0, ""
    # The key is a stand-in, and the end of a document can have lines that the file does not have.
    can_quote = path != AUTHKEY and edits[0].line <= len(source.text().splitlines())
    if can_quote:
        line = edits[0].line
        document_lines = host.documents[path].split("\n")
        quote = document_lines[line - 1].strip()
    return Suspect(
        host=host.name,
        state_class=StateClass.FILE,
        text=difference.text,
        quote=quote,
        file=source.name,
        line=line,
        reset=DeviceChange(edits=edits, instruction=instruction),
    )


def _outvoting_peer[Value: Hashable](host_value: Value, peer_values: Mapping[str, Value]) -> str:
    """Return a peer with another value that at least as many nodes have, or "" if there is no such peer."""
    votes = Counter([host_value, *peer_values.values()])
    votes_by_peer = {}
    for peer, value in peer_values.items():
        if value != host_value and votes[value] >= votes[host_value]:
            votes_by_peer[peer] = votes[value]
    return max(votes_by_peer, key=lambda peer: votes_by_peer[peer], default="")


def _compare_keys(host: HostState, path: str, others: Mapping[str, str]) -> Iterator[_FileDifference]:
    """Yield a difference if the host's corosync key is not the most common one."""
    host_key = host.documents[path]
    usable_keys = {name: key for name, key in others.items() if key}
    peer = _outvoting_peer(host_key, usable_keys)
    if not peer:
        return
    state = f"differs from that of {peer}" if host_key else "is missing or too short"
    yield _FileDifference(
        text=f"the key {path} (which {state})", action=f"copy {path} from {peer}", lines={1: others[peer]}
    )


def _compare_hosts(host: HostState, path: str, others: Mapping[str, str]) -> Iterator[_FileDifference]:
    """Yield the names of corosync's links that the host resolves differently from most peers."""
    missing = []
    for name in link_names(host.documents.get(COROSYNC, "")):
        peer_addresses = _resolve_on_peers(others, name)
        address = _first_address(host.documents[path], name)
        peer = _outvoting_peer(address, peer_addresses)
        if not peer:
            continue
        usual_address = peer_addresses[peer]
        if not address:
            missing.append(f"{usual_address} {name}")
            continue
        yield _FileDifference(
            text=f"the address {address} of {name} in {path} ({peer} has {usual_address})",
            action=f"map {name} only to {usual_address} in {path}",
            lines=_remap_name(host.documents[path], name, usual_address),
        )
    if missing:
        listed = "; ".join(missing)
        # The entries replace the last line, which is empty because the file ends with a newline.
        last_line = len(host.documents[path].split("\n"))
        yield _FileDifference(
            text=f"the absence of `{listed}` from {path}",
            action=f"add `{listed}` to {path}",
            lines={last_line: "\n".join(missing) + "\n"},
        )


def _remap_name(hosts_file: str, name: str, address: str) -> dict[int, str]:
    """Return the edits that remove a name from its lines, and insert a new entry before the first one."""
    lines = hosts_file.split("\n")
    numbers = list(resolve_name(hosts_file, name))
    edited = {number: _without_name(lines[number - 1], name) for number in numbers}
    first_number = numbers[0]
    edited[first_number] = f"{address} {name}\n{edited[first_number]}"
    return edited


def _first_address(hosts_file: str, name: str) -> str:
    """Return the address that the resolver finds for a name, or an empty string."""
    addresses = list(resolve_name(hosts_file, name).values())
    return addresses[0] if addresses else ""


def _resolve_on_peers(hosts_files: Mapping[str, str], name: str) -> dict[str, str]:
    """Return the address of a name on each peer, if another host could use that address."""
    addresses = {}
    for peer, text in hosts_files.items():
        address = _first_address(text, name)
        # Debian maps a host's own name to a loopback address.
        is_loopback = address.startswith("127.") or address == "::1"
        if address and not is_loopback:
            addresses[peer] = address
    return addresses


def _without_name(entry: str, name: str) -> str:
    """Remove a name from a line of a hosts file. Return an empty line if only the address would remain."""
    words = [word for word in entry.split() if word.lower() != name.lower()]
    return " ".join(words) if len(words) > 1 else ""


def _parse_settings(text: str, file: str) -> dict[_Key, _FileSetting]:
    """Return the settings and sections of a corosync.conf or keepalived.conf by their paths.

    The settings that differ between the nodes of a healthy cluster are left out.
    """
    lines = text.split("\n")
    settings = {}
    enclosing: list[tuple[_Key, range]] = []  # The open sections with their lines, the innermost last.
    for index, line in enumerate(lines):
        enclosing = [(section, span) for section, span in enclosing if index in span]
        closes_section = count_open_braces(line) < 0
        if not line.strip() or closes_section:
            continue
        indexes = block_range(lines, index)
        block = "\n".join(lines[index : indexes.stop])
        if len(indexes) > 1:
            name, value = _section_name(line, block), _SECTION_VALUE
        else:
            name, value = _split_setting(line, file)
        parent: _Key = ()
        if enclosing:
            parent, _ = enclosing[-1]
        path = (*parent, name)
        enclosing.append((path, indexes))
        # The first of several sections with one name is kept, and the last of several values.
        is_repeated_section = value == _SECTION_VALUE and path in settings
        is_per_node = _PER_NODE.search(" ".join(path))
        if not is_repeated_section and not is_per_node:
            settings[path] = _FileSetting(value=value, indexes=indexes, text=block)
    return settings


def _split_setting(line: str, file: str) -> tuple[str, str]:
    """Return the name and the value of the setting in a line. The value of a flag is empty."""
    # The interface and the label of a virtual address can differ between healthy nodes.
    statement = re.sub(r" (?:dev|label) \S+", "", line.strip())
    separator = " " if file == KEEPALIVED else r"\s*:\s*"
    name, *values = re.split(separator, statement, maxsplit=1)
    return name, values[0] if values else ""


def _section_name(header: str, block: str) -> str:
    """Return the name of a section, followed by its identity if such sections can be repeated."""
    name = header.partition("{")[0].strip(" \t:")
    for key in _IDENTITIES.get(name, ()):
        if identity := re.search(rf"\b{key}\s*:\s*(\S+)", block):
            return f"{name} {identity[1]}"
    # An interface section without a number configures link 0.
    return "interface 0" if name == "interface" else name


def _compare_corosync(host: HostState, path: str, others: Mapping[str, str]) -> Iterator[_FileDifference]:
    """Like ``_compare_settings``, but also adopt the config_version of the peers.

    Corosync exits when it joins nodes that have a higher version. An outdated file is a single difference.
    """
    peer_versions = {}
    for peer, text in others.items():
        peer_versions[peer] = _config_version(_parse_settings(text, path))
    version = _config_version(_parse_settings(host.documents[path], path))
    peer = _outvoting_peer(version, peer_versions)
    usual = peer_versions.get(peer, "")
    if version.isdecimal() and usual.isdecimal() and int(version) < int(usual):
        current_files = {name: text for name, text in others.items() if peer_versions[name] == usual}
        yield _FileDifference(
            text=f"the outdated version {version} of {path} ({peer} has version {usual})",
            action=f"update {path} to version {usual}, as on {peer}",
            lines=_updated_lines(host, current_files),
        )
        return
    for difference in _compare_settings(host, path, others):
        versions = [peer_versions[name] for name in difference.peers]
        yield _with_version(difference, host.documents[path], versions)


def _updated_lines(host: HostState, current_files: Mapping[str, str]) -> dict[int, str]:
    """Return the edits that update a corosync.conf. The version comes first, so that a report quotes it."""
    lines: dict[int, str] = {}
    for difference in _compare_settings(host, COROSYNC, current_files):
        lines.update(difference.lines)
    version_line = _parse_settings(host.documents[COROSYNC], COROSYNC)[_VERSION].indexes[0] + 1
    return {version_line: lines[version_line], **lines}


def _with_version(
    difference: _FileDifference, document: str, peer_versions: Sequence[str]
) -> _FileDifference:
    """Extend the correction of a corosync.conf, so that it also sets the most common ``peer_versions``."""
    settings = _parse_settings(document, COROSYNC)
    current = _config_version(settings)
    usual = _most_common_version(peer_versions, current)
    totem = settings.get(("totem",))
    if usual == current or totem is None:
        return difference
    # A missing version replaces the closing brace, because other additions replace the opening line.
    index = settings[_VERSION].indexes[0] if current else totem.indexes[-1]
    line_number = index + 1
    is_already_edited = line_number in difference.lines or "config_version" in difference.action
    if is_already_edited:
        return difference
    old_line = document.split("\n")[index]
    new_line = _line_with_version(old_line, current=current, new=usual)
    action = f"set config_version to {usual}" if usual else "remove config_version"
    lines = {**difference.lines, line_number: new_line}
    return replace(difference, action=f"{difference.action}, and {action}", lines=lines)


def _config_version(settings: Mapping[_Key, _FileSetting]) -> str:
    """Return the config_version of a corosync.conf, or an empty string if it has none."""
    return _value_of(settings, _VERSION) or ""


def _most_common_version(versions: Sequence[str], current: str) -> str:
    """Return the most common version. A tie goes to the ``current`` one, and then to the highest number."""

    def preference(version: str) -> tuple[int, bool, int, str]:
        # Numbers without leading zeros sort by their length first.
        return versions.count(version), version == current, len(version), version

    return max(versions, key=preference)


def _line_with_version(line: str, *, current: str, new: str) -> str:
    """Add, change or remove the config_version at a line. An empty version stands for a missing one."""
    if not current:
        return f"config_version: {new}\n{line}"
    if not new:
        return ""
    return line.replace(current, new)


def _value_of(settings: Mapping[_Key, _FileSetting], key: _Key) -> str | None:
    return settings[key].value if key in settings else None


def _compare_settings(host: HostState, path: str, others: Mapping[str, str]) -> Iterator[_FileDifference]:
    """Yield the settings and sections of a corosync.conf or keepalived.conf that differ from most peers."""
    settings = _parse_settings(host.documents[path], path)
    peer_settings = {peer: _parse_settings(text, path) for peer, text in others.items()}
    all_keys = dict.fromkeys(chain(settings, *peer_settings.values()))  # Each key occurs once, in order.
    # For each section: the text of each missing setting, and the peers that have it.
    missing: dict[_Key, dict[str, list[str]]] = {}
    for key in all_keys:
        section = key[:-1]
        if section and section not in settings:
            continue  # A missing section is a single difference.
        if path == KEEPALIVED and not section:
            continue  # A VRRP instance need not be on all nodes.
        peer_values = _values_on_peers(peer_settings, key)
        peer = _outvoting_peer(_value_of(settings, key), peer_values)
        if not peer:
            continue
        agreeing_peers = [name for name, value in peer_values.items() if value == peer_values[peer]]
        if key in settings:
            usual = peer_settings[peer].get(key)
            difference = _wrong_setting(path, section, settings[key], peer, usual)
            yield replace(difference, peers=agreeing_peers)
        else:
            missing_text = peer_settings[peer][key].text
            missing.setdefault(section, {})[missing_text] = agreeing_peers

    # An edit replaces a line, so the settings that one section lacks are added together.
    for section, peers_by_text in missing.items():
        yield _missing_settings(host.documents[path], path, settings, section, peers_by_text)


def _values_on_peers(
    peer_settings: Mapping[str, Mapping[_Key, _FileSetting]], key: _Key
) -> dict[str, str | None]:
    """Return the value of a key, or None if it is unset, on each peer that has the key's section."""
    section = key[:-1]
    values = {}
    for peer, settings in peer_settings.items():
        if not section or section in settings:
            values[peer] = _value_of(settings, key)
    return values


def _missing_settings(
    document: str,
    path: str,
    settings: Mapping[_Key, _FileSetting],
    section: _Key,
    peers_by_text: Mapping[str, list[str]],
) -> _FileDifference:
    """Return the difference that adds settings at the start of a section, or else at the end of the file."""
    lines = document.split("\n")
    index = settings[section].indexes[0] if section else len(lines) - 1
    texts = list(peers_by_text)
    listed = "; ".join(map(one_line, texts))
    peers = peers_by_text[texts[0]]
    return _FileDifference(
        text=f"the absence of `{listed}` from {_place(section, path)} (set on {peers[0]})",
        action=f"add `{listed}` to {_place(section, path)}",
        lines={index + 1: "\n".join((lines[index], *texts))},
        peers=peers,
    )


def _wrong_setting(
    path: str, section: _Key, setting: _FileSetting, peer: str, usual: _FileSetting | None
) -> _FileDifference:
    """Return the difference that replaces a setting with a peer's, or removes it if ``usual`` is None."""
    old = one_line(setting.text)
    if usual is None:
        on_peer = "no such setting"
        action = f"remove `{old}` from {path}"
        replacement = ""
    else:
        on_peer = f"`{one_line(usual.text)}`"
        action = f"replace `{old}` with {on_peer} in {path}"
        replacement = usual.text
    return _FileDifference(
        text=f"`{old}` in {_place(section, path)} ({peer} has {on_peer})",
        action=action,
        lines={index + 1: replacement for index in setting.indexes},
    )


def _place(section: _Key, path: str) -> str:
    return f"the section {section[-1]} of {path}" if section else path

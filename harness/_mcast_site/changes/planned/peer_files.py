"""Propose edits that give a node's network and firewall files the lines on which its peers agree."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from difflib import SequenceMatcher

from _mcast.secrets import HIDDEN, redact_file
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import firewalld_item
from _mcast_site.model.changes import FilePatch, Hunk
from ..needs.state import SiteState, link_addresses
from .files import PlannedFiles
from .firewalls import RULE_FILES
from .network import host_network_files

_IDENTIFIER = re.compile(
    r"[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?:[\da-f]{2}:){5}[\da-f]{2}", re.IGNORECASE
)
"""Matches a UUID or a MAC address, which must not be copied to another host."""
_ADDRESS = re.compile(r"\d+(?:\.\d+){3}|[\da-f]*:[\da-f]*:[\da-f:]+")
_UNIQUE = "<unique>"


def peer_patches(state: SiteState, files: PlannedFiles, node: str) -> Iterator[FilePatch]:
    """Yield each difference between a node and most of its peers, and then all differences of each file."""
    peers = {name: _comparable_files(files, name) for name in state.files if name != node}
    for path, member in _comparable_files(files, node).items():
        votes: Counter[Hunk] = Counter()
        own = _masked_lines(member, state.files)
        for peer, peer_files in peers.items():
            if path in peer_files:
                addresses = _address_map(state, peer, node)
                model = [_translate(line, addresses) for line in _masked_lines(peer_files[path], state.files)]
                votes.update(hunk for hunk in setting_hunks(own, model) if _UNIQUE not in hunk.removed)
        agreed = [hunk for hunk, count in votes.items() if 2 * count > len(peers)]
        choices = [_with_moved_lines(hunk, agreed) for hunk in agreed]
        if agreed:
            choices.append(tuple(sorted(agreed)))
        for hunks in dict.fromkeys(choices):
            yield FilePatch(device=node, file=member.name, path=member.device_path, hunks=hunks)


def _masked_lines(member: Member, nodes: Iterable[str]) -> list[str]:
    """Return the lines of a file, with a marker for each line that has a secret or the name of a node.

    Such a line is neither copied nor removed. Comments are left as they are, because they are not compared.
    """
    names = "|".join(re.escape(node.partition(".")[0]) for node in nodes if not _ADDRESS.fullmatch(node))
    node_name = re.compile(rf"(?<![a-z\d])(?:{names})(?![a-z\d])", re.IGNORECASE)
    # A secret can span several lines, or be evident only from its section.
    redacted = dict(enumerate(redact_file(member.device_path, member.text()).split("\n")))
    lines = []
    for index, line in enumerate(member.text().split("\n")):
        is_private = HIDDEN in line or redacted.get(index) != line or (names and node_name.search(line))
        lines.append(_UNIQUE if is_private and not line.lstrip().startswith("#") else line)
    return lines


def _with_moved_lines(hunk: Hunk, hunks: Sequence[Hunk]) -> tuple[Hunk, ...]:
    """Return a hunk with the other half of each move, so that a line is neither duplicated nor lost."""
    added, removed = set(filter(str.strip, hunk.added)), set(filter(str.strip, hunk.removed))
    moves = [
        other for other in hunks if added.intersection(other.removed) or removed.intersection(other.added)
    ]
    return tuple(sorted({hunk, *moves}))


def _comparable_files(files: PlannedFiles, node: str) -> dict[str, Member]:
    """Return the network and firewall files of a node by their paths."""
    members = list(host_network_files(files, node))
    for member in files.of_host(node):
        is_rule_file = any(re.fullmatch(pattern, member.device_path) for pattern in RULE_FILES.values())
        if is_rule_file or firewalld_item(member.name):
            members.append(member)
    return {member.device_path: member for member in members if member.device_path}


def _address_map(state: SiteState, peer: str, node: str) -> dict[str, str]:
    """Map each address of a peer to the node's address on the same corosync link, or in the same subnet."""
    addresses = {}
    for theirs in state.hosts[peer].addresses:
        own = [each.value.ip for each in state.hosts[node].addresses if each.value.ip in theirs.value.network]
        addresses[str(theirs.value.ip)] = str(own[0]) if own else _UNIQUE
    own_links = link_addresses(state.config, node)
    for number, address in link_addresses(state.config, peer).items():
        if address and own_links.get(number):
            addresses[str(address)] = str(own_links[number])
    return addresses


def _translate(text: str, addresses: Mapping[str, str]) -> str:
    return _ADDRESS.sub(lambda match: addresses.get(match[0], match[0]), text)


def setting_hunks(own: Sequence[str], model: Sequence[str]) -> Iterator[Hunk]:
    """Yield the hunks that make one file like another, apart from comments, spacing and identifiers."""
    own_settings, model_settings = _settings(own), _settings(model)
    own_indexes, model_indexes = [*own_settings, len(own)], list(model_settings)
    matcher = SequenceMatcher(
        None, list(own_settings.values()), list(model_settings.values()), autojunk=False
    )
    for tag, start, end, first, last in matcher.get_opcodes():
        copied = model_indexes[first:last]
        if tag == "equal" or any(_UNIQUE in model_settings[index] for index in copied):
            continue
        removed = own[own_indexes[start] : own_indexes[end - 1] + 1] if end > start else ()
        added = [model[index] for index in copied]
        if "".join((*removed, *added)).strip():
            yield Hunk(own_indexes[start], tuple(removed), tuple(added))


def _settings(lines: Sequence[str]) -> dict[int, str]:
    """Return the comparable form of each line that is not a comment, by its index."""
    settings = {}
    for index, line in enumerate(lines):
        if not line.lstrip().startswith("#"):
            settings[index] = _IDENTIFIER.sub(_UNIQUE, " ".join(line.split()))
    return settings

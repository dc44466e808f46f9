"""Find addresses and names in the files of a site, including the files whose format is not recognised."""

import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from functools import lru_cache
from ipaddress import IPv4Address, IPv4Network, IPv6Address, ip_address, ip_network
from typing import NamedTuple

from .bundles import Inputs, Member, MemberKind
from .bundles.etc_files import is_record
from .bundles.service_files import etc_path, typed_base_name
from .service_inputs import read_text

_IPV4 = r"(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}(?!\d)"
_IPV6 = r"(?<![\w:])[\da-f]{4}(?::[\da-f]{0,4}){2,7}(?![\w:.])"
_ADDRESS = re.compile(f"{_IPV4}|{_IPV6}", re.IGNORECASE)
_RANGE = re.compile(
    rf"(?P<first>{_IPV4}|{_IPV6})(?:\]?/(?P<mask>[\d.]*\d)|-(?P<last>{_IPV4}))?"
    r"|(?<![\w.])(?P<octets>\d{1,3}(?:\.\d{1,3}){1,2})(?:\.\*|\.(?![\w.])|/(?P<length>\d\d?)\b)",
    re.IGNORECASE,
)
"""Matches an address, a subnet, a range, and the short forms 10.1.2.*, 10.1.2. and 10.1.2/24."""
_COMMENT = re.compile(r"^\s*(?:!|description |remark ).*|(?:^|\s)#.*")
_SECURE_MIGRATION = re.compile(
    r"migration:\s*(?:(?:type=)?secure,network=([\d./]+)|network=([\d./]+),(?:type=)?secure)\s*"
)
_MIGRATION_NETWORK = re.compile(r"^migration:.*\bnetwork=([\d./]+)", re.MULTILINE)
_INSECURE_MIGRATION = re.compile(r"^migration(?::.*\binsecure\b|_unsecure: *1)", re.MULTILINE)
_UNRELATED_OPTION = re.compile(
    r"(?:keyboard|language|console|email_from|description|tag-style|bwlimit|max_workers|next-id):"
    r"|ha: *shutdown_policy=(?:migrate|conditional|failover|freeze)\s*$|#|\s*$"
)
_ASSIGNMENT = re.compile(
    r"\b(?:ip(?:v6)? address|ip(?: -\w+)* a\w* (?:add|replace)|ifconfig)\b|^Address ?=", re.IGNORECASE
)
_SERVICE_FILES = frozenset({"storage.cfg", "datacenter.cfg", "fstab", "exports"})


class AddressReference(NamedTuple):
    """An address, and the file and line that contain it."""

    address: IPv4Address | IPv6Address
    member: Member
    line: int
    context: str
    """The line without its addresses, which is equal for similar entries of a list."""


class AddressRange(NamedTuple):
    """The addresses that one entry of a list covers. ``context`` is its line without any addresses."""

    first: IPv4Address | IPv6Address
    last: IPv4Address | IPv6Address
    line: int
    context: str

    def covers(self, address: IPv4Address | IPv6Address) -> bool:
        """Return whether an address is in the range."""
        return address.version == self.first.version and int(self.first) <= int(address) <= int(self.last)


def is_service_file(member: Member) -> bool:
    """Return whether a file selects the servers, clients or network for storage or migration."""
    return typed_base_name(member) in _SERVICE_FILES


def setting_files(inputs: Inputs) -> Iterator[Member]:
    """Yield the files that may contain settings. Logs and command output describe the past."""
    for member in (*inputs.members, *inputs.unparsed):
        if member.kind in {MemberKind.CONFIGURATION, MemberKind.OTHER} or is_service_file(member):
            yield member


def address_references(inputs: Inputs) -> list[AddressReference]:
    """Return the addresses outside comments and descriptions."""
    # A program that is unrelated to the network may still use an address.
    unrelated = [member for member in inputs.unrelated if not is_record(etc_path(member))]
    return _references_in([*setting_files(inputs), *unrelated])


def assigned_addresses(inputs: Inputs) -> list[AddressReference]:
    """Return the addresses that the hosts' scripts and daemons, such as FRR, assign to an interface."""
    files = [member for member in setting_files(inputs) if member.host and not member.command]
    return [reference for reference in _references_in(files) if _ASSIGNMENT.search(reference.context)]


def _references_in(members: Iterable[Member]) -> list[AddressReference]:
    references = []
    for member in members:
        for number, setting in _settings_matching(member, _ADDRESS):
            context = _ADDRESS.sub("", setting).strip()
            for address in _ADDRESS.findall(setting):
                with suppress(ValueError):
                    references.append(AddressReference(ip_address(address), member, number, context))
    return references


def address_ranges(member: Member) -> list[AddressRange]:
    """Return the addresses, subnets and ranges in a file, except for those that cover all addresses."""
    ranges = []
    for number, setting in _settings_matching(member, _RANGE):
        context = " ".join(re.findall(r"\w+", _RANGE.sub("", setting)))
        for match in _RANGE.finditer(setting):
            with suppress(ValueError):
                first, last = _bounds(match)
                if not first.is_unspecified:
                    ranges.append(AddressRange(first, last, number, context))
    return ranges


def _bounds(match: re.Match[str]) -> tuple[IPv4Address | IPv6Address, IPv4Address | IPv6Address]:
    """Return the first and the last address of a range. Raises ValueError if the range is invalid."""
    if match["octets"]:
        count = match["octets"].count(".") + 1
        subnet = f"{match['octets']}{'.0' * (4 - count)}/{match['length'] or 8 * count}"
    elif match["mask"]:
        subnet = f"{match['first']}/{match['mask']}"
    else:
        return ip_address(match["first"]), ip_address(match["last"] or match["first"])
    network = ip_network(subnet, strict=False)
    return network.network_address, network.broadcast_address


def name_pattern(name: str) -> re.Pattern[str]:
    """Return a pattern for the name of an interface or a host, also as a unit or a sysctl key spells it."""
    spellings = sorted({name, name.replace("-", r"\x2d"), name.replace(".", "/")})
    return re.compile(rf"(?<!\w)(?:{'|'.join(map(re.escape, spellings))})(?!\w|[./]\d)")


def lines_matching(member: Member, pattern: re.Pattern[str]) -> list[int]:
    """Return the numbers of the lines of a file in which a pattern occurs outside comments."""
    return [number for number, _ in _settings_matching(member, pattern)]


def _settings_matching(member: Member, pattern: re.Pattern[str]) -> Iterator[tuple[int, str]]:
    """Yield the number and the text of each line in which a pattern occurs, without its comment."""
    text = read_text(member)
    if not _occurs_in(pattern, text):
        return
    for number, line in enumerate(text.split("\n"), 1):
        setting = _COMMENT.sub("", line)
        if pattern.search(setting):
            yield number, setting


@lru_cache(maxsize=4096)  # The hosts and the versions of a site have mostly the same files.
def _occurs_in(pattern: re.Pattern[str], text: str) -> bool:
    return pattern.search(text) is not None


def only_replaces_addresses(old: Member, new: Member, replacements: Mapping[str, str]) -> bool:
    """Return whether two versions of a file differ, and only by the given replacements."""
    before, after = read_text(old), read_text(new)
    expected = _ADDRESS.sub(lambda match: replacements.get(match[0], match[0]), before)
    return before != after and after == expected


def new_migration_network(old: Member | None, new: Member) -> IPv4Network | None:
    """Return the network for migrations over SSH if it is the only change of datacenter.cfg, or else None."""
    if not _is_datacenter_file(new):
        return None
    kept = [line for line in _datacenter_options(old) if not line.startswith("migration:")]
    lines = _datacenter_options(new)
    for index, line in enumerate(lines):
        match = _SECURE_MIGRATION.fullmatch(line)
        if match and lines[:index] + lines[index + 1 :] == kept:
            with suppress(ValueError):
                return IPv4Network(match[1] or match[2], strict=False)
    return None


def migration_network(member: Member) -> IPv4Network | None:
    """Return the network for migrations of any type, or None unless a file is a datacenter.cfg with one."""
    match = _MIGRATION_NETWORK.search(read_text(member)) if _is_datacenter_file(member) else None
    with suppress(ValueError):
        return IPv4Network(match[1], strict=False) if match else None
    return None


def has_insecure_migration(member: Member) -> bool:
    """Return whether a file is a datacenter.cfg that sends the data of migrations outside SSH."""
    return _is_datacenter_file(member) and bool(_INSECURE_MIGRATION.search(read_text(member)))


def changes_unrelated_options(old: Member | None, new: Member) -> bool:
    """Return whether a file is datacenter.cfg, and keeps all options that may affect the network."""
    return _is_datacenter_file(new) and _datacenter_options(old) == _datacenter_options(new)


def _is_datacenter_file(member: Member) -> bool:
    return typed_base_name(member) == "datacenter.cfg"


def _datacenter_options(member: Member | None) -> list[str]:
    lines = read_text(member).splitlines() if member else []
    return [line for line in lines if not _UNRELATED_OPTION.match(line)]

"""Parse the network settings in ceph.conf.

Spaces, hyphens and underscores in a key are equivalent, and the last value of a key in a section applies.
No other value is kept, because the file can contain keys and passwords.
"""

import hashlib
import re
from collections.abc import Iterable, Iterator, Mapping
from ipaddress import ip_address, ip_network
from typing import NamedTuple

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.net.wire.membership import Address
from _mcast_site.model.ceph import DAEMON_PORTS, MONITOR_PORTS, CephConfig, Network

_COMMENT = re.compile(r"(?<!\\)[#;].*")
_QUOTED = re.compile(r"""(["'])(.*?)\1\s*(?:[#;].*)?""")
_ENDPOINT = re.compile(
    r"(?:(?P<protocol>v1|v2|any):)?(?:\[(?P<ipv6>[\da-fA-F:.]+)\]|(?P<host>[\w.-]+))"
    r"(?::(?P<port>\d{1,5}))?(?:/\d+)?"
)
_VECTOR = re.compile(r"\[(?!(?:[\da-fA-F.]*:){2}[\da-fA-F:.]*\])((?:[^\[\]]|\[[^\[\]]*\])*)\]")
"""Matches the brackets around the addresses of one monitor, but not those around an IPv6 address."""
_SEPARATOR = re.compile(r"[\s,;]+")
_PROTOCOL_PORTS = {"v2": MONITOR_PORTS[:1], "v1": MONITOR_PORTS[1:]}
_MAX_PORT = 65535
_WITHOUT_NETWORK_EFFECT = re.compile(
    r"(?:debug|log|clog|mon_cluster_log|bluestore|bluefs|bdev|filestore|journal|rocksdb|rbd_cache|rbd_default"
    r"|osd_(?:pool_default|memory|scrub|deep_scrub|crush|journal|mclock|recovery|snap_trim)"
    r"|mon_(?:warn|pg_warn|data_avail|clock_drift)|mds_cache)_\w+"
    r"|mon_(?:allow_pool_(?:delete|size_one)|max_pg_per_osd|osd_(?:near|backfill)?full_ratio)"
    r"|osd_max_(?:backfills|scrubs)|rbd_cache|mds_standby_(?:for_name|replay)|err_to_\w+"
)


class _Setting(NamedTuple):
    """A setting. The key is empty for a line that is neither a setting nor a section title."""

    section: str
    key: str
    value: str
    line: int


def parse_ceph(source: str, lines: Iterable[str], addresses: Mapping[str, str]) -> CephConfig:
    """Parse a ceph.conf. ``addresses`` resolves the host names of monitors."""
    return _Parser(source, addresses).parse(_settings(lines))


def network_digest(lines: Iterable[str], *, with_addresses: bool = True) -> str:
    """Return a digest of the settings in a ceph.conf, except for those that cannot affect the network.

    Without ``with_addresses``, the digest also omits the monitors and the cluster network.
    """
    relevant = []
    for section, key, value, _ in _settings(lines):
        is_address = section == "global" and key in {"mon_host", "cluster_network"}
        is_address |= section.startswith("mon.") and key in {"public_addr", "mon_addr", "host"}
        if not _WITHOUT_NETWORK_EFFECT.fullmatch(key) and (with_addresses or not is_address):
            relevant.append((section, key, value.replace(",", " ").split()))
    return hashlib.sha256(ascii(sorted(relevant)).encode()).hexdigest()


def _settings(lines: Iterable[str]) -> list[_Setting]:
    """Return the effective settings, and the invalid lines."""
    settings: dict[tuple[str, str | int], _Setting] = {}
    section = "global"
    for number, text in _logical_lines(lines):
        code = _COMMENT.sub("", text).strip()
        if code.startswith("[") and code.endswith("]"):
            section = code[1:-1].strip()
        elif "=" in code:
            name, _, value = text.partition("=")
            key = re.sub(r"[\s_-]+", "_", name.strip())
            quoted = _QUOTED.fullmatch(value.strip())
            value = quoted[2] if quoted else _COMMENT.sub("", value).strip()
            settings[section, key] = _Setting(section, key, value, number)
        elif code:
            settings[section, number] = _Setting(section, "", code, number)
    return list(settings.values())


def _logical_lines(lines: Iterable[str]) -> Iterator[tuple[int, str]]:
    """Yield each line, joined with its continuation lines, and the number of its first line."""
    first, pending = 0, ""
    for number, text in enumerate(lines, start=1):
        first = first or number
        if text.endswith("\\") and not _COMMENT.search(text):
            pending += text[:-1]
        else:
            yield first, pending + text
            first, pending = 0, ""
    if pending:
        yield first, pending


class _Parser:
    def __init__(self, source: str, addresses: Mapping[str, str]) -> None:
        self._source, self._addresses = source, addresses
        self._assumptions: list[Assumption] = []

    def parse(self, settings: Iterable[_Setting]) -> CephConfig:
        networks: dict[str, set[Network]] = {"public_network": set(), "cluster_network": set()}
        limits: dict[str, list[int]] = {"ms_bind_port_min": [], "ms_bind_port_max": []}
        listed: dict[Address, set[int]] = {}
        own: dict[Address, set[int]] = {}
        names: dict[Address, str] = {}
        for setting in settings:
            key, is_monitor = setting.key, setting.section.startswith("mon.")
            try:
                if key in networks:
                    networks[key].update(ip_network(text, strict=False) for text in _items(setting.value))
                elif key in limits:
                    limits[key].append(_port(setting.value))
                elif key == "mon_host":
                    self._add_monitors(setting, listed)
                elif is_monitor and key in {"public_addr", "public_addrv", "mon_addr"}:
                    self._add_monitors(setting, own)
                    names = dict.fromkeys(own, setting.section.removeprefix("mon.")) | names
                elif not key:
                    self._assume(setting, "this line is neither a setting nor a section title")
            except ValueError:
                self._assume(setting, f"the value of {key} is invalid, and is ignored")
        monitors = own | listed  # The daemons and clients connect to the ports in mon_host.
        return CephConfig(
            source=self._source,
            public_networks=tuple(sorted(networks["public_network"], key=str)),
            cluster_networks=tuple(sorted(networks["cluster_network"], key=str)),
            monitors=tuple(
                (address, tuple(sorted(monitors[address])))
                for address in sorted(monitors, key=lambda address: (address.version, int(address)))
            ),
            ports=(
                min(limits["ms_bind_port_min"], default=DAEMON_PORTS[0]),
                max(limits["ms_bind_port_max"], default=DAEMON_PORTS[1]),
            ),
            monitor_names=tuple(names.items()),
            assumptions=tuple(dict.fromkeys(self._assumptions)),
        )

    def _add_monitors(self, setting: _Setting, monitors: dict[Address, set[int]]) -> None:
        for text in _items(_VECTOR.sub(r" \1 ", setting.value)):
            match = _ENDPOINT.fullmatch(text)
            host = match["ipv6"] or match["host"] if match else text
            try:
                address = ip_address(self._addresses.get(host.lower(), host))
            except ValueError:
                reason = "a monitor is ignored, because its address is unknown; add a node's /etc/hosts"
                self._assume(setting, reason)
                continue
            ports = _PROTOCOL_PORTS.get(match["protocol"] if match else "", MONITOR_PORTS)
            if match and match["port"] and int(match["port"]):
                ports = (_port(match["port"]),)
            monitors.setdefault(address, set()).update(ports)

    def _assume(self, setting: _Setting, reason: str) -> None:
        code = AssumptionCode.LINE_NOT_PARSED
        self._assumptions.append(code.assumption(file=self._source, line=setting.line, reason=reason))


def _items(value: str) -> list[str]:
    return [item for item in _SEPARATOR.split(value) if item]


def _port(text: str) -> int:
    if not 0 < int(text) <= _MAX_PORT:
        raise ValueError(text)
    return int(text)

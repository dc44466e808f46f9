"""The corosync settings that must agree between the nodes, and between a file and the running daemon."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

from _mcast.config.cluster import MAX_LINKS
from _mcast.config.corosync_keys import NETWORK_SECTIONS, Key, Trait, find_key, split_key
from _mcast.net.protocols.totem.group import group_of
from ..facts.canonical import canonical_address
from ..facts.hosts import CorosyncSettings
from ..facts.observation import Place
from ..facts.traffic import COROSYNC_PORT, FIRST_KNET_VERSION

NOT_SET = "not set"
_NOT_COMPARED = Trait.LOCAL | Trait.SECRET | Trait.OMITTED
_PLAIN_VALUE = re.compile(r"[\w.:%-]{1,255}|[0-9 ]{1,255}")
_TLS_SYNONYMS = {"yes": "on", "1": "on", "no": "off", "0": "off"}
"""Only corosync-qdevice accepts several spellings of a Boolean. Corosync itself compares the exact text."""
_DSCP_NAMES = {
    **{f"cs{group}": 8 * group for group in range(8)},
    **{f"af{group}{drop}": 8 * group + 2 * drop for group in range(1, 5) for drop in range(1, 4)},
    "ef": 46,
}
"""The code points of RFC 2474, RFC 2597 and RFC 3246. The daemon stores the number instead of the name."""


def corosync_settings(
    entries: Iterable[tuple[str, str]], *, where: str = "", at: Place | None = None, is_running: bool
) -> CorosyncSettings:
    """Select the settings that nodes must agree on from (cmap key, value) pairs."""
    shared: dict[str, str] = {}
    nodes: dict[str, dict[str, str]] = {}
    token_ms = None
    for key, value in entries:
        if key == "runtime.config.totem.token" and value.isdecimal():
            token_ms = int(value)
        section, name = split_key(key)
        row = find_key(section, name)
        if row is None or row.traits & _NOT_COMPARED or not _PLAIN_VALUE.fullmatch(value):
            continue
        if section in NETWORK_SECTIONS:
            shared[key] = value
        elif section == "nodelist.node":
            nodes.setdefault(key.split(".")[2], {})[name] = value
    for index, values in nodes.items():
        label = values.pop("nodeid", "") or values.get("ring0_addr", index)
        shared |= {f"node.{label}.{name}": value for name, value in values.items()}
    return CorosyncSettings(
        where=where, at=at, settings=tuple(sorted(shared.items())), is_running=is_running, token_ms=token_ms
    )


def setting_row(key: str) -> Key | None:
    """Return the row of a key of ``CorosyncSettings``."""
    section, name = split_key(key)
    return find_key("nodelist.node" if key.startswith("node.") else section, name)


def canonical_settings(settings: Mapping[str, str], major_version: int | None) -> dict[str, str]:
    """Return corosync settings in a form in which equivalent configurations are equal.

    The transport, cipher and hash are always present. Other settings are omitted if they have their default
    value or the value that corosync derives. Corosync 3 is assumed if the version is unknown.
    """
    is_old = major_version is not None and major_version < FIRST_KNET_VERSION
    values = {key: _canonical_value(key, value) for key, value in settings.items()}
    secauth = values.pop("totem.secauth", "")
    is_secured = secauth != "off" if is_old else secauth == "on"
    values.setdefault("totem.crypto_cipher", "aes256" if is_secured else "none")
    values.setdefault("totem.crypto_hash", ("sha1" if is_old else "sha256") if is_secured else "none")
    transport = values.setdefault("totem.transport", "udp" if is_old else "knet")
    defaults = {key: row.default for key in values if (row := setting_row(key))}
    defaults |= {
        "totem.token": "1000" if is_old else "3000",
        "totem.netmtu": "65536" if transport == "knet" else "1500",
        "totem.ip_version": "ipv4" if is_old or transport == "udp" else "ipv6-4",
        "quorum.wait_for_all": values.get("quorum.two_node", "0"),
    }
    is_broadcast = any(key.endswith(".broadcast") and value == "yes" for key, value in values.items())
    port_step = 1 if transport == "knet" else 2 if is_broadcast else 0
    for link in range(MAX_LINKS):
        defaults[f"totem.interface.{link}.mcastport"] = str(COROSYNC_PORT + link * port_step)
        key = f"totem.interface.{link}.mcastaddr"
        derived = group_of(values.get("totem.cluster_name", ""), 6 if ":" in values.get(key, "") else 4, link)
        # Corosync 2 stores a group even if it sends no multicast.
        is_unused = is_broadcast or transport == "udpu"
        defaults[key] = values.get(key) if is_unused else str(derived)
    return {key: value for key, value in values.items() if value != defaults.get(key)}


def _canonical_value(key: str, value: str) -> str:
    if key == "totem.cluster_name":
        return value  # The name is hashed as it is written.
    if key == "totem.ip_dscp" and value in _DSCP_NAMES:
        return str(_DSCP_NAMES[value])
    if key.endswith(".tls"):
        return _TLS_SYNONYMS.get(value.lower(), value.lower())
    if key.endswith(("addr", ".host")):
        return canonical_address(value).lower()
    return str(int(value)) if value.isdecimal() else value


def compare_settings(own: Mapping[str, str], other: Mapping[str, str]) -> dict[str, tuple[str, str]]:
    """Return the values that differ. Sections missing from either side are skipped as not pasted."""
    sections = {key.partition(".")[0] for key in own} & {key.partition(".")[0] for key in other}
    keys = sorted(key for key in own.keys() | other.keys() if key.partition(".")[0] in sections)
    return {
        key: (own.get(key, NOT_SET), other.get(key, NOT_SET))
        for key in keys
        if own.get(key) != other.get(key)
    }


def unloaded_settings(
    file: CorosyncSettings, running: CorosyncSettings, major_version: int | None
) -> dict[str, tuple[str, str]]:
    """Return the configured and the running value of each setting in which a daemon differs from its file."""
    configured, loaded = (canonical_settings(dict(each.settings), major_version) for each in (file, running))
    for key, address in tuple(loaded.items()):
        # The daemon derives the ID of a node that the file identifies only by its address.
        if key.endswith(".ring0_addr") and f"node.{address}.ring0_addr" in configured:
            prefix = key.removesuffix("ring0_addr")
            for own in [own for own in loaded if own.startswith(prefix)]:
                loaded[f"node.{address}.{own.removeprefix(prefix)}"] = loaded.pop(own)
    differing = compare_settings(configured, loaded)
    listed = dict(running.settings)
    if "quorum.provider" in listed:
        return differing
    # The output was filtered, so a key that it lacks may still be set.
    return {key: values for key, values in differing.items() if key in listed}

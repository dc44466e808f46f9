"""Flatten a corosync.conf into the dotted keys that corosync uses internally (cmap), and read values from it.

The functions in this module accept any input. An invalid value is replaced with the default, and
``corosync_rejections`` reports it.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Any

from _mcast.config.cluster import (
    ClusterConfig,
    ClusterNode,
    KnetLink,
    KnetSettings,
    LinkMode,
    QuorumDevice,
    QuorumOptions,
    Ring,
    Times,
    Transport,
)
from _mcast.config.corosync_keys import NETWORK_SECTIONS, Trait, has_trait, key_names, split_key
from _mcast.net.addresses import try_parse
from _mcast.net.protocols.totem.group import group_of
from .sections import ConfigEntry, Section

Cmap = Mapping[str, ConfigEntry]
"""The entries of a corosync.conf by key, such as ``totem.interface.1.mcastport``."""

_INTEGER = re.compile(r"[+-]?[0-9]{1,20}")
_PLAIN_VALUE = re.compile(r"[\w.: +-]{1,255}")


def flatten(root: Section) -> dict[str, ConfigEntry]:
    """Return the entries of a parsed file by key. If a key is repeated, the last entry applies."""
    return dict(entries(root))


def entries(section: Section, path: str = "") -> Iterator[tuple[str, ConfigEntry]]:
    """Yield (key, entry) for every entry in a section and its subsections, including overridden entries."""
    for entry in section.entries:
        yield path + entry.key, entry
    nodes = 0
    for child in section.sections:
        child_path = f"{path}{child.name}."
        if child_path == "totem.interface.":
            child_path += f"{link_number(child)}."
        elif child_path == "nodelist.node.":
            child_path += f"{nodes}."
            nodes += 1
        yield from entries(child, child_path)


def link_number(interface: Section) -> int:
    """Return the number of the link that an ``interface`` section configures."""
    entry = interface.last("linknumber") or interface.last("ringnumber")
    return max(0, integer(entry) or 0)


def integer(entry: ConfigEntry | None) -> int | None:
    """Return the value of an entry as an integer, or None if the entry is missing or is not a number."""
    return int(entry.value) if entry is not None and _INTEGER.fullmatch(entry.value) else None


def literal_address(value: str) -> IPv4Address | IPv6Address | None:
    """Return the IP address that a value specifies, or None if the value is a host name."""
    return try_parse(ip_address, value)


def with_group(ring: Ring, transport: Transport, cluster_name: str, version: int = 4) -> Ring:
    """Return a ring with the multicast group that it uses.

    If the ring has no configured group, the group is derived from the cluster name.
    """
    if not transport.needs_multicast:
        return replace(ring, group="")
    if not ring.group and cluster_name:
        return replace(ring, group=str(group_of(cluster_name, version, ring.number)), is_derived=True)
    address = literal_address(ring.group)
    if ring.group in {"", "broadcast"} or (address is not None and address.is_multicast):
        return ring
    return replace(ring, group="unknown")


def ip_version_of(config: ClusterConfig) -> int:
    """Return the IP version of a cluster's first link.

    Host names are assumed to resolve to IPv4 addresses, unless ``ip_version`` permits only IPv6.
    """
    for text in (*(node.address for node in config.nodes), *(ring.net for ring in config.rings[:1])):
        if (address := literal_address(text)) is not None:
            return address.version
    return 6 if dict(config.settings).get("totem.ip_version") == "ipv6" else 4


def effective_node_id(config: ClusterConfig, node: ClusterNode) -> int | None:
    """Return a node's ID, which corosync derives from the IPv4 address if the node list has no ID.

    Return None if the ID cannot be derived, because the address is a host name.
    """
    address = literal_address(node.address)
    if node.node_id or not isinstance(address, IPv4Address):
        return node.node_id
    clears_high_bit = ("totem.clear_node_high_bit", "yes") in config.settings
    return int(address) & 0x7FFFFFFF if clears_high_bit else int(address)


def text(cmap: Cmap, key: str) -> str:
    """Return the value of a key, or an empty string if the key is not set."""
    return cmap[key].value if key in cmap else ""


def public_settings(cmap: Cmap) -> tuple[tuple[str, str], ...]:
    """Return the recognised totem and quorum settings, without secrets, paths or commands."""
    settings = []
    for key, entry in cmap.items():
        section, name = split_key(key)
        is_known = section in NETWORK_SECTIONS and name in key_names(section)
        is_private = has_trait(section, name, Trait.SECRET | Trait.OMITTED)
        if is_known and not is_private and _PLAIN_VALUE.fullmatch(entry.value):
            settings.append((key, entry.value))
    return tuple(settings)


def encryption(cmap: Cmap) -> tuple[str, str]:
    """Return the cipher and the hash algorithm. ``secauth: on`` sets their defaults to aes256 and sha256."""
    cipher, digest = ("aes256", "sha256") if text(cmap, "totem.secauth") == "on" else ("none", "none")
    return text(cmap, "totem.crypto_cipher") or cipher, text(cmap, "totem.crypto_hash") or digest


def read_times(number: Callable[[str], int | None], token_coefficient_s: float | None) -> Times:
    """Return the Totem timers of either file format. ``number`` returns the value of a key, if it is set."""

    def seconds(key: str) -> float | None:
        milliseconds = number(key)
        return None if milliseconds is None else milliseconds / 1000

    return Times(
        token_s=seconds("token"),
        token_coefficient_s=token_coefficient_s,
        retransmits_before_loss=number("token_retransmits_before_loss_const"),
        retransmit_s=seconds("token_retransmit"),
        hold_s=seconds("hold"),
        consensus_s=seconds("consensus"),
        join_s=seconds("join"),
        merge_s=seconds("merge"),
        fail_recv_const=number("fail_recv_const"),
        seqno_unchanged_const=number("seqno_unchanged_const"),
        miss_count_const=number("miss_count_const"),
        window_size=number("window_size"),
        max_messages=number("max_messages"),
    )


def or_default(value: int | None, default: int) -> int:
    """Return a value that may be 0, or the default if the value is not set."""
    return default if value is None else value


def knet_settings(cmap: Cmap, nodes: tuple[ClusterNode, ...]) -> KnetSettings:
    """Return the kronosnet settings, with one link for each link number in the node list."""
    numbers = sorted({number for node in nodes for number, _ in node.links}) or [0]
    cipher, digest = encryption(cmap)
    modes = {mode.value: mode for mode in LinkMode}
    return KnetSettings(
        links=tuple(_link(cmap, number) for number in numbers),
        cipher=cipher,
        hash=digest,
        **without_none(
            link_mode=modes.get(text(cmap, "totem.link_mode")),
            pmtud_interval_s=_positive(cmap, "totem.knet_pmtud_interval"),
            mtu=_positive(cmap, "totem.knet_mtu"),
        ),
    )


def _link(cmap: Cmap, number: int) -> KnetLink:
    prefix = f"totem.interface.{number}."
    return KnetLink(
        number=number,
        **without_none(
            port=_positive(cmap, f"{prefix}mcastport"),
            priority=_positive(cmap, f"{prefix}knet_link_priority"),  # corosync replaces 0 with the default
            ping_interval_s=_seconds(cmap, f"{prefix}knet_ping_interval"),
            ping_timeout_s=_seconds(cmap, f"{prefix}knet_ping_timeout"),
            ping_precision=_positive(cmap, f"{prefix}knet_ping_precision"),
            pong_count=_positive(cmap, f"{prefix}knet_pong_count"),
            transport=text(cmap, f"{prefix}knet_transport") or None,
        ),
    )


def read_ring(cmap: Cmap, number: int) -> Ring:
    """Return the settings of a ring as they are written."""
    prefix = f"totem.interface.{number}."
    is_broadcast = text(cmap, f"{prefix}broadcast") == "yes"
    return Ring(
        number=number,
        net=text(cmap, f"{prefix}bindnetaddr"),
        group="broadcast" if is_broadcast else text(cmap, f"{prefix}mcastaddr"),
        port=_positive(cmap, f"{prefix}mcastport"),
        ttl=integer(cmap.get(f"{prefix}ttl")),
    )


def quorum_options(cmap: Cmap) -> QuorumOptions:
    """Return the votequorum options."""
    wait_for_all = integer(cmap.get("quorum.wait_for_all"))
    preferred = _tie_breaker_nodes(text(cmap, "quorum.auto_tie_breaker_node") or "lowest")
    return QuorumOptions(
        expected_votes=_positive(cmap, "quorum.expected_votes"),
        wait_for_all=None if wait_for_all is None else bool(wait_for_all),
        last_man_standing=bool(_positive(cmap, "quorum.last_man_standing")),
        # Corosync disables the tie breaker if it cannot read the preferred nodes.
        auto_tie_breaker=bool(_positive(cmap, "quorum.auto_tie_breaker") and preferred),
        auto_tie_breaker_node=preferred or "lowest",
        allow_downscale=bool(_positive(cmap, "quorum.allow_downscale")),
        device=_device(cmap) if text(cmap, "quorum.device.model") else None,
        **without_none(last_man_standing_window_s=_seconds(cmap, "quorum.last_man_standing_window")),
    )


def _tie_breaker_nodes(value: str) -> str | tuple[int, ...]:
    if value in {"lowest", "highest"}:
        return value
    listed = re.match(r"(?:\s*0*[1-9][0-9]*)*", value)
    return tuple(map(int, listed[0].split())) if listed else ()


def _device(cmap: Cmap) -> QuorumDevice:
    net = "quorum.device.net."
    return QuorumDevice(
        host=text(cmap, f"{net}host"),
        votes=integer(cmap.get("quorum.device.votes")),
        keep_active_partition_tie_breaker=text(cmap, f"{net}keep_active_partition_tie_breaker").lower()
        not in {"off", "no", "0"},
        **without_none(
            port=_positive(cmap, f"{net}port"),
            algorithm=text(cmap, f"{net}algorithm") or None,
            tie_breaker=_positive(cmap, f"{net}tie_breaker") or text(cmap, f"{net}tie_breaker") or None,
            timeout_s=_seconds(cmap, "quorum.device.timeout"),
            sync_timeout_s=_seconds(cmap, "quorum.device.sync_timeout"),
            connect_timeout_s=_seconds(cmap, f"{net}connect_timeout"),
        ),
    )


def _positive(cmap: Cmap, key: str) -> int | None:
    value = integer(cmap.get(key))
    return value if value is not None and value > 0 else None


def _seconds(cmap: Cmap, key: str) -> float | None:
    milliseconds = _positive(cmap, key)
    return None if milliseconds is None else milliseconds / 1000


def without_none(**values: object) -> dict[str, Any]:
    """Return the values that are set, so that the other keys keep their defaults."""
    return {key: value for key, value in values.items() if value is not None}

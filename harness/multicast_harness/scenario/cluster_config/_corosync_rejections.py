"""Detect settings that prevent corosync from starting, even though the harness could simulate the cluster.

The rules follow corosync 3.1 (exec/coroparse.c, exec/totemconfig.c and exec/votequorum.c).
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from multicast_harness.scenario.cluster_config._gaps import Gap, Setting, quote
from multicast_harness.scenario.cluster_config.keys import _words
from multicast_harness.scenario.cluster_config.model import ClusterConfig, Transport
from multicast_harness.scenario.cluster_config.sections import Section

_CHOICES = {
    "version": ("2",),
    "transport": ("knet", "udp", "udpu"),
    "link_mode": ("active", "passive", "rr"),
    "ip_version": ("ipv4", "ipv6", "ipv4-6", "ipv6-4"),
    "crypto_model": ("nss", "openssl", "gcrypt"),
    "crypto_cipher": ("none", "aes128", "aes192", "aes256"),
    "crypto_hash": ("none", "md5", "sha1", "sha256", "sha384", "sha512"),
    "knet_transport": ("udp", "sctp"),
    "knet_compression_model": ("none", "zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd"),
}
_SYSTEM_CHOICES = {
    "qb_ipc_type": ("native", "shm", "socket"),
    "sched_rr": ("yes", "no"),
    "move_to_root_cgroup": ("yes", "no", "auto"),
    "allow_knet_handle_fallback": ("yes", "no"),
}
_NUMERIC = _words(
    """
    two_node wait_for_all last_man_standing auto_tie_breaker allow_downscale expected_votes_tracking
    votes last_man_standing_window leaving_timeout nodeid threads token_warning send_join downcheck
    heartbeat_failures_allowed max_network_delay knet_pmtud_interval knet_mtu knet_compression_threshold
    linknumber knet_link_priority knet_ping_interval knet_ping_timeout knet_ping_precision
    knet_pong_count
    """
)
_NUMBER = re.compile(r"[0-9]{1,10}")
_EXCLUDED_BY_DEVICE = ("two_node", "last_man_standing", "auto_tie_breaker", "allow_downscale")
_REJECTED = "corosync would not start, because "
_DEFAULT_JOIN_S = 0.05
_RANGES = {
    "token_warning": (0, 100),
    "knet_link_priority": (0, 255),
    "downcheck": (30, 2**32 - 1),
    "max_network_delay": (30, 2**32 - 1),
}

_Rejection = tuple[str, str]
"""A reason why corosync would not start, as a pair of the invalid key and the rule that it violates."""


def rejections(
    root: Section, config: ClusterConfig, settings: Mapping[str, Setting], *, has_more_links: bool
) -> Iterator[Gap]:
    """Yield an audit finding for each reason why corosync would not start with this configuration."""
    system = {
        entry.key: Setting(entry.line, entry.value)
        for section in root.named("system")
        for entry in section.entries
    }
    found = (
        *_invalid_values(settings, _CHOICES),
        *_invalid_values(system, _SYSTEM_CHOICES),
        *_invalid_timers(config, settings),
        *_invalid_quorum(root, config, settings),
        *_invalid_links(root, config, settings, has_more_links=has_more_links),
    )
    for key, rule in found:
        setting = settings.get(key) or system.get(key)
        yield Gap(
            line=setting.line if setting else 1,
            text=quote(key, setting.value) if setting else "",
            reason=_REJECTED + rule,
        )
    for line, rule in _invalid_sections(root, config, has_more_links=has_more_links):
        yield Gap(line=line, text="", reason=_REJECTED + rule)


def encryption_of(settings: Mapping[str, Setting]) -> tuple[str, str]:
    """Return the encryption cipher and hash algorithm that a corosync configuration selects.

    ``secauth: on`` sets the defaults to aes256 and sha256.
    """
    cipher, digest = ("aes256", "sha256") if _value(settings, "secauth") == "on" else ("none", "none")
    return _value(settings, "crypto_cipher") or cipher, _value(settings, "crypto_hash") or digest


def _value(settings: Mapping[str, Setting], key: str) -> str:
    return settings[key].value if key in settings else ""


def _number(settings: Mapping[str, Setting], key: str) -> int:
    value = _value(settings, key)
    return int(value) if _NUMBER.fullmatch(value) else 0


def _invalid_values(
    settings: Mapping[str, Setting], choices: Mapping[str, tuple[str, ...]]
) -> Iterator[_Rejection]:
    for key, setting in settings.items():
        if key in choices and setting.value not in choices[key]:
            yield key, f"{key} must be one of: {', '.join(choices[key])}"
        elif key in _NUMERIC and not _NUMBER.fullmatch(setting.value):
            yield key, f"{key} must be a number"
        elif key in _RANGES and not _RANGES[key][0] <= int(setting.value) <= _RANGES[key][1]:
            yield key, f"{key} must be between {_RANGES[key][0]} and {_RANGES[key][1]}"


def _invalid_timers(config: ClusterConfig, settings: Mapping[str, Setting]) -> Iterator[_Rejection]:
    if "version" not in settings:
        yield "version", 'the totem section must contain "version: 2"'
    times = config.times
    if times.consensus_s is not None and times.consensus_s < (times.join_s or _DEFAULT_JOIN_S):
        yield "consensus", "the consensus timeout is shorter than the join timeout"


def _invalid_quorum(
    root: Section, config: ClusterConfig, settings: Mapping[str, Setting]
) -> Iterator[_Rejection]:
    if any(device.last("model") for quorum in root.named("quorum") for device in quorum.named("device")):
        for key in _EXCLUDED_BY_DEVICE:
            if _number(settings, key):
                yield key, f"{key} cannot be combined with a quorum device"
    elif (
        sum(node.votes for node in config.nodes) % 2
        and _number(settings, "auto_tie_breaker")
        and _number(settings, "last_man_standing")
        and not _number(settings, "wait_for_all")
    ):
        yield (
            "auto_tie_breaker",
            "auto_tie_breaker and last_man_standing require wait_for_all if the number of votes is odd",
        )


def _invalid_links(
    root: Section, config: ClusterConfig, settings: Mapping[str, Setting], *, has_more_links: bool
) -> Iterator[_Rejection]:
    cipher, digest = encryption_of(settings)
    if cipher != "none" and digest == "none":
        yield (
            "crypto_cipher" if "crypto_cipher" in settings else "crypto_hash",
            "encryption with crypto_cipher also requires crypto_hash",
        )
    if config.transport is not Transport.UDP and config.ttl != 1:
        yield "ttl", "ttl can only be set for the udp transport"
    if config.transport is not Transport.KNET and _value(settings, "knet_link_priority") not in {"", "1"}:
        yield "knet_link_priority", "a link priority can only be set for knet"
    if config.transport is Transport.KNET or _is_for_corosync_2(root, settings):
        return
    if has_more_links:
        yield "transport", "corosync 3 supports a second link only with the knet transport"
    if (cipher, digest) != ("none", "none"):
        key = next(key for key in ("crypto_cipher", "crypto_hash", "secauth") if key in settings)
        yield key, "corosync 3 supports encryption only with the knet transport"


def _invalid_sections(
    root: Section, config: ClusterConfig, *, has_more_links: bool
) -> Iterator[tuple[int, str]]:
    """Yield (line number, violated rule) for each invalid node or ``uidgid`` entry in a corosync.conf."""
    for section in root.named("uidgid"):
        for entry in section.entries:
            if entry.key not in {"uid", "gid"}:
                yield entry.line, "uidgid may contain only uid and gid"
    if config.transport is not Transport.KNET:
        return
    nodes = [node for section in root.named("nodelist") for node in section.named("node")]
    links = [{entry.key for entry in node.entries if entry.key.endswith("_addr")} for node in nodes]
    for node, own_links in zip(nodes, links, strict=True):
        if own_links != links[0]:
            yield node.line, "all nodes must have the same links"
        if node.last("nodeid") is None:
            yield node.line, "knet requires a nodeid for every node"
        if has_more_links and node.last("name") is None:
            yield node.line, "every node must have a name if the cluster has several links"


def _is_for_corosync_2(root: Section, settings: Mapping[str, Setting]) -> bool:
    """Return whether a corosync.conf was written for corosync 2.

    Such a file relies on keys or defaults that were replaced in corosync 3.
    """
    return (
        "transport" not in settings
        or not settings.keys().isdisjoint({"ringnumber", "rrp_mode"})
        or root.last("compatibility") is not None
    )

"""The keys of corosync.conf and the attributes of cman's cluster.conf, with one row for each.

The rows follow corosync 1.4 to 3.1.10 (corosync.conf(5), votequorum(5), corosync-qdevice(8), exec/coroparse.c
and exec/totemconfig.c) and cman(5). A key without a row is unsupported, may be a secret, and is not run.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import Enum, Flag, auto

from .cluster import MAX_LINKS

HEADER = "{"
"""The name of the row that describes a section itself. No key can have this name."""
ANY = "*"
"""The name of the row that describes all other keys of a section and of its subsections."""
CMAN_ROOT = "<cluster>"
"""The start of the paths of cluster.conf, which keeps them apart from the sections of corosync.conf."""
NETWORK_SECTIONS = ("totem", "totem.interface", "quorum", "quorum.device", "quorum.device.net")
"""The sections that configure the ring and the quorum, apart from the list of nodes."""
_INDEX = re.compile(r"\.[0-9]+(?=\.)")


class KeyUse(Enum):
    """The treatment of a key in a simulation."""

    MODELLED = auto()
    UNMODELLED = auto()
    NEUTRAL = auto()
    """The value does not affect a working cluster, but a change can keep a node from joining."""
    IRRELEVANT = auto()
    """Neither the value nor a change affects the membership or the quorum."""


class ChangeEffect(Enum):
    """The behaviour that changes with a modelled key, which selects the simulation that evaluates it."""

    UNKNOWN = auto()
    TRAFFIC = auto()
    """The transport or its addresses. All nodes must be restarted together."""
    FAILOVER = auto()
    """The reaction to a single failure."""
    SHRINKING = auto()
    """The reaction to several failures, which can be a split brain unless wait_for_all is set."""
    PACKET_SIZE = auto()


class Trait(Flag):
    """The properties of a key that do not depend on each other."""

    NONE = 0
    SAFE = auto()
    """Root may run the key from an untrusted file. It opens no file or device, and starts no program."""
    SECRET = auto()
    """The value is never copied. A section is left out entirely if its ``ANY`` row is secret."""
    OMITTED = auto()
    """A lab leaves the key out or supplies its own value, without any effect on the cluster."""
    LOCAL = auto()
    """The nodes, or a file and the running daemon, can have different values in a healthy cluster."""
    DERIVED = auto()
    """The daemon stores a value of its own in cmap if the file does not set the key."""
    SEPARATING = auto()
    """A node with another value cannot join the cluster, or its link stays down."""
    IMPLIES_KNET = auto()
    """Only a file for the knet transport has the key."""
    NEEDS_KNET = auto()
    """Corosync 2 accepts the key with any transport, but corosync 3 only with knet."""


@dataclass(frozen=True, slots=True)
class Key:
    """The row of one key."""

    use: KeyUse
    traits: Trait = Trait.NONE
    change: ChangeEffect = ChangeEffect.UNKNOWN
    bits: int = 0
    """The width of the value, if corosync reads it as an unsigned integer."""
    choices: tuple[str, ...] = ()
    """The only values with which corosync starts, if they are limited."""
    default: str | None = None
    """The default, if it depends neither on the version nor on another setting."""
    only: str | None = None
    """A pattern for the values to which ``use`` applies. Other values are not modelled."""

    def use_of(self, value: str) -> KeyUse:
        """Return the treatment of a value of this key."""
        return self.use if self.only is None or re.fullmatch(self.only, value) else KeyUse.UNMODELLED


_MODELLED, _UNMODELLED, _NEUTRAL, _IRRELEVANT = (
    KeyUse.MODELLED,
    KeyUse.UNMODELLED,
    KeyUse.NEUTRAL,
    KeyUse.IRRELEVANT,
)
_TRAFFIC, _FAILOVER = ChangeEffect.TRAFFIC, ChangeEffect.FAILOVER
_SAFE, _SECRET, _OMITTED, _DERIVED = Trait.SAFE, Trait.SECRET, Trait.OMITTED, Trait.DERIVED
_LOCAL = _SAFE | Trait.LOCAL
_SEPARATING = _SAFE | Trait.SEPARATING
_KNET = _SAFE | Trait.IMPLIES_KNET
_CRYPTO = _SAFE | Trait.NEEDS_KNET
_YES_NO, _ON_OFF = ("yes", "no"), ("on", "off")

_TOTEM = {
    HEADER: Key(_MODELLED, _SAFE),
    "version": Key(_MODELLED, _SAFE, bits=32, only="2"),
    "config_version": Key(_IRRELEVANT, _SEPARATING, bits=64, default="0"),
    "cluster_name": Key(_MODELLED, _SEPARATING),
    "cluster_uuid": Key(_IRRELEVANT, _SAFE | _OMITTED),  # Only pcs reads it.
    "transport": Key(_MODELLED, _SEPARATING, _TRAFFIC),
    "ip_version": Key(_MODELLED, _SEPARATING, choices=("ipv4", "ipv6", "ipv4-6", "ipv6-4")),
    "ip_dscp": Key(_NEUTRAL, _SAFE, default="0"),
    "netmtu": Key(_MODELLED, _SAFE, _TRAFFIC, bits=32),
    "nodeid": Key(_NEUTRAL, _LOCAL, bits=32),
    "clear_node_high_bit": Key(_NEUTRAL, _SAFE, default="no"),
    "threads": Key(_NEUTRAL, _LOCAL, bits=32),
    "vsftype": Key(_MODELLED, _SAFE, default="none", only="none"),
    "block_unlisted_ips": Key(_NEUTRAL, _SAFE, default="yes"),
    # Timers and flow control.
    "token": Key(_MODELLED, _SAFE, _FAILOVER, bits=32),
    "token_coefficient": Key(_MODELLED, _SAFE, _FAILOVER, bits=32, default="650"),
    "token_warning": Key(_IRRELEVANT, _LOCAL, bits=32),
    "token_retransmit": Key(_MODELLED, _SAFE, bits=32),
    "token_retransmits_before_loss_const": Key(_MODELLED, _SAFE, bits=32, default="4"),
    "hold": Key(_MODELLED, _SAFE, bits=32),
    "consensus": Key(_MODELLED, _SAFE, _FAILOVER, bits=32),
    "join": Key(_MODELLED, _SAFE, bits=32, default="50"),
    "send_join": Key(_MODELLED, _SAFE, bits=32, default="0", only="0"),
    "merge": Key(_MODELLED, _SAFE, bits=32, default="200"),
    "downcheck": Key(_UNMODELLED, _SAFE, bits=32, default="1000"),
    "fail_recv_const": Key(_MODELLED, _SAFE, bits=32, default="2500"),
    "seqno_unchanged_const": Key(_MODELLED, _SAFE, bits=32, default="30"),
    "miss_count_const": Key(_MODELLED, _SAFE, bits=32, default="5"),
    "heartbeat_failures_allowed": Key(_MODELLED, _SAFE, bits=32, default="0", only="0"),
    "max_network_delay": Key(_UNMODELLED, _SAFE, bits=32, default="50"),
    "window_size": Key(_MODELLED, _SAFE, bits=32, default="50"),
    "max_messages": Key(_MODELLED, _SAFE, bits=32, default="17"),
    "cancel_token_hold_on_retransmit": Key(_MODELLED, _SAFE, default="no", only="no"),
    # Encryption.
    "secauth": Key(_NEUTRAL, _CRYPTO),
    "crypto_cipher": Key(_NEUTRAL, _CRYPTO, choices=("none", "aes128", "aes192", "aes256")),
    "crypto_hash": Key(_NEUTRAL, _CRYPTO, choices=("none", "md5", "sha1", "sha256", "sha384", "sha512")),
    "crypto_model": Key(_NEUTRAL, _CRYPTO | _KNET | _LOCAL, choices=("nss", "openssl", "gcrypt")),
    "crypto_type": Key(_NEUTRAL, _CRYPTO | _LOCAL),
    "crypto_compat": Key(_NEUTRAL, _CRYPTO | _LOCAL),
    "keyfile": Key(_NEUTRAL, _OMITTED),
    "key": Key(_NEUTRAL, _OMITTED | _SECRET),
    # Kronosnet. The level and the threshold only tune the compression, whose model is reported.
    "link_mode": Key(_MODELLED, _KNET, _FAILOVER, choices=("active", "passive", "rr"), default="passive"),
    "knet_mtu": Key(_MODELLED, _KNET, ChangeEffect.PACKET_SIZE, bits=32, default="0"),
    "knet_pmtud_interval": Key(_MODELLED, _SAFE, ChangeEffect.PACKET_SIZE, bits=32, default="30"),
    "knet_compression_model": Key(
        _UNMODELLED, _SAFE, choices=("zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd")
    ),
    "knet_compression_threshold": Key(_NEUTRAL, _LOCAL, bits=32),
    "knet_compression_level": Key(_NEUTRAL, _LOCAL),
    # The redundant rings of corosync 1 and 2.
    "rrp_mode": Key(_MODELLED, _SAFE | Trait.NEEDS_KNET, default="none"),
    "rrp_problem_count_timeout": Key(_UNMODELLED, _SAFE, bits=32, default="2000"),
    "rrp_problem_count_threshold": Key(_UNMODELLED, _SAFE, bits=32, default="10"),
    "rrp_problem_count_mcast_threshold": Key(_UNMODELLED, _SAFE, bits=32),
    "rrp_token_expired_timeout": Key(_UNMODELLED, _SAFE, bits=32),
    "rrp_autorecovery_check_timeout": Key(_UNMODELLED, _SAFE, bits=32, default="1000"),
}
_INTERFACE = {
    HEADER: Key(_MODELLED, _SAFE, _FAILOVER),
    # Corosync makes the number a part of the other keys, and replaces bindnetaddr with its own address.
    "ringnumber": Key(_MODELLED, _LOCAL, _FAILOVER),
    "linknumber": Key(_MODELLED, _LOCAL | _KNET, _FAILOVER, bits=8),
    "bindnetaddr": Key(_MODELLED, _LOCAL | _DERIVED),
    "mcastaddr": Key(_MODELLED, _SEPARATING | _DERIVED, _TRAFFIC),
    "mcastport": Key(_MODELLED, _SEPARATING | _DERIVED, _TRAFFIC, bits=16),
    "broadcast": Key(_MODELLED, _SEPARATING, default="no"),
    "ttl": Key(_MODELLED, _SAFE, bits=8, default="1"),
    "knet_transport": Key(_MODELLED, _SEPARATING | _KNET, choices=("udp", "sctp"), default="udp", only="udp"),
    "knet_link_priority": Key(_MODELLED, _SAFE, _FAILOVER, bits=8, default="1"),
    "knet_ping_interval": Key(_MODELLED, _SAFE, _FAILOVER, bits=32),
    "knet_ping_timeout": Key(_MODELLED, _SAFE, _FAILOVER, bits=32),
    "knet_ping_precision": Key(_MODELLED, _SAFE, bits=32, default="2048"),
    "knet_pong_count": Key(_MODELLED, _SAFE, _FAILOVER, bits=32, default="2"),
}
_NODE = {
    HEADER: Key(_MODELLED, _SAFE),
    "name": Key(_MODELLED, _SAFE),
    "nodeid": Key(_MODELLED, _SAFE | _DERIVED, bits=32),
    "quorum_votes": Key(_MODELLED, _SAFE, _FAILOVER, bits=32, default="1"),
    "ring0_addr": Key(_MODELLED, _SEPARATING),
    **{f"ring{link}_addr": Key(_MODELLED, _SEPARATING | Trait.NEEDS_KNET) for link in range(1, MAX_LINKS)},
}
_QUORUM = {
    HEADER: Key(_MODELLED, _SAFE),
    "provider": Key(_MODELLED, _SAFE, choices=("corosync_votequorum", "corosync_ykd", "quorum_cman")),
    "expected_votes": Key(_MODELLED, _SAFE, _FAILOVER, bits=32),
    "votes": Key(_UNMODELLED, _LOCAL, bits=32),
    "two_node": Key(_MODELLED, _SAFE, _FAILOVER, bits=8, default="0"),
    "wait_for_all": Key(_MODELLED, _SAFE, _FAILOVER, bits=8),
    "last_man_standing": Key(_MODELLED, _SAFE, ChangeEffect.SHRINKING, bits=8, default="0"),
    "last_man_standing_window": Key(_MODELLED, _SAFE, ChangeEffect.SHRINKING, bits=32, default="10000"),
    "auto_tie_breaker": Key(_MODELLED, _SAFE, _FAILOVER, bits=8, default="0"),
    "auto_tie_breaker_node": Key(_MODELLED, _SAFE, _FAILOVER, default="lowest"),
    "allow_downscale": Key(_MODELLED, _SAFE, bits=8, default="0"),
    "expected_votes_tracking": Key(_MODELLED, bits=8, default="0", only="0"),  # Tracking writes a file.
    "leaving_timeout": Key(_NEUTRAL, _LOCAL, bits=32),
    "quorumdev_poll": Key(_NEUTRAL, _LOCAL),
}
_LOG_FACILITIES = "daemon|local[0-7]|auth|authpriv|cron|ftp|kern|lpr|mail|news|syslog|user|uucp"
_LOG_PRIORITY = Key(_IRRELEVANT, _OMITTED, only="(?i)emerg|alert|crit|err|error|warning|notice|info|debug")
_LOG_TARGET = Key(_IRRELEVANT, _OMITTED, choices=(*_YES_NO, *_ON_OFF))
_CMAN_TOTEM = """
    version netmtu token token_retransmit token_retransmits_before_loss_const hold consensus join send_join
    merge downcheck fail_recv_const seqno_unchanged_const miss_count_const window_size max_messages
    heartbeat_failures_allowed max_network_delay secauth keyfile vsftype threads rrp_mode
"""
_SERVICE = {ANY: Key(_IRRELEVANT)}
_PRIVATE_SERVICE = {ANY: Key(_IRRELEVANT, _SECRET)}

KEYS: dict[str, dict[str, Key]] = {
    "": {"compatibility": Key(_IRRELEVANT, _OMITTED)},
    "totem": _TOTEM,
    "totem.interface": _INTERFACE,
    "totem.interface.member": {HEADER: Key(_MODELLED), "memberaddr": Key(_MODELLED)},
    "nodelist": {HEADER: Key(_MODELLED, _SAFE)},
    "nodelist.node": _NODE,
    "quorum": _QUORUM,
    "quorum.device": {
        HEADER: Key(_MODELLED),
        "model": Key(_MODELLED, only="net"),
        "timeout": Key(_MODELLED, change=_FAILOVER, bits=32, default="10000"),
        "sync_timeout": Key(_MODELLED, change=_FAILOVER, bits=32, default="30000"),
        "votes": Key(_MODELLED, change=_FAILOVER, bits=32),
        "master_wins": Key(_MODELLED, bits=8, default="0", only="0"),
    },
    "quorum.device.net": {
        HEADER: Key(_MODELLED),
        "host": Key(_MODELLED),
        "port": Key(_MODELLED, default="5403"),
        "algorithm": Key(_MODELLED, change=_FAILOVER, default="ffsplit", only="ffsplit|lms"),
        "tie_breaker": Key(_MODELLED, change=_FAILOVER, default="lowest", only="lowest|highest|[1-9][0-9]*"),
        "connect_timeout": Key(_MODELLED),
        "keep_active_partition_tie_breaker": Key(_MODELLED),
        "tls": Key(_NEUTRAL, default="on"),
        "force_ip_version": Key(_NEUTRAL, Trait.LOCAL),
    },
    "quorum.device.heuristics": {"mode": Key(_NEUTRAL, only="off"), ANY: Key(_NEUTRAL)},
    "logging": {
        HEADER: Key(_IRRELEVANT, _SAFE | _OMITTED),
        "timestamp": Key(_IRRELEVANT, _SAFE | _OMITTED, choices=(*_ON_OFF, "hires")),
        "debug": Key(_IRRELEVANT, _SAFE | _OMITTED, choices=(*_ON_OFF, "trace")),
        "fileline": Key(_IRRELEVANT, _OMITTED, choices=_ON_OFF),
        "function_name": Key(_IRRELEVANT, _OMITTED, choices=_ON_OFF),
        "blackbox": Key(_IRRELEVANT, _OMITTED, choices=_ON_OFF),
        "to_stderr": _LOG_TARGET,
        "to_syslog": _LOG_TARGET,
        "to_logfile": _LOG_TARGET,
        "syslog_priority": _LOG_PRIORITY,
        "logfile_priority": _LOG_PRIORITY,
        "syslog_facility": Key(_IRRELEVANT, _OMITTED, only=_LOG_FACILITIES),
        ANY: Key(_IRRELEVANT, _OMITTED | _SECRET),
    },
    "system": {
        HEADER: Key(_NEUTRAL, _SAFE | _OMITTED),
        "qb_ipc_type": Key(_NEUTRAL, _OMITTED, choices=("native", "shm", "socket")),
        "sched_rr": Key(_NEUTRAL, _OMITTED, choices=_YES_NO),
        "priority": Key(_NEUTRAL, _OMITTED),
        "move_to_root_cgroup": Key(_NEUTRAL, _OMITTED, choices=(*_YES_NO, "auto")),
        "allow_knet_handle_fallback": Key(_NEUTRAL, _OMITTED, choices=_YES_NO),
        ANY: Key(_NEUTRAL, _OMITTED),
    },
    "resources": {
        "watchdog_device": Key(_IRRELEVANT, _OMITTED, only="off|"),
        ANY: Key(_UNMODELLED, _OMITTED),
    },
    "nozzle": {ANY: Key(_UNMODELLED)},  # It creates a network interface.
    "uidgid": {ANY: Key(_IRRELEVANT, _OMITTED | _SECRET)},
    "qb": {"ipc_type": Key(_NEUTRAL, _OMITTED), ANY: Key(_NEUTRAL, _OMITTED)},
    # The services of corosync 1.
    "aisexec": {ANY: Key(_NEUTRAL, _OMITTED | _SECRET)},
    "amf": {"mode": Key(_NEUTRAL, _OMITTED), ANY: Key(_NEUTRAL, _OMITTED)},
    "event": {ANY: Key(_NEUTRAL, _OMITTED)},
    "service": {"name": Key(_NEUTRAL, _OMITTED), ANY: Key(_NEUTRAL, _OMITTED)},
    # cluster.conf.
    CMAN_ROOT: {
        HEADER: Key(_MODELLED),
        "name": _TOTEM["cluster_name"],
        "config_version": _TOTEM["config_version"],
        "alias": Key(_NEUTRAL, _SECRET),
    },
    "<cluster>.cman": {
        HEADER: Key(_MODELLED),
        "transport": _TOTEM["transport"],
        "port": _INTERFACE["mcastport"],
        "broadcast": _INTERFACE["broadcast"],
        "expected_votes": _QUORUM["expected_votes"],
        "two_node": _QUORUM["two_node"],
        "keyfile": _TOTEM["keyfile"],
        "nodename": Key(_NEUTRAL),
        "shutdown_timeout": Key(_NEUTRAL),
        "ccsd_poll": Key(_NEUTRAL),
        "quorum_dev_poll": Key(_NEUTRAL),
        "debug": Key(_NEUTRAL),
        "cluster_id": Key(_UNMODELLED),
        "hash_cluster_id": Key(_UNMODELLED),
        "upgrading": Key(_UNMODELLED),
        "disable_openais": Key(_UNMODELLED),
        "disallowed": Key(_UNMODELLED),
    },
    "<cluster>.cman.multicast": {
        HEADER: Key(_MODELLED),
        "addr": _INTERFACE["mcastaddr"],
        "ttl": _INTERFACE["ttl"],
        "port": Key(_UNMODELLED),
        "interface": Key(_UNMODELLED),
    },
    "<cluster>.cman.altmulticast": {
        HEADER: Key(_MODELLED),
        "addr": Key(_MODELLED),
        "ttl": Key(_MODELLED),
        "port": Key(_MODELLED),
    },
    "<cluster>.totem": {name: _TOTEM[name] for name in (HEADER, *_CMAN_TOTEM.split())},
    "<cluster>.clusternodes": {HEADER: Key(_MODELLED)},
    "<cluster>.clusternodes.clusternode": {
        HEADER: Key(_MODELLED),
        "name": _NODE["ring0_addr"],
        "nodeid": _NODE["nodeid"],
        "votes": _NODE["quorum_votes"],
        "weight": Key(_NEUTRAL),
        "port": Key(_UNMODELLED),
    },
    "<cluster>.clusternodes.clusternode.altname": {HEADER: Key(_MODELLED), "name": _NODE["ring1_addr"]},
    "<cluster>.quorumd": {"label": Key(_UNMODELLED), "device": Key(_UNMODELLED), ANY: Key(_UNMODELLED)},
    "<cluster>.quorumd.heuristic": {ANY: Key(_NEUTRAL)},
    # Fencing, logging and the services that react to the membership.
    "<cluster>.clusternodes.clusternode.fence": _PRIVATE_SERVICE,
    "<cluster>.clusternodes.clusternode.unfence": _PRIVATE_SERVICE,
    "<cluster>.fencedevices": _PRIVATE_SERVICE,
    "<cluster>.rm": _PRIVATE_SERVICE,
    "<cluster>.logging": _PRIVATE_SERVICE,
    "<cluster>.uidgid": _PRIVATE_SERVICE,
    "<cluster>.fence_daemon": _SERVICE,
    "<cluster>.fence_xvmd": _SERVICE,
    "<cluster>.gfs_controld": _SERVICE,
    "<cluster>.dlm": {"protocol": Key(_IRRELEVANT), **_SERVICE},
    "<cluster>.group": {ANY: Key(_NEUTRAL)},
    "<cluster>.clvmd": {ANY: Key(_NEUTRAL)},
}
"""The rows by section or XML element, and by name. A section is a dotted path without numbers."""


def find_key(section: str, name: str = HEADER) -> Key | None:
    """Return the row of a key or of a section. Return None if it is unknown."""
    if name in KEYS.get(section, ()):
        return KEYS[section][name]
    while section and ANY not in KEYS.get(section, ()):
        section = section.rpartition(".")[0]
    return KEYS[section][ANY] if section else None


def has_trait(section: str, name: str, traits: Trait) -> bool:
    """Return whether a key is known and has at least one of the traits."""
    key = find_key(section, name)
    return key is not None and bool(key.traits & traits)


def is_default(section: str, name: str, value: str) -> bool:
    """Return whether a key of corosync.conf has the value that it would have without its line."""
    key = find_key(section, name)
    return key is not None and value == key.default


def key_names(section: str) -> frozenset[str]:
    """Return the names of the keys that have a separate row in a section."""
    return frozenset(KEYS.get(section, ())) - {HEADER, ANY}


def split_key(key: str) -> tuple[str, str]:
    """Split a cmap key into its section, without link or node numbers, and its name."""
    section, _, name = _INDEX.sub("", key).rpartition(".")
    return section, name


ONLY_KNET = frozenset(name for name, key in (_TOTEM | _INTERFACE).items() if Trait.IMPLIES_KNET in key.traits)
"""The names of the keys that only a file for the knet transport has."""

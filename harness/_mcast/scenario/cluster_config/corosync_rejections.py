"""Find the settings that prevent corosync from starting.

The rules are those of corosync 3.1 (exec/coroparse.c, totemconfig.c, logconfig.c and votequorum.c).
``benchmarks/agreement/config_acceptance.py`` compares them with the installed corosync.
"""

from collections.abc import Iterator
from pathlib import PurePosixPath

from _mcast.config.cluster import MAX_LINKS, ClusterConfig, QuorumOptions, Transport
from _mcast.config.corosync_keys import ONLY_KNET, Key, KeyUse, find_key, key_names, split_key
from _mcast.errors import ScenarioError
from _mcast.net.protocols.totem.config import CONSENSUS_FACTOR, TOKEN_COEFFICIENT_S, TOKEN_S
from ..source.suggestions import closest
from .cmap import Cmap, entries, integer, link_number, literal_address, text
from .sections import ConfigEntry, Section

REJECTED = "corosync would not start, because "

_COROSYNC_2_HINT = 'if this file is for corosync 2, add "rrp_mode: none" to the totem section'
_MIN_TIMEOUT_MS = 30
_MIN_HOLD_MS = 14
_JOIN_MS = 50
_RETRANSMITS = 4
_MAX_KNET_NODE_ID = 65535

_LOGGER_NAMES = {"logging.logger_subsys": "subsys", "logging.logging_daemon": "name"}
"""The key that each subsection of ``logging`` must contain."""
_LOGGER_KEYS = {
    **{name: name for name in ("debug", "to_stderr", "to_syslog", "to_logfile", "syslog_facility")},
    **{name: name for name in ("syslog_priority", "logfile_priority")},
    "to_file": "to_logfile",
    "syslog_level": "syslog_priority",
}
"""The current name of each key that corosync validates in ``logging`` and in its subsections."""

_Rejection = tuple[ConfigEntry | Section, str]
"""An entry or section of the file, and the rule that it violates."""


class RejectedConfigError(ScenarioError):
    """Raised for a corosync.conf that is well-formed, but with which corosync would not start."""


def rejections(root: Section, cmap: Cmap, config: ClusterConfig) -> Iterator[_Rejection]:
    """Yield each reason why corosync would not start with this configuration.

    A file without a node list is treated as an excerpt, so the settings that it lacks are not errors.
    """
    invalid = [*_invalid_values(root), *_invalid_loggers(root)]
    yield from invalid
    if invalid:
        return
    totem = next(root.named("totem"), root)
    conflicts = quorum_conflicts(
        config.quorum, two_node=config.two_node, votes=tuple(node.votes for node in config.nodes)
    )
    by_key = (
        *_invalid_version(cmap, config),
        *_invalid_timers(cmap, len(config.nodes)),
        *_invalid_transport(cmap, config),
        *_invalid_interfaces(cmap, config),
        *((f"quorum.{key}", rule) for key, rule in conflicts if is_votequorum(cmap)),
    )
    for key, rule in by_key:
        yield cmap.get(key) or totem, rule
    yield from _invalid_nodes(root, config)
    yield from _unused_interfaces(root, config)


def is_votequorum(cmap: Cmap) -> bool:
    """Return whether the configuration loads votequorum, which reads the other quorum options."""
    return text(cmap, "quorum.provider") == "corosync_votequorum"


def is_for_corosync_2(cmap: Cmap) -> bool:
    """Return whether a corosync.conf relies on keys or defaults that corosync 3 replaced."""
    names = {split_key(key)[1] for key in cmap}
    if "totem.transport" not in cmap or names & {"ringnumber", "rrp_mode", "compatibility"}:
        return True
    # The tools of corosync 2 write secauth or sha1, whereas those of corosync 3 write a key of their own.
    has_old_encryption = text(cmap, "totem.secauth") == "on" or text(cmap, "totem.crypto_hash") == "sha1"
    return has_old_encryption and not needs_corosync_3(cmap)


def needs_corosync_3(cmap: Cmap) -> bool:
    """Return whether a corosync.conf has a key or a value that corosync 2 does not know."""
    names = {split_key(key)[1] for key in cmap}
    return (
        text(cmap, "totem.transport") == Transport.KNET
        or text(cmap, "totem.ip_version") in {"ipv4-6", "ipv6-4"}
        or not names.isdisjoint({*ONLY_KNET, "cluster_uuid"})
    )


def corosync_3_conflicts(cmap: Cmap, config: ClusterConfig) -> Iterator[tuple[str, str]]:
    """Yield (key, violated rule) for each setting that corosync 2 accepts, but corosync 3 does not."""
    if config.transport is Transport.KNET:
        return
    if len(config.knet.links) > 1:
        yield "totem.transport", "corosync 3 supports a second link only with the knet transport"
    if (config.knet.cipher, config.knet.hash) != ("none", "none"):
        yield _crypto_key(cmap), "corosync 3 supports encryption only with the knet transport"


def quorum_conflicts(
    options: QuorumOptions, *, two_node: bool, votes: tuple[int, ...]
) -> Iterator[tuple[str, str]]:
    """Yield (key, violated rule) for each combination of quorum options that votequorum rejects."""
    has_tie_breaker = options.auto_tie_breaker
    waits = two_node if options.wait_for_all is None else options.wait_for_all
    if has_tie_breaker and sum(votes) % 2 and not waits:
        has_tie_breaker = False  # Corosync disables the tie breaker in this case.
        if options.last_man_standing:
            rule = "auto_tie_breaker and last_man_standing require wait_for_all if the number of votes is odd"
            yield "auto_tie_breaker", rule
    device = options.device
    if device is None:
        return
    excluded = {
        "two_node": two_node,
        "last_man_standing": options.last_man_standing,
        "auto_tie_breaker": has_tie_breaker,
        "allow_downscale": options.allow_downscale,
    }
    yield from ((key, f"{key} cannot be combined with a quorum device") for key, on in excluded.items() if on)
    if device.votes is None and options.expected_votes:
        yield "expected_votes", "the quorum device needs a votes setting if expected_votes is set"
    elif device.votes is None and sum(votes) != len(votes):
        yield "device.model", "the quorum device needs a votes setting unless every node has one vote"
    elif device.votes and options.expected_votes and options.expected_votes - device.votes < 2:
        yield "expected_votes", "expected_votes must exceed the votes of the quorum device by at least 2"


def _invalid_values(root: Section) -> Iterator[_Rejection]:
    for key, entry in entries(root):
        section, name = split_key(key)
        row, number = find_key(section, name), integer(entry)
        if row is not None and row.choices and entry.value not in row.choices:
            yield entry, f"{name} must be one of {', '.join(row.choices)}{closest(entry.value, row.choices)}"
        elif row is not None and row.bits and (number is None or not 0 <= number < 1 << row.bits):
            is_flag = section == "quorum" and row.bits == 8
            yield (
                entry,
                f"{name} must be {'0 or 1' if is_flag else f'a number from 0 to {(1 << row.bits) - 1}'}",
            )
        elif section == "uidgid" and name not in {"uid", "gid"}:
            yield entry, "uidgid may contain only uid and gid"
        elif section == "totem.interface.member" and name != "memberaddr":
            yield entry, "member may contain only memberaddr"


def _logger_entries(root: Section) -> Iterator[tuple[ConfigEntry, Key | None]]:
    """Yield the effective entries of corosync's loggers, each with the row that limits its values, if any."""
    for path, section in root.walk():
        if path != "logging" and path not in _LOGGER_NAMES:
            continue
        daemon = section.last("name") if path == "logging.logging_daemon" else None
        if daemon is not None and daemon.value != "corosync":
            continue
        for entry in {entry.key: entry for entry in section.entries}.values():
            yield entry, find_key("logging", _LOGGER_KEYS[entry.key]) if entry.key in _LOGGER_KEYS else None


def _invalid_loggers(root: Section) -> Iterator[_Rejection]:
    """Yield the errors of the logging section that the table of keys does not reveal."""
    for path, section in root.walk():
        if path in _LOGGER_NAMES and section.last(_LOGGER_NAMES[path]) is None:
            yield section, f"{section.name} must contain {_LOGGER_NAMES[path]}"
    checked = {at for at, _ in _invalid_values(root) if isinstance(at, ConfigEntry)}
    for entry, row in _logger_entries(root):
        if row is not None and row.choices and entry.value not in row.choices and entry not in checked:
            yield entry, f"{entry.key} must be one of {', '.join(row.choices)}"
        elif entry.key == "logfile" and entry.value.rpartition("/")[2] in {"", ".", ".."}:
            yield entry, "logfile must name a file, not a directory"


def start_conditions(root: Section) -> dict[str, ConfigEntry]:
    """Return the conditions for corosync's start that the file cannot show, with the entry for each.

    A condition is phrased as a clause. Two files that depend on the same condition use the same clause.
    """
    found: dict[str, ConfigEntry] = {}
    for entry, row in _logger_entries(root):
        if entry.key == "logfile":
            # Corosync opens the file even if to_logfile is off.
            path = PurePosixPath(entry.value)
            if path.suffix != ".log":
                found[f"it can open {path} as a file"] = entry
            elif str(path.parent) != "/var/log":
                found[f"the directory {path.parent} exists on every node"] = entry
        elif row is not None and row.use_of(entry.value) is KeyUse.UNMODELLED:
            found[f"it knows the value {entry.value} of {entry.key}"] = entry
    for key, entry in entries(root):
        if key in {"uidgid.uid", "uidgid.gid"} and integer(entry) is None and entry.value != "root":
            found[f"the {'user' if entry.key == 'uid' else 'group'} {entry.value} exists on every node"] = (
                entry
            )
    return found


def _invalid_version(cmap: Cmap, config: ClusterConfig) -> Iterator[tuple[str, str]]:
    if integer(cmap.get("totem.version")) != 2 and ("totem.version" in cmap or config.nodes):
        yield "totem.version", 'the totem section must contain "version: 2"'


def _invalid_timers(cmap: Cmap, nodes: int) -> Iterator[tuple[str, str]]:
    def setting(name: str, default: float) -> int:
        return integer(cmap.get(f"totem.{name}")) or int(default)

    coefficient = integer(cmap.get("totem.token_coefficient"))
    added = max(0, nodes - 2) * (round(TOKEN_COEFFICIENT_S * 1000) if coefficient is None else coefficient)
    token = setting("token", TOKEN_S * 1000) + added
    divisor = setting("token_retransmits_before_loss_const", _RETRANSMITS) + 0.2
    retransmit = setting("token_retransmit", token / divisor)
    join, consensus = setting("join", _JOIN_MS), setting("consensus", CONSENSUS_FACTOR * token)
    timers = {"token": token, "join": join, "consensus": consensus}
    timers |= {name: setting(name, _MIN_TIMEOUT_MS) for name in ("merge", "downcheck", "max_network_delay")}
    if retransmit < _MIN_TIMEOUT_MS and not setting("token_retransmit", 0):
        least = _MIN_TIMEOUT_MS * divisor - added
        rule = f"the token timeout is too short for the number of retransmits; use at least {least:.0f} ms"
        yield "totem.token", rule
        return
    for name, value in (timers | {"token_retransmit": retransmit}).items():
        if value < _MIN_TIMEOUT_MS:
            yield f"totem.{name}", f"{name} must be at least {_MIN_TIMEOUT_MS} ms"
    if setting("hold", _MIN_HOLD_MS) < _MIN_HOLD_MS:
        yield "totem.hold", f"hold must be at least {_MIN_HOLD_MS} ms"
    if consensus < join:
        key = "consensus" if "totem.consensus" in cmap else "join"
        yield f"totem.{key}", "the consensus timeout is shorter than the join timeout"
    if setting("token_warning", 0) > 100:
        yield "totem.token_warning", "token_warning must be a percentage from 0 to 100"


def _crypto_key(cmap: Cmap) -> str:
    keys = (f"totem.{name}" for name in ("crypto_cipher", "crypto_hash", "secauth"))
    return next((key for key in keys if key in cmap), "")


def _invalid_transport(cmap: Cmap, config: ClusterConfig) -> Iterator[tuple[str, str]]:
    if config.knet.cipher != "none" and config.knet.hash == "none":
        yield _crypto_key(cmap), "encryption with crypto_cipher also requires crypto_hash"
    if is_for_corosync_2(cmap):
        return
    for key, rule in corosync_3_conflicts(cmap, config):
        yield key, rule if key == "totem.transport" else f"{rule}; {_COROSYNC_2_HINT}"


def _invalid_interfaces(cmap: Cmap, config: ClusterConfig) -> Iterator[tuple[str, str]]:
    for key, entry in cmap.items():
        section, name = split_key(key)
        if section != "totem.interface" or name not in key_names(section):
            continue
        value = integer(entry)
        if name == "ttl" and value != 1 and config.transport is not Transport.UDP:
            yield key, "ttl can only be set for the udp transport"
        elif name == "knet_link_priority" and (value or 1) != 1 and config.transport is not Transport.KNET:
            yield key, "a link priority can only be set for knet"


def _unused_interfaces(root: Section, config: ClusterConfig) -> Iterator[_Rejection]:
    """Yield each ``interface`` section that configures a link for which the nodes have no addresses."""
    numbers = {link.number for link in config.knet.links}
    if config.transport is Transport.UDP or not any(node.links for node in config.nodes):
        return
    for interface in (section for totem in root.named("totem") for section in totem.named("interface")):
        number = link_number(interface)
        is_stored = any(entry.key != "linknumber" for entry in interface.entries)
        if is_stored and number not in numbers and interface.last("ringnumber") is None:
            yield interface, f"link {number} is configured here, but the nodes have no ring{number}_addr"


def _invalid_nodes(root: Section, config: ClusterConfig) -> Iterator[_Rejection]:
    sections = [node for nodelist in root.named("nodelist") for node in nodelist.named("node")]
    numbers = {link.number for link in config.knet.links}
    versions: dict[int, int] = {}
    used: set[int | None] = set()
    for section, node in zip(sections, config.nodes, strict=False):
        if node.node_id and node.node_id in used:
            yield section.last("nodeid") or section, f"nodeid {node.node_id} is used twice"
        used.add(node.node_id)
        for entry in section.entries:
            number = entry.key.removeprefix("ring").removesuffix("_addr")
            if entry.key == f"ring{number}_addr" and number.isdecimal() and int(number) >= MAX_LINKS:
                yield entry, f"link numbers must be below {MAX_LINKS}"
        for link, address in node.links:
            parsed = literal_address(address)
            if parsed is not None and versions.setdefault(link, parsed.version) != parsed.version:
                yield section, f"the addresses of link {link} must all have the same IP version"
        if {link for link, _ in node.links} != numbers:
            yield section, "all nodes must have the same links"
        if config.transport is not Transport.KNET:
            continue
        if not 0 < (node.node_id or 0) <= _MAX_KNET_NODE_ID:
            yield section, f"knet requires a nodeid from 1 to {_MAX_KNET_NODE_ID} for every node"
        if len(numbers) > 1 and not node.name:
            yield section, "every node must have a name if the cluster has several links"

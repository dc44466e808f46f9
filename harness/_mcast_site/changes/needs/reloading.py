"""The changes to corosync.conf that a reload applies, ignores or rejects.

The rules follow ``remove_ro_entries`` in exec/cfg.c, and ``votequorum_readconfig`` in exec/votequorum.c.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig, Program, Transport
from _mcast.config.corosync_keys import is_default, split_key
from _mcast.net.protocols.knet.config import ping_timers
from _mcast.scenario.cluster_config.editing import text_with_settings
from _mcast.scenario.cluster_config.old_versions import CURRENT_VERSION
from _mcast_site.model.devices import STANDARD_MTU
from .state import cluster_nodes, link_addresses

_TOTEM_KEYS = ("ip_version", "ip_dscp", "rrp_mode")
"""The ignored settings that only ``ClusterConfig.settings`` holds."""
_QUORUM_OPTIONS = {
    "wait_for_all": "wait_for_all",
    "last_man_standing": "last_man_standing",
    "last_man_standing_window": "last_man_standing_window_s",
    "auto_tie_breaker": "auto_tie_breaker",
    "auto_tie_breaker_node": "auto_tie_breaker_node",
    "allow_downscale": "allow_downscale",
}
"""The options that votequorum reads only at its start, with their fields in ``QuorumOptions``."""
_CMAP_KEYS = {
    "encryption": ("totem.secauth", "totem.crypto_cipher", "totem.crypto_hash"),
    "mcastaddr": ("totem.interface.0.mcastaddr",),
    "mcastport": ("totem.interface.0.mcastport",),
    **{name: (f"quorum.{name}",) for name in _QUORUM_OPTIONS},
}
"""The keys of the ignored settings that are not a single key of ``totem``."""
STALE_PING_TIMERS = "up to version 3.1.10, a reload derives the ping timers from the previous token timeout"
"""The reason for ``needs_second_reload``, to follow a sentence about corosync."""


def reload_rejection(running: ClusterConfig, file: ClusterConfig) -> str:
    """Return the reason why corosync would reject a whole reload, or an empty string."""
    old_nodes, new_nodes = cluster_nodes(running), cluster_nodes(file)
    remaining_nodes = old_nodes.keys() & new_nodes.keys()
    for node in sorted(remaining_nodes):
        old_addresses = dict(old_nodes[node].addresses)
        new_addresses = dict(new_nodes[node].addresses)
        remaining_links = link_addresses(running, node).keys() & new_addresses.keys()
        for number in sorted(remaining_links):
            if old_addresses[number] != new_addresses[number]:
                return f"it cannot change the address of an existing link ({node}, link {number})"
    return ""


def needs_second_reload(running: ClusterConfig, file: ClusterConfig) -> bool:
    """Return whether, after one reload, kronosnet may detect a failed link only after the token is lost."""
    if (
        running.transport is not Transport.KNET
        or len(file.knet.links) == 1
        or file.token_s >= running.token_s
    ):
        return False
    for link in file.knet.links:
        interval_s, timeout_s = ping_timers(running.token_s, link.pong_count)
        if link.ping_timeout_s is None and interval_s + timeout_s >= file.token_s:
            return True
    return False


def fixed_changes(running: ClusterConfig, file: ClusterConfig) -> Iterator[str]:
    """Yield the changed settings that a running corosync ignores."""
    # The groups are compared only within one transport. Another transport is a change of its own.
    new_group = file.group if running.transport is file.transport else running.group
    settings: dict[str, tuple[object, object]] = {
        "transport": (running.transport, file.transport),
        "cluster_name": (running.name, file.name),
        "netmtu": (running.net_mtu or STANDARD_MTU, file.net_mtu or STANDARD_MTU),
        "mcastaddr": (running.group, new_group),
        "mcastport": (running.port, file.port),
    }
    if running.major_version < CURRENT_VERSION:
        settings["encryption"] = (running.knet.cipher, running.knet.hash), (file.knet.cipher, file.knet.hash)
    old, new = _without_defaults(running), _without_defaults(file)
    for name in _TOTEM_KEYS:
        settings[name] = old.get(f"totem.{name}"), new.get(f"totem.{name}")
    for name, field in _QUORUM_OPTIONS.items():
        settings[name] = getattr(running.quorum, field), getattr(file.quorum, field)
    for name, (before, after) in settings.items():
        if before != after:
            yield name


def _without_defaults(config: ClusterConfig) -> dict[str, str]:
    return {key: value for key, value in config.settings if not is_default(*split_key(key), value)}


def reloaded(running: ClusterConfig, file: ClusterConfig) -> ClusterConfig:
    """Return the configuration that corosync runs after a reload, with a text that has the same effect."""
    ignored = list(fixed_changes(running, file))
    if not ignored:
        return file
    running_values = _values_of(ignored, running)
    merged_settings = {**dict(file.settings), **running_values}
    settings = [(key, value) for key, value in merged_settings.items() if value is not None]
    text = running.text if file.program is Program.CMAN else text_with_settings(file, running_values)
    running_quorum_options = {field: getattr(running.quorum, field) for field in _QUORUM_OPTIONS.values()}
    result = replace(
        file,
        transport=running.transport,
        name=running.name,
        net_mtu=running.net_mtu,
        group=running.group,
        port=running.port,
        quorum=replace(file.quorum, **running_quorum_options),
        settings=tuple(settings),
        text=text,
    )
    if running.major_version < CURRENT_VERSION:
        return replace(result, major_version=running.major_version, knet=running.knet)
    return result


def _values_of(names: Iterable[str], config: ClusterConfig) -> dict[str, str | None]:
    """Return the value of each key that belongs to some settings. None stands for a key that is not set."""
    settings = dict(config.settings)
    values = {}
    for name in names:
        for key in _CMAP_KEYS.get(name, [f"totem.{name}"]):
            values[key] = settings.get(key)
    return values

"""Derive corosync node settings from a scenario and any configuration file embedded in it.

Keys in the scenario file take precedence over the embedded configuration file, which takes precedence over
the cluster-wide settings.
"""

from collections import ChainMap
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from _mcast.config.cluster import ClusterConfig, KnetSettings, QuorumOptions, Times, Transport
from _mcast.errors import ScenarioError
from _mcast.net.protocols.totem.group import group_of
from _mcast.scenario.cluster_config.audit import audit
from _mcast.scenario.cluster_config.cmap import without_none
from _mcast.scenario.cluster_config.corosync_rejections import REJECTED, quorum_conflicts
from _mcast.scenario.cluster_config.read import read
from _mcast.scenario.sections.tools import CorosyncSettings, CorosyncUse
from ..resolve.names import Loc
from ..types.tool_use import Use
from .cluster_links import match_nodes, node_ids, node_links, plan_links
from .cluster_nodes import starts
from .corosync_fields import CorosyncFields
from .quorum_options import plan_quorum_options
from .ring_names import with_addresses

_CRYPTO = ("totem.secauth", "totem.crypto_cipher", "totem.crypto_hash")
_OVERRIDES = {
    "cluster_name": ("totem.cluster_name",),
    "transport": ("totem.transport", *_CRYPTO),
    "group": ("totem.interface.0.mcastaddr",),
    "broadcast": ("totem.interface.0.broadcast",),
    "port": ("totem.interface.0.mcastport",),
    "ttl": ("totem.interface.0.ttl",),
    "netmtu": ("totem.netmtu",),
    "token": ("totem.token", "totem.token_coefficient"),
    "token_coefficient": ("totem.token_coefficient",),
    "consensus": ("totem.consensus",),
    "link_mode": ("totem.link_mode",),
    "knet_mtu": ("totem.knet_mtu",),
    "knet_pmtud_interval": ("totem.knet_pmtud_interval",),
    "cipher": _CRYPTO,
    "hash": _CRYPTO,
    "two_node": ("quorum.two_node",),
    "expected_votes": ("quorum.expected_votes",),
    "wait_for_all": ("quorum.wait_for_all",),
    "last_man_standing": ("quorum.last_man_standing",),
    "last_man_standing_window": ("quorum.last_man_standing_window",),
    "auto_tie_breaker": ("quorum.auto_tie_breaker", "quorum.auto_tie_breaker_node"),
    "allow_downscale": ("quorum.allow_downscale",),
}
"""The corosync.conf keys that each scenario key overrides."""
_LINK_OVERRIDES = {
    "priority": "knet_link_priority",
    "port": "mcastport",
    "ping_interval": "knet_ping_interval",
    "ping_timeout": "knet_ping_timeout",
    "pong_count": "knet_pong_count",
}


def cluster_settings(use: Use[CorosyncUse]) -> dict[str, Any]:
    """Return the settings that all nodes share, keyed by ``PlanCorosync`` field name."""
    written = use.written
    hosts = use.hosts("corosync", written.corosync)
    found = read_embedded_config(use, written, ("config",), hosts)
    ring = ring_settings(use, written, found)
    quorum = planned_quorum(use, found, hosts)
    entries = match_nodes(use, found, hosts)
    ids = node_ids(found, entries, hosts)
    knet, link_hosts = plan_links(use, found, with_addresses(use, entries), hosts, ring["transport"])
    options, qnetd_host = plan_quorum_options(use, found, dict(zip(hosts, ids, strict=True)))
    _check_combination(use, knet, options, quorum)
    return {
        **ring,
        "port": _first_port(written, ring["port"]),
        "hosts": hosts,
        "message_s": 1 / written.messages,
        "size": written.size,
        "two_node": quorum.two_node,
        "votes": quorum.votes,
        "expected_votes": quorum.expected,
        "starts": starts(use, written.starts, hosts),
        "knet": knet,
        "link_hosts": () if link_hosts == (hosts,) else link_hosts,
        "quorum": options,
        "qnetd_host": qnetd_host,
        "configured_ids": () if ids == tuple(range(1, len(hosts) + 1)) else ids,
        "verbatim": _verbatim_settings(found.settings if found else (), written),
    }


def node_settings(use: Use[CorosyncUse], cluster: CorosyncFields) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield each node that is listed under ``except``, with the settings that apply to it."""
    secrets = [_inline_key(use.written.config)]
    for name, written in use.written.except_.items():
        if not use.node("except", name, cluster.hosts):
            continue
        found = read_embedded_config(use, written, ("except", name, "config"), cluster.hosts)
        secrets.append(secrets[0] if found is None else _inline_key(written.config))
        own = ring_settings(use, written, found, cluster)
        own["port"] = _first_port(written, own["port"])
        knet = node_links(use, name, found, cluster.knet)
        own["knet"] = replace(knet, key_number=secrets.index(secrets[-1]))
        own["verbatim"] = _verbatim_settings(found.settings if found else cluster.verbatim, written)
        if found is not None and any(key.startswith("quorum.") for key, _ in found.settings):
            quorum = planned_quorum(use, found, cluster.hosts)
            ids = dict(zip(cluster.hosts, cluster.node_ids, strict=True))
            options, _ = plan_quorum_options(use, found, ids)
            device = options.device if cluster.qnetd_host else None
            own |= {"two_node": quorum.two_node, "quorum": replace(options, device=device)}
            own["expected_votes"] = options.expected_votes or sum(cluster.votes)
        yield use.names.canonical(name), own


def _check_combination(
    use: Use[CorosyncUse], knet: KnetSettings, options: QuorumOptions, quorum: Quorum
) -> None:
    """Report scenario keys that corosync would reject together with the other settings."""
    given = use.written.model_fields_set
    found = list(quorum_conflicts(options, two_node=quorum.two_node, votes=quorum.votes))
    if knet.cipher != "none" and knet.hash == "none":
        found.append(("hash", "a cipher also requires a hash"))
    for key, rule in found:
        place = next((name for name in (key, "quorum_device", "cipher", "config") if name in given), ())
        use.mistake(place, REJECTED + rule)


def _first_port(written: CorosyncSettings, port: int) -> int:
    link = written.links.get(0)
    return port if link is None or link.port is None else link.port


def read_embedded_config(
    use: Use[CorosyncUse], written: CorosyncSettings, place: Loc, hosts: tuple[str, ...]
) -> ClusterConfig | None:
    """Parse the cluster configuration file that is embedded in the scenario, if there is one.

    Report an error for anything that corosync or cman would reject.
    """
    if written.config is None:
        return None
    try:
        found = read(written.config, Path("config"))
    except ScenarioError as error:
        for problem in error.problems:
            use.mistake(place, f"line {problem.line} of the cluster configuration: {problem.message}")
        return None
    if found.nodes and len(found.nodes) != len(hosts):
        remedy = "add the other nodes to the configuration, or remove them from this entry"
        if len(found.nodes) > len(hosts):
            remedy = 'add each absent node to this entry, and give it a "stop_corosync" step at 0s'
        use.mistake(
            place,
            f"the cluster configuration lists {len(found.nodes)} nodes, but the scenario runs corosync on "
            f"{len(hosts)}; {remedy}",
        )
    return found


def ring_settings(
    use: Use[CorosyncUse],
    written: CorosyncSettings,
    found: ClusterConfig | None,
    cluster: CorosyncFields | None = None,
) -> dict[str, Any]:
    """Return the corosync settings for a cluster or a node, keyed by ``PlanCorosync`` field name.

    For a node that overrides some settings, ``cluster`` supplies the cluster-wide values.
    """
    here = {key: getattr(written, key) for key in written.model_fields_set}
    defaults = {key: field.default for key, field in CorosyncSettings.model_fields.items()}
    chosen = ChainMap(without_none(**here), _configured_keys(found), _common_keys(cluster), defaults)
    name, group = chosen["cluster_name"], chosen["group"]
    uses_group = Transport(chosen["transport"]).needs_multicast
    if group is not None and not uses_group and group.version != use.common["version"]:
        group = None  # The unused group would give the cluster's packets the wrong IP version.
    if group is None or (cluster is not None and group == cluster.group and name != cluster.cluster_name):
        group = group_of(name, use.common["version"])
    times = found.times if found else cluster.times if cluster else Times()
    return {
        "cluster_name": name,
        "transport": Transport(chosen["transport"]),
        "group": group,
        "broadcast": chosen["broadcast"] and Transport(chosen["transport"]) is Transport.UDP,
        "port": chosen["port"],
        "hops": chosen["ttl"],
        "net_mtu": chosen["netmtu"],
        "times": _with_written(times, written),
    }


def _configured_keys(found: ClusterConfig | None) -> dict[str, Any]:
    """Return the values that a cluster configuration file sets, under the key names used in
    scenario files.
    """
    if found is None:
        return {}
    return without_none(
        cluster_name=found.name or None,
        transport=found.transport,
        group=found.group,
        broadcast=found.broadcast,
        port=found.port,
        ttl=found.ttl,
        netmtu=found.net_mtu,
    )


def _common_keys(cluster: CorosyncFields | None) -> dict[str, Any]:
    """Return the corosync settings shared by the whole cluster, under the key names used in
    scenario files.
    """
    if cluster is None:
        return {}
    return {
        "cluster_name": cluster.cluster_name,
        "transport": cluster.transport,
        "group": cluster.group,
        "broadcast": cluster.broadcast,
        "port": cluster.port,
        "ttl": cluster.hops,
        "netmtu": cluster.net_mtu,
    }


def _with_written(times: Times, written: CorosyncSettings) -> Times:
    """Return the Totem timers with the values from the scenario file applied.

    A token timeout in a scenario is the total timeout, unless the scenario also sets a coefficient.
    """
    if written.token is not None:
        times = replace(times, token_s=written.token, token_coefficient_s=0.0)
    if written.token_coefficient is not None:
        times = replace(times, token_coefficient_s=written.token_coefficient)
    return times if written.consensus is None else replace(times, consensus_s=written.consensus)


@dataclass(frozen=True, slots=True, kw_only=True)
class Quorum:
    """The votes of each node and the number of expected votes."""

    two_node: bool
    votes: tuple[int, ...]
    expected: int


def planned_quorum(use: Use[CorosyncUse], found: ClusterConfig | None, hosts: tuple[str, ...]) -> Quorum:
    """Combine the quorum settings of the scenario and the cluster configuration file.

    Invalid settings are reported as validation errors.
    """
    written = use.written
    two_node = written.two_node
    if found is not None and "two_node" not in written.model_fields_set:
        two_node = found.two_node
    by_host = {host: node.votes for host, node in match_nodes(use, found, hosts).items()}
    by_host = {**dict.fromkeys(hosts, 1), **by_host}
    for name, votes in written.votes.items():
        if use.node("votes", name, hosts):
            by_host[use.names.canonical(name)] = votes
    expected = written.expected_votes or (found.expected_votes if found else None)
    return Quorum(
        two_node=two_node, votes=tuple(by_host.values()), expected=expected or sum(by_host.values())
    )


# Select the settings of an embedded corosync.conf that the installed corosync receives unchanged.


def _verbatim_settings(
    settings: tuple[tuple[str, str], ...], written: CorosyncSettings
) -> tuple[tuple[str, str], ...]:
    """Return the settings that no key in the scenario overrides."""
    overridden = set(_overridden_keys(written))
    has_device_keys = isinstance(written, CorosyncUse) and "quorum_device" in written.model_fields_set
    return tuple(
        (key, value)
        for key, value in settings
        if key not in overridden and not (has_device_keys and key.startswith("quorum.device."))
    )


def _overridden_keys(written: CorosyncSettings) -> Iterator[str]:
    for key in written.model_fields_set:
        yield from _OVERRIDES.get(key, ())
    for number, link in written.links.items():
        for key in link.model_fields_set & _LINK_OVERRIDES.keys():
            yield f"totem.interface.{number}.{_LINK_OVERRIDES[key]}"


def _inline_key(config: str | None) -> str:
    """Return the encryption key that a configuration contains, for comparison between nodes."""
    setting = None if config is None else audit(config).settings.get("key")
    return "" if setting is None else setting.value

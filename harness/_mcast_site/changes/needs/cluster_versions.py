"""Determine the cluster configuration of each version of a site, as the site's corosync would run it."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Address

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig, ClusterNode, Program, Transport
from _mcast.errors import HarnessError, Problem
from _mcast.scenario.cluster_config.old_versions import (
    CURRENT_VERSION,
    OLD_TOKEN_MS,
    corosync_3_errors,
    for_version,
    has_old_default_token,
    implied_version,
)
from _mcast_site.ingest.cluster_inputs.config_copies import choose_cluster
from _mcast_site.ingest.cluster_inputs.hosts_files import usual_addresses
from _mcast_site.ingest.cluster_inputs.node_identity import identify_nodes
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.cluster_networks import parse_ipv4
from _mcast_site.ingest.draft.hosts.uplinks import ipv4_addresses, possible_host_names
from _mcast_site.ingest.load import Site


class NoClusterError(HarnessError):
    """Raised when the input does not show the nodes and votes of a cluster, so that it has no needs."""


@dataclass(frozen=True, slots=True)
class InstalledVersion:
    """The major version of a site's corosync. ``is_evident`` is false if the input suits other versions."""

    major: int
    is_evident: bool
    reason: str


def installed_version(site: Site) -> InstalledVersion:
    """Return the version of corosync that a site runs, according to its command output or its file."""
    config = site.cluster
    assert config is not None
    if config.program is Program.CMAN:
        return InstalledVersion(1, is_evident=True, reason="cman runs it")
    if len(site.corosync_versions) == 1:
        reason = "a log or a command output shows that version"
        return InstalledVersion(min(site.corosync_versions), is_evident=True, reason=reason)
    if (implied := implied_version(config)) is not None:
        return InstalledVersion(implied, is_evident=True, reason="the file has settings of that version")
    return InstalledVersion(CURRENT_VERSION, is_evident=False, reason="nothing indicates an older version")


def resolve_clusters(sites: Sequence[Site]) -> list[ClusterConfig]:
    """Return the cluster configuration of each site, with its addresses and defaults filled in.

    The first site is OLD, whose configuration also applies to a site that has none. Raises NoClusterError.
    """
    old, *later_sites = sites
    if old.cluster is None:
        raise NoClusterError("OLD has no corosync.conf or cluster.conf")
    installed = installed_version(old).major
    old_config = _resolve_cluster(old, old, installed)
    configs = [old_config]
    for site in later_sites:
        if site.cluster is None:
            configs.append(old_config)
        else:
            configs.append(_resolve_cluster(site, old, installed))
    if old_config.qdevice == "disk":
        raise NoClusterError("the votes of the quorum disk in OLD cannot be evaluated")
    if not old_config.nodes:
        raise NoClusterError("OLD has neither a node list nor the network files of all nodes")
    return configs


def _resolve_cluster(site: Site, old: Site, installed: int) -> ClusterConfig:
    """Fill in the defaults, the nodes and the addresses of one site. OLD runs the version ``installed``."""
    assert site.cluster is not None and old.cluster is not None
    version = _version_for(site.cluster, old.cluster, installed)
    config = for_version(site.cluster, version)
    if any(map(has_old_default_token, old.corosync_releases)):
        config = replace(config, default_token_s=OLD_TOKEN_MS / 1000)
    if not config.nodes and config.transport is Transport.UDP:
        # Without a node list, the hosts' files show the nodes. A site without such files keeps OLD's.
        site_with_hosts = site if site.hosts else old
        config = replace(config, nodes=_bound_nodes(config, site_with_hosts))
    return _with_addresses(config, site, old)


def version_errors(old: Site, new: Site) -> Iterator[Problem]:
    """Yield the settings of NEW that need corosync 2, although the site evidently runs corosync 3."""
    file = choose_cluster(new.files)
    if old.cluster is None or file is None or file.cluster is None:
        return
    installed = installed_version(old)
    # Only corosync 3 has kronosnet, which is also its default transport.
    is_evident = installed.is_evident or old.cluster.transport is Transport.KNET
    if is_evident and installed.major >= CURRENT_VERSION:
        yield from corosync_3_errors(file.cluster, file.path)


def version_assumptions(old: Site, configs: Sequence[ClusterConfig], source: str) -> Iterator[Assumption]:
    """Yield the guesses about a cluster that runs an older corosync. ``source`` is the name of its file."""
    old_config = configs[0]
    if old_config.major_version >= CURRENT_VERSION:
        return
    reason = (
        f"the nodes are assumed to run corosync {old_config.major_version}, because "
        f"{installed_version(old).reason}"
    )
    yield AssumptionCode.CLUSTER_DEFAULT.assumption(
        file=source, reason=reason, version=str(old_config.major_version)
    )
    if any(config.major_version >= CURRENT_VERSION for config in configs):
        reason = "corosync 3 is assumed to be installed on each node before it starts with the new file"
        yield AssumptionCode.CLUSTER_DEFAULT.assumption(file=source, reason=reason)
    if old.cluster is not None and not old.cluster.nodes:
        reason = "the file has no node list, so the hosts in the subnet of bindnetaddr are taken as the nodes"
        yield AssumptionCode.HOST_IDENTITY.assumption(file=source, reason=reason)
    if any(map(has_redundant_ring, configs)):
        reason = "only ring 0 is evaluated, although ring 1 may keep the cluster whole if ring 0 fails"
        yield AssumptionCode.CLUSTER_SETTING.assumption(file=source, reason=reason)
    if old_config.program is Program.CMAN:
        reason = "the fencing of cman is not evaluated, and it may reset any node that leaves the cluster"
        yield AssumptionCode.CLUSTER_SETTING.assumption(file=source, reason=reason)


def has_redundant_ring(config: ClusterConfig) -> bool:
    """Return whether a configuration uses the redundant ring protocol, which corosync 3 lacks."""
    return config.major_version < CURRENT_VERSION and len(config.rings) > 1


def _version_for(config: ClusterConfig, old: ClusterConfig, installed: int) -> int:
    """Return the version that runs a file. A new file may belong to an upgrade."""
    implied = implied_version(config)
    if config.program is not old.program:
        return implied or CURRENT_VERSION
    is_upgrade = implied == CURRENT_VERSION and implied_version(old) != CURRENT_VERSION
    return CURRENT_VERSION if is_upgrade else installed


def _bound_nodes(config: ClusterConfig, site: Site) -> tuple[ClusterNode, ...]:
    """Return the hosts that have an address in the subnet of ``bindnetaddr``, as corosync 2 selects it.

    Return no nodes if the input lacks some of the hosts that ``expected_votes`` counts.
    """
    if not config.rings:
        return ()
    bind_address = parse_ipv4(config.rings[0].net)
    if bind_address is None:
        return ()
    nodes = []
    for host in site.hosts:
        name = next(iter(possible_host_names(host)), "")
        address = _bound_address(host, bind_address)
        if name and address:
            nodes.append(ClusterNode(address=address, name=name, links=((0, address),)))
    expected_count = config.expected_votes or 0
    if len(nodes) < 2 or len(nodes) < expected_count:
        return ()
    return tuple(nodes)


def _bound_address(host: Configuration, bind_address: IPv4Address) -> str:
    """Return the first address of a host whose subnet contains ``bind_address``, or an empty string."""
    for _, address in ipv4_addresses(host.device):
        if bind_address in address.network:
            return str(address.ip)
    return ""


def _with_addresses(config: ClusterConfig, site: Site, old: Site) -> ClusterConfig:
    """Replace the host names that /etc/hosts resolves. ``SiteState`` applies each node's deviations."""
    addresses = (
        usual_addresses(site.inputs.members) | usual_addresses(old.inputs.members) | site.host_addresses
    )
    config = identify_nodes(config, site.hosts, addresses)
    if (device := config.quorum.device) is not None:
        device = replace(device, host=addresses.get(device.host.lower(), device.host))
    return replace(config, quorum=replace(config.quorum, device=device))


def may_keep_version(copies: list[tuple[str, bool]]) -> bool:
    """Return whether edited copies of corosync.conf may adopt the others without a new ``config_version``.

    ``copies`` holds the path of each copy, and whether it is unchanged. A joining corosync only requires that
    no member has a higher version. That is not enough if Proxmox VE manages the file.
    """
    are_local = all(path == "/etc/corosync/corosync.conf" for path, _ in copies)
    return are_local and any(is_unchanged for _, is_unchanged in copies)


def cluster_source(configurations: Iterable[Configuration]) -> str:
    """Return the name of the first file that contains a cluster configuration, or an empty string."""
    return next((each.coverage.source for each in configurations if each.device.cluster), "")

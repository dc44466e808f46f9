"""The settings of a planned corosync cluster, which a node can override."""

from dataclasses import dataclass

from _mcast.config.cluster import KnetLink, KnetSettings, QuorumOptions, Times, Transport
from _mcast.net.wire.membership import Address
from ..types.devices import PlanHost
from ..types.optional import optional
from .cluster_nodes import PlanClusterNodes

_DEFAULT_KNET, _DEFAULT_QUORUM = KnetSettings(), QuorumOptions()


def host_name(host: PlanHost) -> str:
    """Return the host name of a node that has its own corosync.conf."""
    return dict(host.files).get("/etc/hostname", "").strip() or host.owner


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeConfiguration:
    """The corosync.conf that a node reads if it starts or reloads at or after ``at_s``.

    ``node_id`` is 0 if the file does not list the node. ``listed_ids`` contains the IDs in the node list.
    ``interfaces`` contains the node's interface for each link in ``knet``, or "" if it is unknown.
    """

    host: str
    at_s: float
    node_id: int
    name: str
    listed_ids: tuple[int, ...]
    transport: Transport
    knet: KnetSettings
    interfaces: tuple[str, ...]
    quorum: QuorumOptions


@dataclass(frozen=True, slots=True, kw_only=True)
class ResolvedName:
    """The ``address`` that /etc/hosts of ``host`` gives the name of ``node`` on a link.

    ``planned`` is the address of the interface that ``node`` has for that link.
    """

    host: str
    node: str
    link: int
    name: str
    address: Address
    planned: Address
    is_ambiguous: bool = optional(False)
    """Whether the file has further addresses for the name, which the resolver may prefer."""

    def __str__(self) -> str:
        """Describe a wrong address, as a clause whose subject is ``host``."""
        return f"resolves the ring name {self.name} to {self.address} instead of {self.planned} (/etc/hosts)"


@dataclass(frozen=True, slots=True, kw_only=True)
class CorosyncFields(PlanClusterNodes):
    """The settings of a corosync cluster that runs on ``hosts``.

    A value of None in ``times`` selects corosync's default for the number of nodes. The application on each
    node sends a message of ``size`` bytes every ``message_s`` seconds. ``votes`` lists each node's votes in
    the order of ``hosts``.
    """

    cluster_name: str
    transport: Transport
    group: Address
    hops: int
    net_mtu: int
    times: Times
    message_s: float
    size: int
    two_node: bool
    votes: tuple[int, ...]
    expected_votes: int
    broadcast: bool = optional(False)
    knet: KnetSettings = optional(_DEFAULT_KNET)  # noqa: RUF009  it returns a field
    quorum: QuorumOptions = optional(_DEFAULT_QUORUM)  # noqa: RUF009  it returns a field
    """The quorum options. ``expected_votes`` does not include the votes of a quorum device by default."""
    qnetd_host: str = optional("")
    """The host or interface on which qnetd listens, if ``quorum`` has a device."""
    configured_ids: tuple[int, ...] = optional(())
    """The node IDs in the order of ``hosts``, or empty if they are 1, 2, 3 and so on.

    Use ``node_ids`` instead of reading this field.
    """
    link_hosts: tuple[tuple[str, ...], ...] = optional(())
    """The interface of each node on each link, or empty if there is one link and it uses ``hosts``.

    Use ``endpoints`` instead of reading this field.
    """
    verbatim: tuple[tuple[str, str], ...] = optional(())
    """The settings of the embedded corosync.conf that the scenario does not override, under their cmap keys.

    The installed corosync receives these settings unchanged, including those that the model ignores.
    """
    file_ids: tuple[tuple[str, int], ...] = optional(())
    """The ID of each node that has its own corosync.conf. An ID can be a duplicate, or 0 if it is unknown."""
    configurations: tuple[NodeConfiguration, ...] = optional(())
    """The nodes' own files, including those of later steps. Each node's files are sorted by time."""
    resolved_names: tuple[ResolvedName, ...] = optional(())
    """The names in the node list that the nodes find in their own /etc/hosts."""

    def wrong_names(self, host: str, link: KnetLink) -> dict[str, ResolvedName]:
        """Return the names on a link that a host resolves to another address than the planned, by node."""
        own = (item for item in self.resolved_names if (item.host, item.link) == (host, link.number))
        return {item.node: item for item in own if item.address != item.planned}

    def describe_wrong_name(self, sender: str, receiver: str, link: KnetLink) -> str:
        """Describe a name that separates two nodes, in a clause about ``receiver``, or return ""."""
        for host, prefix in ((receiver, ""), (sender, f"cannot exchange packets with {sender}, which ")):
            for node, wrong in self.wrong_names(host, link).items():
                if node in {sender, receiver}:
                    return f"{prefix}{wrong}"
        return ""

    @property
    def has_later_files(self) -> bool:
        """Whether a step replaces a file of a node after the node's first start."""
        return any(found.at_s > 0 for found in self.configurations)

    @property
    def transports(self) -> set[Transport]:
        """The initial transport of the cluster, and the transports in later files."""
        return {self.transport, *(found.transport for found in self.configurations if found.at_s > 0)}

    def configuration_at(self, host: str, at_s: float) -> NodeConfiguration | None:
        """Return the file that a node has at a time, or None if the lab generates its file."""
        own = (found for found in reversed(self.configurations) if found.host == host)
        return next((found for found in own if found.at_s <= at_s), None)

    def id_at(self, host: str, at_s: float) -> int:
        """Return the ID of a node whose installed corosync starts at a time."""
        found = self.configuration_at(host, at_s)
        return (found.node_id if found else 0) or self.installed_ids[host]

    @property
    def hosts_by_id(self) -> dict[int, str]:
        """The host that has each node ID in any of its files. A duplicate ID stands for its first host."""
        found = {node_id: host for host, node_id in reversed(self.installed_ids.items())}
        for configuration in self.configurations:
            found.setdefault(configuration.node_id, configuration.host)
        return found

    def endpoints(self, link: KnetLink) -> tuple[str, ...]:
        """Return the interface that each node uses for a link, such as n1.eth1, in the order of ``hosts``.

        With the udp and udpu transports, ``knet.links`` has exactly one entry.
        """
        numbers = [known.number for known in self.knet.links]
        return self.link_hosts[numbers.index(link.number)] if self.link_hosts else self.hosts

    @property
    def installed_ids(self) -> dict[str, int]:
        """The node ID that the installed corosync uses on each host."""
        return dict(zip(self.hosts, self.node_ids, strict=True)) | dict(self.file_ids)

    @property
    def node_ids(self) -> tuple[int, ...]:
        """The corosync node IDs, in the order of ``hosts``."""
        return self.configured_ids or tuple(range(1, len(self.hosts) + 1))

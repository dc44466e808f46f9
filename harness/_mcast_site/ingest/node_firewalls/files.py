"""The input from which a firewall results."""

from dataclasses import dataclass, field

from _mcast.assumptions import Assumption
from _mcast_site.model.firewall import Table
from _mcast_site.model.host_files import HostFile
from ..configs.linux.firewalld_files import ConfigFile

PROXMOX, FIREWALLD, NFT, IPTABLES = "pve-firewall", "firewalld", "nft", "iptables"


@dataclass(frozen=True, slots=True, kw_only=True)
class FirewallFiles:
    """The firewall files and listings of a node, or cluster.fw. Equality ignores the names in the input.

    ``tool`` is the front end if there is one, and otherwise the tool of the first table. ``files`` pairs each
    path on the host with the name in the input. The path of a listing is empty.
    """

    tool: str
    files: tuple[tuple[str, str], ...] = field(compare=False)
    contents: tuple[tuple[str, str], ...] = field(repr=False)
    """The kind and the text of each file or table."""
    originals: tuple[HostFile, ...] = field(default=(), compare=False, repr=False)
    """The files that a rollout can install. They exclude the listings."""
    replaces_shared: bool = False
    """Whether the listings already show the effect of cluster.fw."""
    selects_nftables: bool = field(default=False, compare=False)
    """Whether host.fw replaces pve-firewall with proxmox-firewall."""
    proxmox: ConfigFile | None = field(default=None, compare=False, repr=False)
    firewalld: tuple[ConfigFile, ...] = field(default=(), compare=False, repr=False)
    tables: tuple[Table, ...] = field(default=(), compare=False, repr=False)
    ipsets: tuple[tuple[str, tuple[str, ...]], ...] = field(default=(), repr=False)
    """The entries of each IP set that the tables use."""
    assumptions: tuple[Assumption, ...] = field(default=(), compare=False, repr=False)
    gaps: tuple[Assumption, ...] = field(default=(), compare=False, repr=False)
    """The missing parts of the input, which may contain any rule."""

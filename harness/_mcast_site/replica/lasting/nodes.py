"""The recorded state and the files of a host, from which its lasting changes are derived."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from _mcast.engine.netns.workloads.paths import Path
from _mcast.net.wire.membership import Address
from _mcast_site.facts.firewall import FirewallRules, FirewallZone
from _mcast_site.ingest.bundles import InputFileError, Member
from _mcast_site.ingest.bundles.file_sets import join_network_files
from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.host_inputs import network_files
from _mcast_site.ingest.outputs.read import read as read_output
from _mcast_site.ingest.site_network.hosts import Host
from ..kernel_state.comparison import HostNetworkState
from ..kernel_state.model import HostState


@dataclass(frozen=True)
class RecordedNode:
    """A host's network state, its documents, and the members of its snapshot."""

    host: HostNetworkState
    state: HostState
    members: Sequence[Member]

    def files(self, pattern: str) -> dict[str, list[str]]:
        """Return the lines of the readable files whose paths match a regular expression, by path."""
        files = {}
        for member in self.members:
            if re.fullmatch(pattern, member.path):
                try:
                    files[member.path] = member.text().split("\n")
                except InputFileError:
                    continue
        return files

    def interfaces(self, paths: Sequence[Path]) -> list[str]:
        """Return the names of the interfaces that have this host's addresses in some paths."""
        local_ips = set()
        for path in paths:
            if path.sender == self.host.name:
                local_ips.add(path.source)
            else:
                local_ips.add(path.receiver_address)
        names = {link.name for link, address in self.host.addresses if address.value.ip in local_ips}
        return sorted(names)

    @cached_property
    def zones(self) -> tuple[FirewallZone, ...]:
        """The zones that firewalld defines, including those that are not in use."""
        for member in self.members:
            if member.command == "firewall-cmd --list-all-zones":
                output = read_output(member.text(), member.name, command=member.command)
                firewalls = [fact for fact in output.facts if isinstance(fact, FirewallRules)]
                return firewalls[0].zones if firewalls else ()
        return ()

    @property
    def configured_adapters(self) -> dict[Address, list[str]]:
        """The existing adapters that the network files put below each address."""
        members = network_files(self.members)
        files = join_network_files("", members) if members else None
        configuration = read(files.text(), files.name) if files else None
        if not configuration or not configuration.device.network:
            return {}
        host = Host(name=self.host.name, device=configuration.device)
        adapters = {}
        for address in host.addresses:
            layers = host.device.network.stack(host.device.network.interfaces[address.interface])
            names = [layer.name for layer in layers if layer.name in self.host.links]
            adapters[address.value.ip] = [name for name in names if not self.host.links[name].kind]
        return adapters

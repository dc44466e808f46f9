"""The parsed switches of a site, together with the ports that hosts and links use."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.port_index import PortIndex
from ..model import DraftLink
from .entries import SwitchTranscriber


@dataclass(frozen=True, kw_only=True)
class ConnectedSwitches:
    """The input for the transcription of a site's switches.

    ``connected`` lists the ports and LAGs in use on each switch. ``addresses`` lists the addresses that a
    switch may have in ``cluster_vlan``.
    """

    configurations: Mapping[str, Configuration]
    index: PortIndex
    connected: Mapping[str, Collection[str]]
    links: Sequence[DraftLink]
    mlag_peers: Mapping[str, str]
    addresses: Collection[str] = ()
    cluster_vlan: int | None = None
    has_unnamed_ports: bool = True
    """Whether the scenario may connect a host to a switch without naming a port."""
    sources: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    """For each switch, the file of each port or VLAN that does not come from the switch's configuration."""

    @cached_property
    def transcribers(self) -> dict[str, SwitchTranscriber]:
        """The transcriber of each switch."""
        transcribers = {}
        for name, configuration in self.configurations.items():
            transcribers[name] = SwitchTranscriber(
                name=name,
                configuration=configuration,
                index=self.index,
                connected=self.connected[name],
                addresses=self.addresses,
                cluster_vlan=self.cluster_vlan,
                mlag_peer=self.mlag_peers.get(name, ""),
                sources=self.sources.get(name, {}),
            )
        return transcribers

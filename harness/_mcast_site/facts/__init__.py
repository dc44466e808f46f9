"""Facts about a network's multicast, measured by probes or parsed from switch and host output.

A fact is an observation and contains no interpretation. ``at`` is the input line it was parsed from, or None
for a live measurement. ``where`` is the switch or host it concerns, or empty if unknown. VLANs are numbers or
names as they appear in the input, or empty if none is given. Times are in seconds.

This module exports the most widely used facts. ``fact_types`` defines them, and all others, by topic.
"""

from __future__ import annotations

from .cluster import ClusterLink, ClusterSeen, Totem, TotemLogged, TotemSettings
from .host_filters import Filtered, HostFilter, Origin
from .host_multicast import (
    GroupArrived,
    GroupFlooded,
    GroupJoined,
    GroupReported,
    HostAddress,
    InterfaceMtu,
    JoinRefused,
    KernelSetting,
    ReversePathDrops,
    TunnelGroup,
)
from .observation import DescribedFact, Place
from .patterns import ProbeFigures
from .port_settings import DescribedPort, DescribedPorts, PortProblem, PortRestriction, TrunkLacks
from .probes import NothingHeard, PeerSilent, Pinged
from .snooping import (
    Family,
    Members,
    NoQuerier,
    QuerierSeen,
    RouterPorts,
    Snooping,
    TableOverflow,
    TaggedBridge,
)

__all__ = [
    "ClusterLink",
    "ClusterSeen",
    "DescribedFact",
    "DescribedPort",
    "DescribedPorts",
    "Fact",
    "Family",
    "Filtered",
    "GroupArrived",
    "GroupFlooded",
    "GroupJoined",
    "GroupReported",
    "HostAddress",
    "HostFilter",
    "InterfaceMtu",
    "JoinRefused",
    "KernelSetting",
    "Members",
    "NoQuerier",
    "NothingHeard",
    "Origin",
    "PeerSilent",
    "Pinged",
    "Place",
    "PortProblem",
    "PortRestriction",
    "ProbeFigures",
    "QuerierSeen",
    "ReversePathDrops",
    "RouterPorts",
    "Snooping",
    "TableOverflow",
    "TaggedBridge",
    "Totem",
    "TotemLogged",
    "TotemSettings",
    "TrunkLacks",
    "TunnelGroup",
]

Fact = DescribedFact

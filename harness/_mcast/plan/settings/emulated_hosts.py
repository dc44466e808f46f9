"""Build the configuration of emulated IGMP and MLD hosts.

An emulated host is a state machine that sends membership reports in place of a node's kernel.
"""

from dataclasses import replace

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.host_config import HostConfig, IgnoredQuery
from _mcast.net.wire.membership import Address
from _mcast.net.wire.mld import ALL_NODES
from _mcast.scenario.sections.hosts import EmulatedHost
from ..resolve.addresses import mac_bytes
from ..types.devices import PlanHost
from .mld import MLD_VERSIONS

_LINK_LOCAL_PREFIX = 64


def emulated(written: EmulatedHost, host: PlanHost, prefix_length: int) -> HostConfig:
    """Return the configuration of the IGMP state machine for ``host``."""
    base = _emulated(written, host.address, host)
    return replace(base, prefix_length=prefix_length, version=written.version)


def emulated_mld(written: EmulatedHost, host: PlanHost) -> HostConfig:
    """Return the configuration of the MLD state machine for ``host``.

    MLD uses the link-local address (RFC 9777 section 5.2.14). Unless the scenario file sets an MLD version,
    the host uses the MLD version that corresponds to its IGMP version. Raises ValueError for a host without
    IPv6.
    """
    base = _emulated(written, host.address_for(ALL_NODES), host)
    version: int | None = written.mld_version
    if version is None and written.version is not None:
        version = MLD_VERSIONS[written.version]
    return replace(base, prefix_length=_LINK_LOCAL_PREFIX, dialect=Dialect.MLD, version=version)


def _emulated(written: EmulatedHost, address: Address, host: PlanHost) -> HostConfig:
    """Return the emulated host settings that IGMP and MLD have in common.

    A ``reports_to`` address applies only to the protocol with the same address family.
    """
    to = written.reports_to
    return HostConfig(
        address=address,
        mac=mac_bytes(host.mac),
        reports=written.reports,
        answers_queries=written.answers_queries,
        leaves=written.leaves,
        reports_to=to if to is not None and to.version == address.version else None,
        router_alert=written.router_alert,
        hops=written.ttl,
        extra_delay_s=written.extra_delay,
        ignores=tuple(kind for kind in IgnoredQuery if kind in written.ignores_queries),
        mtu=host.mtu,
    )

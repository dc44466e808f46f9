"""The doubts about addresses and gateways in a check that does not evaluate the needs of a cluster."""

from collections.abc import Iterator, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host
from ..needs.assessment import Assessment
from ..needs.end_state.results import end_state_needs, gateway_need, subnet_need
from ..needs.end_state.subnets import configured_nodes, is_internal
from .needs_check import NeedOptions, NeedsCheck, check_needs
from .pairing import DevicePair


def address_doubts(
    sites: tuple[Site, Site], hosts: Sequence[DevicePair], vlan: int | None
) -> Iterator[Assumption]:
    """Yield the doubts of a check without a cluster, or of one ``vlan``. ``sites`` holds OLD and NEW."""
    old, new = sites
    if not (new.hosts and any(configuration.platform.profile for configuration in new.devices)):
        return  # A cluster would not make such input checkable either.
    if vlan is not None and (needs := check_needs(old, new, None, NeedOptions())):
        yield from _vlan_address_doubts(needs, vlan)
    else:
        yield from _new_address_doubts(hosts)


def _new_address_doubts(hosts: Sequence[DevicePair]) -> Iterator[Assumption]:
    """Yield an assumption for each new address of a host whose frames cross the switches."""
    for pair in hosts:
        old, new = _as_host(pair.old), _as_host(pair.new)
        for address in new.addresses:
            if not old.find(address.value.ip) and not is_internal(new, address.interface):
                reason = (
                    f"without a cluster's node list, {address.value} is not checked against its peers, its "
                    "gateway and the VLANs of the switches"
                )
                yield AssumptionCode.UNCHECKED_ADDRESS.assumption(
                    file=pair.new.coverage.source, reason=reason
                )


def _as_host(configuration: Configuration) -> Host:
    return Host(name=configuration.device.host, device=configuration.device)


def _vlan_address_doubts(needs: NeedsCheck, vlan: int) -> Iterator[Assumption]:
    """Yield an assumption for each subnet and gateway in a VLAN that may be worse after the change."""
    selected = {*_needs_in_vlan(needs.before, vlan), *_needs_in_vlan(needs.after, vlan)}
    before, after = end_state_needs(needs.before, needs.after)
    for name, need in after.items():
        if name in selected and need.is_worse_than(before.get(name)):
            reason = f"--only-vlan excludes the needs, but {need.title} is {need.health}: {need.reason}"
            yield AssumptionCode.UNCHECKED_ADDRESS.assumption(file=needs.source, reason=reason)


def _needs_in_vlan(assessment: Assessment, vlan: int) -> Iterator[str]:
    """Yield the names of the needs of each address that enters a VLAN, or has its tag."""
    for host in configured_nodes(assessment.state):
        for address in host.addresses:
            segments = assessment.tracer.entrance(host, address.interface).segments
            has_tag = any(vlan in path.tags for path in host.exits[address.interface])
            if has_tag or any(segment.vlan == vlan for segment in segments):
                yield subnet_need(address).name
                for route in host.routes:
                    if route.gateway is not None and route.interface == address.interface:
                        yield gateway_need(route.gateway).name

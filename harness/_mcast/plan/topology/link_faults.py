"""List the port and VLAN settings that disconnect hosts or links, so that a test result can be explained."""

from collections.abc import Iterator

from _mcast.assumptions import AssumptionCode
from _mcast.config.link_rules import is_native_mismatch
from ..resolve.device_names import domain_name
from ..resolve.names import ErrorCollector
from ..types.disconnections import Disconnection, DisconnectionKind
from .broadcast_domains import Crossing, Domain, attach_host
from .port_channels import LogicalLink
from .port_model import PortModel
from .switch_ends import Fault, HostEnd, SwitchEnd
from .vlans import is_svi_down

_ONE_WAY = (
    "a VLAN that is tagged at only one end of a link is treated as disconnected, but the tagged frames may "
    "still arrive"
)
_PVST = "the two native VLANs are treated as joined, but a per-VLAN spanning tree may block both on this link"
_NO_NATIVE = "the bridge's own queries are not simulated on a trunk without a native VLAN"


def list_disconnections(model: PortModel, errors: ErrorCollector) -> tuple[Disconnection, ...]:
    """Return the port and VLAN configuration faults that disconnect parts of the network.

    Faults on host links come first, followed by faults in the VLANs that the hosts can reach.
    """
    found: list[tuple[Fault, Domain, str, LogicalLink | None]] = []
    unmanaged = {link for group in model.live if not group.is_managed for link in group.links}
    for link in model.links:
        if isinstance(link.a, HostEnd):
            domain, fault = attach_host(link, link.a)
            if link in unmanaged and not link.a.tag:  # the host's commands may add any tag
                fault = None
            found += (
                (each, domain, link.a.name, link) for each in (link.shutdown, fault) if each is not None
            )
        else:
            _assume_untagged_queries(link, errors)
    for domain in model.used:
        found += ((fault, domain, "", None) for fault in _svi_faults(domain))
        for link, side, crossing in model.graph.crossings(domain):
            near, far = link.legs(side)[0], link.legs(1 - side)[0]
            if isinstance(crossing, Fault):
                faults = [crossing]
            else:
                faults = [*filter(None, (link.shutdown,)), *_native_faults(near, far, domain, crossing)]
            found += ((fault, domain, far.chassis.name, link) for fault in faults)
    for fault, _, _, source in found:
        if source is not None and fault.one_way:
            errors.assume(source.link.loc, AssumptionCode.LINK_FAULT, _ONE_WAY)
        elif source is not None and fault.kind is DisconnectionKind.NATIVE_MISMATCH:
            errors.assume(source.link.loc, AssumptionCode.LINK_FAULT, _PVST)
    return tuple(
        Disconnection(
            kind=fault.kind,
            chassis=fault.chassis,
            port=fault.port,
            vlan=vlan,
            text=fault.text,
            line=fault.line,
            domain=domain_name(chassis.name, vlan),
            peer=peer,
        )
        for fault, (chassis, vlan), peer, _ in found
    )


def _svi_faults(domain: Domain) -> Iterator[Fault]:
    chassis, vlan = domain
    if vlan is not None and is_svi_down(chassis.written, vlan):
        yield Fault(
            kind=DisconnectionKind.SVI_DOWN,
            chassis=chassis.name,
            port="",
            text=f"the interface of VLAN {vlan} on {chassis.name} is down, so it has no address for queries",
            line=chassis.vlan_line(vlan, "svi"),
        )


def _native_faults(near: SwitchEnd, far: SwitchEnd, domain: Domain, crossing: Crossing) -> Iterator[Fault]:
    """Yield a native VLAN mismatch fault if a link between two named ports connects different VLANs.

    Ports of Linux bridges are exempt, because a differing PVID is common on a bridge.
    """
    here, there = domain[1], crossing.domain[1]
    are_named = all(end.name and not end.chassis.is_linux for end in (near, far))
    if here and there and are_named and is_native_mismatch(near.membership, far.membership, here):
        text = (
            f"{near.title} sends VLAN {here} untagged, and {far.title} puts untagged frames in VLAN {there}"
        )
        yield near.fault(
            DisconnectionKind.NATIVE_MISMATCH, "native" if near.port.mode == "trunk" else "vlan", text
        )


def _assume_untagged_queries(link: LogicalLink, errors: ErrorCollector) -> None:
    for side in (0, 1):
        near, far = link.legs(side)[0], link.legs(1 - side)[0]
        may_query = near.chassis.shares_querier and near.chassis.written.querier
        if may_query and near.untagged_vlan is None and not isinstance(far.ingress(0), Fault):
            errors.assume(link.link.loc, AssumptionCode.MULTICAST_SETTING, _NO_NATIVE)

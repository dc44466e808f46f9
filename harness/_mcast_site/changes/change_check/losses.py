"""Connectivity that a configuration change removes, and the user's acceptance of such a loss."""

import re
from collections.abc import Sequence
from dataclasses import asdict, dataclass, replace

from _mcast.assumptions import Assumption
from _mcast.errors import ArgumentError
from _mcast_site.model.names import match_port_name, to_scenario_name
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import format_ranges, format_vlans
from _mcast_site.model.vlan_ranges import vlans as listed_vlans
from .blame import Culprit
from .line_diff import Unverified

_VLANS = re.compile(r"vlan: ?(?P<list>.*)", re.IGNORECASE)


@dataclass(frozen=True, slots=True, kw_only=True)
class ConnectivityLoss:
    """A path that a host may use before a configuration change, and that no longer exists afterwards.

    ``port`` is the interface of ``device`` on which the path ends or is interrupted, and is empty if the loss
    concerns the whole device. ``vlans`` is empty if the path is in no known VLAN. ``reason`` describes the
    change of state, and ``cut_off`` names the hosts or ports that lose the path.
    """

    device: str
    port: str = ""
    vlans: tuple[int, ...] = ()
    reason: str
    cut_off: tuple[str, ...] = ()
    responsible: tuple[Culprit, ...] = ()
    address: str = ""
    """The address of a host or switch that loses the path, if the loss concerns only that address."""
    is_lost_redundancy: bool = False
    """Whether the path carries only a corosync link, without which the cluster keeps working."""

    @property
    def selector(self) -> str:
        """The value of ``--accept-loss`` that accepts this loss."""
        if self.port or not self.vlans:
            return f"{self.device}:{self.port}"
        return f"vlan:{format_ranges(self.vlans)}"


Finding = ConnectivityLoss | Unverified | Assumption


@dataclass(frozen=True, slots=True, kw_only=True)
class MlagMismatch(ConnectivityLoss):
    """A loss through different settings on two MLAG peers. The needs of a cluster do not show its effect."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LostTolerance(ConnectivityLoss):
    """A cluster's loss of the votes with which it survives the failure of a node."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PrunedVlans(ConnectivityLoss):
    """The loss of some VLANs on a trunk that still carries others."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplacedVlans(PrunedVlans):
    """The loss of all VLANs of a trunk that gains others, although its description stays the same."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PossibleLoss(Unverified):
    """A removed path on which no known host depends. ``--accept-loss`` accepts it like a certain loss."""

    loss: ConnectivityLoss


@dataclass(frozen=True, slots=True, kw_only=True)
class PossibleDrop(Unverified):
    """A line with which a firewall, or the access list of a switch's ``port``, may drop more packets."""

    host: str
    port: str = "firewall"

    def as_possible_loss(self) -> PossibleLoss:
        """Return a finding that ``--accept-loss`` accepts. Use it only if the filter passes all needs."""
        values = asdict(self)
        loss = ConnectivityLoss(device=values.pop("host"), port=values.pop("port"), reason=self.reason)
        return PossibleLoss(**values, loss=loss)


@dataclass(frozen=True, slots=True, kw_only=True)
class MovedGateway(Unverified):
    """A changed gateway line, which is harmless if the host still reaches its routers.

    ``host_file`` is the source of the host's new configuration.
    """

    host_file: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplacedGateway(Unverified):
    """A line that only gives a route the address of another router. ``host_file`` is as in MovedGateway."""

    host_file: str


@dataclass(frozen=True, slots=True, kw_only=True)
class IntendedLoss:
    """A value of ``--accept-loss``: a port, a device or a set of VLANs that may lose connectivity."""

    option: str
    vlans: frozenset[int] = frozenset()

    @classmethod
    def parse(cls, option: str) -> IntendedLoss:
        """Parse ``PORT``, ``DEVICE:PORT``, ``DEVICE:`` or ``vlan:LIST``. Raises ArgumentError."""
        if match := _VLANS.fullmatch(option):
            numbers = listed_vlans(match["list"])
            if numbers:
                return cls(option=option, vlans=frozenset(numbers))
        elif option.strip(": "):
            return cls(option=option)
        message = f'"{option}" is not a port or a VLAN list; write PORT, DEVICE:PORT or vlan:10,20-29'
        raise ArgumentError("accept_loss", message)

    def is_relevant(self, loss: ConnectivityLoss) -> bool:
        """Return whether this value names the port, the device or one of the VLANs of a loss."""
        if self.vlans:
            return not self.vlans.isdisjoint(loss.vlans)
        device, colon, port = self.option.partition(":")
        # A host name such as rack_1 appears as rack-1 in the report.
        names_device = bool(colon) and loss.device.lower() in {
            device.lower(),
            to_scenario_name(device).lower(),
        }
        if not names_device:
            port = self.option  # the name of a breakout port may contain a colon
        if not port:
            return True  # ``DEVICE:`` stands for all ports of the device.
        return bool(match_port_name(port, [loss.port]))


def is_intended(loss: ConnectivityLoss, intended: Sequence[IntendedLoss]) -> bool:
    """Return whether the user has accepted the port of a loss, or every VLAN of the loss."""
    relevant = [entry for entry in intended if entry.is_relevant(loss)]
    if not relevant:
        return False
    accepted_vlans: set[int] = set()
    for entry in relevant:
        if not entry.vlans:
            return True  # The entry names the port or the device.
        accepted_vlans |= entry.vlans
    return accepted_vlans.issuperset(loss.vlans)


def unaccepted_part(loss: ConnectivityLoss, intended: Sequence[IntendedLoss]) -> ConnectivityLoss:
    """Return a loss that is not accepted as a whole, without those of its VLANs that are accepted."""
    vlans = tuple(vlan for vlan in loss.vlans if not any(vlan in entry.vlans for entry in intended))
    if vlans == loss.vlans:
        return loss
    reason = loss.reason.replace(format_vlans(loss.vlans), format_vlans(vlans))
    return replace(loss, vlans=vlans, reason=reason)


def advised_selector(loss: ConnectivityLoss, intended: Sequence[IntendedLoss]) -> str:
    """Return the value of ``--accept-loss`` to advise. A user who accepts VLANs is shown the other VLANs."""
    if isinstance(loss, PrunedVlans) and any(entry.vlans for entry in intended):
        return f"vlan:{format_ranges(loss.vlans)}"
    return loss.selector


def suggest_correction(losses: Sequence[ConnectivityLoss], intended: Sequence[IntendedLoss]) -> str:
    """Return the correction of a loss that is probably a mistake, or an empty string."""
    for loss in losses:
        if isinstance(loss, LostTolerance) and not is_intended(loss, intended):
            return "add a quorum device, or set two_node"
        if not isinstance(loss, PrunedVlans) or is_intended(loss, intended):
            continue
        if isinstance(loss, ReplacedVlans):
            return f"add to the VLAN list of {loss.port} instead of replacing it"
        extra = unaccepted_part(loss, intended).vlans
        others = [other for other in losses if other is not loss]
        is_outlier = bool(others) and all(set(extra).isdisjoint(other.vlans) for other in others)
        if extra != loss.vlans and is_outlier and DEFAULT_VLAN not in extra:
            return f"restore {format_vlans(extra)} on {loss.port}, which is the only port with this loss"
    return ""

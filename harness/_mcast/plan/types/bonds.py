"""The bonds of a plan, with the options that a lab needs to build them from the kernel's bonding driver.

The plan also contains the predicted reactions of each bond as actions. The model and an emulated bond carry
them out, whereas a kernel bond decides for itself.
"""

from dataclasses import dataclass
from ipaddress import IPv4Address

from _mcast.net.protocols.link_aggregation import HashPolicy
from .devices import End
from .optional import optional

LACP_PART = "LACP"
"""The ``member`` of the records that show whether the port of a bond has a usable member."""
REPORTS_EVERY_S = 0.2
"""The interval between the ``resend_igmp`` membership reports that follow a failover."""
MERGED_SETTINGS = "merged-settings"
"""The subject of an ``mlag-port`` assumption if the two peers differ in their VLANs or their MTU."""


@dataclass(frozen=True, slots=True, kw_only=True)
class BondOptions:
    """The options of the bonding driver for one end of a bond. Names and values are those of the kernel."""

    mode: str
    miimon_s: float = optional(0.1)
    updelay_s: float = optional(0.0)
    downdelay_s: float = optional(0.0)
    arp_interval_s: float = optional(0.0)
    arp_targets: tuple[IPv4Address, ...] = optional(())
    arp_validate: str = optional("none")
    primary: int | None = optional(None)
    """The zero-based position of the primary member."""
    primary_reselect: str = optional("always")
    resend_igmp: int = optional(1)
    is_fast: bool = optional(False)
    hash_policy: HashPolicy = optional(HashPolicy.LAYER2)  # noqa: RUF009  declares a field

    @property
    def runs_lacp(self) -> bool:
        """Whether the bond negotiates with LACP."""
        return self.mode == "802.3ad"


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanBond:
    """The bond of a node or bridge. A bond that carries several VLANs has one entry for each VLAN.

    ``end`` is the owner's interface. If the switch aggregates the members, ``far_end`` is its port and
    ``partner`` holds its options. Otherwise, ``far_end`` is a port of the device that represents the bond.
    """

    owner: str
    end: End
    far_end: End
    members: tuple[str, ...]
    options: BondOptions
    partner: BondOptions | None = None
    has_mixed_rates: bool = optional(False)
    """Whether the MLAG peers have different LACP rates, so that ``partner`` describes only one peer."""


def describe_failover(device: str, member: str) -> str:
    """Describe a failover that a lab has observed. ``member`` is empty if no member is usable."""
    return (
        f"{device} fails over: {member} is now active" if member else f"all member links of {device} are down"
    )

"""Scenario models for bonds, which combine several links of a node into one interface.

Option names and defaults follow the Linux kernel (Documentation/networking/bonding.rst). The exception is
``miimon``: the kernel's default of 0 disables link monitoring, and its documentation recommends 100 ms.
"""

import re
from dataclasses import dataclass
from enum import StrEnum
from ipaddress import IPv4Address
from typing import Self

from pydantic import Field, ValidationInfo, field_validator, model_validator

from _mcast.net.protocols.link_aggregation import HashPolicy
from ..fields import AnyAddresses, Duration, Names
from ..strict import Strict

MAX_MEMBER_LINKS = 8
MAX_RESEND_IGMP = 255
"""The maximum value of the bonding option resend_igmp."""
_MIN_INTERVAL_S = 0.001
MAX_ARP_TARGETS = 16
"""The kernel's BOND_MAX_ARP_TARGETS."""


class BondMode(StrEnum):
    """The bonding mode, which determines how traffic is distributed over the member links."""

    ACTIVE_BACKUP = "active-backup"
    LACP = "802.3ad"
    BALANCE_RR = "balance-rr"
    BALANCE_XOR = "balance-xor"
    BALANCE_TLB = "balance-tlb"
    BALANCE_ALB = "balance-alb"


class LacpRate(StrEnum):
    """The interval between LACPDUs: 30 s (slow) or 1 s (fast)."""

    SLOW = "slow"
    FAST = "fast"


@dataclass(frozen=True, slots=True, kw_only=True)
class BondCase:
    """One behaviour of real bonds, where a scenario leaves several open. Only the review selects a case."""

    early_members: frozenset[int] | None = None
    """The positions of the LACP members that react as early as possible. The others react as late.

    If the value is None, a silent member is removed after the nominal timeout.
    """
    opposite_members: frozenset[str] = frozenset()
    """The names of the members that react late if their position is early, and early otherwise."""
    late_sides: tuple[int, ...] = ()
    """The ends (0 for the host, 1 for the switch) at which the ``early_members`` rejoin latest."""
    has_late_monitor: bool = False
    """Whether a link monitor needs a whole interval after all links of a static bond were down."""
    deciding_peer: int | None = None
    """The MLAG peer (0 or 1) that decides conflicts, in a port that carries what either peer carries.

    If the value is None, the port carries only what both peers carry.
    """


USUAL_CASE = BondCase()


class PrimaryReselect(StrEnum):
    """The condition under which a primary link that has recovered replaces the active link."""

    ALWAYS = "always"
    BETTER = "better"
    FAILURE = "failure"


class ArpValidate(StrEnum):
    """The member links on which the ARP monitor counts only its own probes and their replies."""

    NONE = "none"
    ACTIVE = "active"
    BACKUP = "backup"
    ALL = "all"
    FILTER = "filter"
    FILTER_ACTIVE = "filter_active"
    FILTER_BACKUP = "filter_backup"


_ARP_MODES = (BondMode.ACTIVE_BACKUP, BondMode.BALANCE_RR, BondMode.BALANCE_XOR)
_ACTIVE_STANDBY_MODES = (BondMode.ACTIVE_BACKUP, BondMode.BALANCE_TLB, BondMode.BALANCE_ALB)
"""The modes in which only one link at a time receives multicast and sends membership reports."""
_MODES_BY_OPTION = {
    "primary": _ACTIVE_STANDBY_MODES,
    "primary_reselect": _ACTIVE_STANDBY_MODES,
    "arp_interval": _ARP_MODES,
    "arp_ip_target": _ARP_MODES,
    "arp_validate": _ARP_MODES,
    "resend_igmp": (*_ACTIVE_STANDBY_MODES, BondMode.BALANCE_RR),
    "lacp_rate": (BondMode.LACP,),
    "xmit_hash_policy": (BondMode.LACP, BondMode.BALANCE_XOR),
}


class Bond(Strict):
    """Member links that form one interface. The links are named eno1, eno2 and so on."""

    mode: BondMode = Field(
        description=(
            "The bonding mode. With active-backup, balance-tlb and balance-alb, one link receives "
            "multicast and the others are on standby. With 802.3ad (LACP) and balance-xor (no LACP), a "
            "hash selects the link for each frame. With balance-rr (no LACP), the links take turns."
        )
    )
    on: Names = Field(
        min_length=1,
        max_length=MAX_MEMBER_LINKS,
        description=(
            "The far end of each member link, starting with eno1: a switch (sw1) or a switch port (sw1:p7). "
            "Only an 802.3ad bond may have a single link."
        ),
    )
    primary: str | None = Field(
        None,
        description=(
            "The member link that is active whenever it is up, identified by its name (eno2) or its switch."
        ),
    )
    primary_reselect: PrimaryReselect = Field(
        PrimaryReselect.ALWAYS,
        description=(
            "Whether the primary link becomes active again as soon as it recovers (always), or only when the "
            "active link fails (failure). All links have the same speed, so better acts like failure."
        ),
    )
    miimon: Duration = Field(
        0.1,
        description=(
            "The interval at which the bond checks the carriers. 0 disables the check, and is the default if "
            "arp_interval is set."
        ),
    )
    updelay: Duration = Field(
        0.0,
        description=(
            "The time for which a link must have a carrier before the bond uses it, unless the bond has no "
            "other link. It is rounded down to a multiple of miimon."
        ),
    )
    downdelay: Duration = Field(
        0.0,
        description=(
            "The time for which a link must lack a carrier before the bond gives it up. It is rounded down "
            "to a multiple of miimon."
        ),
    )
    arp_interval: Duration = Field(
        0.0, description="The interval between the probes of the ARP monitor, which replaces miimon."
    )
    arp_ip_target: AnyAddresses = Field(
        (), max_length=MAX_ARP_TARGETS, description="The IPv4 addresses that the ARP monitor probes."
    )
    arp_validate: ArpValidate = Field(
        ArpValidate.NONE,
        description=(
            "The links on which only the probes and their replies count as a sign of life. On the other "
            "links, any frame counts, or any ARP packet with the filter values."
        ),
    )
    lacp_rate: LacpRate = Field(
        LacpRate.SLOW,
        description=(
            "The LACPDU rate. The bond removes a link that receives no LACPDUs after 90 s (slow) or 3 s "
            "(fast). Unnamed switch ports have the same rate, but a named port-channel has its own."
        ),
    )
    xmit_hash_policy: HashPolicy = Field(
        HashPolicy.LAYER2, description="The transmit hash policy of the bond and of unnamed switch ports."
    )
    resend_igmp: int = Field(
        1,
        ge=0,
        le=MAX_RESEND_IGMP,
        description="The number of times that the bond's host reports its memberships after a failover.",
    )
    port: str | None = Field(
        None,
        description='For a bridge, the entry under "ports" that configures the bond. Defaults to bond0.',
    )

    @field_validator("on")
    @classmethod
    def _check_link_count(cls, ends: tuple[str, ...], info: ValidationInfo) -> tuple[str, ...]:
        if len(ends) == 1 and info.data.get("mode") is not BondMode.LACP:
            raise ValueError("wrong number of entries: expected at least 2, got 1")
        return ends

    @property
    def interfaces(self) -> tuple[str, ...]:
        """The node's interface names for the member links."""
        return tuple(f"eno{number}" for number in range(1, len(self.on) + 1))

    @property
    def is_aggregate(self) -> bool:
        """Whether the switch treats all member links as one port."""
        return self.mode not in _ACTIVE_STANDBY_MODES

    @property
    def mii_interval_s(self) -> float:
        """The interval at which the bond checks the carriers, or 0 if it does not check them."""
        return 0.0 if self.arp_interval else self.miimon

    @property
    def updelay_s(self) -> float:
        """The updelay that takes effect."""
        return self._in_whole_intervals(self.updelay)

    @property
    def downdelay_s(self) -> float:
        """The downdelay that takes effect."""
        return self._in_whole_intervals(self.downdelay)

    def _in_whole_intervals(self, delay_s: float) -> float:
        if not delay_s:
            return 0.0
        return round(int(round(delay_s / self.miimon, 6)) * self.miimon, 9)

    @property
    def first(self) -> str:
        """The member link that is initially active."""
        return self.interfaces[0] if self.primary is None else self.interfaces[self._link_index(self.primary)]

    def _link_index(self, primary: str) -> int:
        """Return the index of the bond's member link that ``primary`` identifies.

        ``primary`` is an interface name, or the switch or port at the far end. Return -1 unless exactly one
        link matches.
        """
        named = [
            number
            for number, (interface, end) in enumerate(zip(self.interfaces, self.on, strict=True))
            if primary in {interface, end, end.partition(":")[0]}
        ]
        return named[0] if len(named) == 1 else -1

    @model_validator(mode="after")
    def _check_mode_options(self) -> Self:
        for key, modes in _MODES_BY_OPTION.items():
            if key in self.model_fields_set and self.mode not in modes:
                raise ValueError(
                    f"{key} does not apply to bond mode {self.mode}; it is only valid for {', '.join(modes)}"
                )
        switches = dict.fromkeys(text.partition(":")[0] for text in self.on)
        has_named_ports = not all(re.fullmatch(r"[^:]*(:p[0-9]+)?", text) for text in self.on)
        if self.is_aggregate and len(switches) > 1 and not has_named_ports:  # they may form an MLAG pair
            named = " and ".join(switches)
            raise ValueError(
                f"a bond in mode {self.mode} cannot connect to {named} without named ports; for an MLAG "
                'pair, give each switch a port with "members" and the same "mlag" number, and name these '
                'members in "on"; describe a stack as one switch'
            )
        return self

    @model_validator(mode="after")
    def _check_monitor(self) -> Self:
        if self.arp_interval and self.miimon and "miimon" in self.model_fields_set:
            raise ValueError("a bond cannot use both miimon and arp_interval; remove one of them")
        for key in ("updelay", "downdelay"):
            if getattr(self, key) and not self.mii_interval_s:
                raise ValueError(f"{key} requires miimon; remove {key}, or monitor the links with miimon")
        if self.arp_interval and not self.arp_ip_target:
            raise ValueError("the ARP monitor has no address to probe; set arp_ip_target")
        if not self.arp_interval and (self.arp_ip_target or self.arp_validate is not ArpValidate.NONE):
            raise ValueError("arp_ip_target and arp_validate apply only to the ARP monitor; set arp_interval")
        for key in ("miimon", "arp_interval"):
            if 0 < getattr(self, key) < _MIN_INTERVAL_S:
                raise ValueError(f"{key} is shorter than the kernel's resolution; use at least 1ms")
        for target in self.arp_ip_target:
            if not isinstance(target, IPv4Address) or target.is_multicast or target.is_unspecified:
                raise ValueError(f"the ARP monitor cannot probe {target}; use the IPv4 address of a host")
        return self

    @model_validator(mode="after")
    def _check_primary(self) -> Self:
        if self.primary is not None and self._link_index(self.primary) < 0:
            raise ValueError(
                "primary does not identify exactly one member link of the bond; use one of: "
                f"{', '.join(self.interfaces)}"
            )
        return self

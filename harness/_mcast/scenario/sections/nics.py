"""Scenario models for the network interfaces of nodes and routers."""

from collections.abc import Mapping
from typing import Annotated, ClassVar, Literal, Self

from pydantic import AfterValidator, Field, ValidationInfo, model_validator
from pydantic_core import PydanticCustomError

from ..fields import HostAddress, HostAddress6, Mtu, Names, OnOff, RouterPlace, VlanId
from ..strict import Strict
from .bonds import Bond
from .links import IMPAIR_DESCRIPTION, IMPAIRMENT_HINTS, CableImpairments
from .queriers import MldQuerierSetting, QuerierSetting

MAX_NICS = 16
MAX_NODE_NICS = 256
"""A node may serve as a switch, with an interface for each card of a large cluster."""
NIC_NAME = r"^[A-Za-z][A-Za-z0-9_-]{0,14}$"
NicName = Annotated[str, Field(pattern=NIC_NAME)]
"""A valid Linux interface name.

Dots are not allowed, because a dot separates the node name from the interface name, as in n1.eth1.
"""
ACCESS_DESCRIPTION = "The access VLAN of the switch port, if the switch has VLANs. Equivalent to on: sw1.20."
TAGGED_DESCRIPTION = (
    'If on, the host tags its frames with "vlan" itself, as an interface such as vmbr0.20 does.'
)
PORT_MTU_DESCRIPTION = (
    "The MTU of the switch port, which silently drops larger packets. Defaults to the switch's MTU."
)


def _require_vlan(tagged: bool, info: ValidationInfo) -> bool:
    if tagged and info.data.get("vlan", ...) is None:
        raise ValueError('a host that tags its frames needs a VLAN; add a key such as "vlan: 20"')
    return tagged


Tagged = Annotated[OnOff, AfterValidator(_require_vlan)]


class Plugged(Strict):
    """The settings that can differ between the interfaces of a node."""

    bond: Bond | None = Field(
        None,
        description='A bond of several member links, each connected to a switch. Use it instead of "on".',
    )
    vlan: VlanId | None = Field(None, description=ACCESS_DESCRIPTION)
    tagged: Tagged = Field(False, description=TAGGED_DESCRIPTION)
    address: HostAddress | None = Field(
        None,
        description="The IPv4 address, optionally with a prefix length. Defaults to the next in subnet.",
    )
    address6: HostAddress6 | None = Field(
        None,
        description=(
            "The IPv6 address, within subnet6. By default, it has the same ending as the IPv4 address."
        ),
    )
    mtu: Mtu | None = Field(
        None, description="The MTU of the node's interface. The node fragments larger packets."
    )
    port: Literal["up", "down"] = Field(
        "up", description="The initial link state. If down, the link is disconnected until a link_up step."
    )
    port_mtu: Mtu | None = Field(None, description=PORT_MTU_DESCRIPTION)
    impair: CableImpairments = Field((), description=IMPAIR_DESCRIPTION)

    @model_validator(mode="after")
    def _reject_bond_port_down(self) -> Self:
        if self.bond is not None and self.port == "down":
            raise ValueError(
                '"port: down" cannot be used with a bond; take individual member links down with a '
                "link_down step at 0s"
            )
        return self


def validate_attachment(on: tuple[str, ...], info: ValidationInfo) -> tuple[str, ...]:
    """Validate the ``on`` key, which names an interface's switch.

    The key is required unless the interface has a bond.
    """
    bond = info.data.get("bond", ...)
    if on and isinstance(bond, Bond):
        raise ValueError(
            'an interface with a bond cannot also have "on"; list the switches only under the bond\'s "on"'
        )
    if not on and bond is None:
        raise PydanticCustomError("missing", "Field required")
    return on


class Nic(Plugged):
    """One of a node's interfaces."""

    elsewhere: ClassVar[Mapping[str, str]] = IMPAIRMENT_HINTS

    on: Annotated[Names, AfterValidator(validate_attachment)] = Field(
        (),
        validate_default=True,
        description=(
            "The switch (sw1) or switch port (sw1:p7) to connect to, or another node's interface (n2.eth1) "
            "for a direct cable."
        ),
    )


class RouterNic(Plugged):
    """One of a router's interfaces."""

    elsewhere: ClassVar[Mapping[str, str]] = IMPAIRMENT_HINTS

    on: RouterPlace = Field(description="The switch (sw1) or switch port (sw1:p7) to connect to.")
    querier: QuerierSetting | None = Field(
        None, description="The IGMP querier on this interface. Defaults to the router's setting."
    )
    mld_querier: MldQuerierSetting | None = Field(
        None, description="The MLD querier on this interface. Defaults to the router's setting."
    )

"""The scenario model for overlay networks between hypervisors: VXLAN over a multicast group (RFC 7348)."""

from collections.abc import Mapping
from typing import ClassVar

from pydantic import Field

from ..fields import DeviceName, Group, Names
from ..strict import Strict


class Vxlan(Strict):
    """A VXLAN overlay that connects bridges on several hypervisors across the hypervisors' own network."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "between": 'use "endpoints: {h1: br1, h2: br2}" instead, which maps each hypervisor to its bridge',
        "dstport": 'use "port" instead',
        "mtu": "the MTU of a VXLAN is always the MTU of its hypervisors minus 50 bytes",
    }

    group: Group = Field(
        description="The group to which broadcast, multicast and unknown unicast traffic is sent."
    )
    endpoints: dict[DeviceName, DeviceName] = Field(
        min_length=1,
        description=(
            "Maps each hypervisor interface that joins the group to the bridge behind it: {h1: br1}. "
            "Names that have a count are expanded into pairs."
        ),
    )
    on_port: Names = Field(
        (),
        description=(
            "The hypervisors that join the group on a port of their own bridge instead of on the bridge. "
            "They receive no traffic for the group."
        ),
    )
    vni: int | None = Field(
        None,
        ge=1,
        le=0xFFFFFF,
        description="The VXLAN network identifier. By default, VXLANs are numbered from 1.",
    )
    port: int = Field(
        4789,
        ge=1,
        le=65535,
        description="The UDP destination port. Linux uses 8472 for a VXLAN that is created without a port.",
    )
    ttl: int = Field(1, ge=1, le=255, description="The TTL of the packets that are sent to the group.")

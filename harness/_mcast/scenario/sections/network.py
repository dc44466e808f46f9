"""Scenario models for the network: switches, bridges, routers, nodes and links.

Names and counts are resolved later, during planning.
"""

from collections.abc import Iterator, Mapping
from enum import StrEnum
from ipaddress import IPv4Network, IPv6Network
from typing import Annotated, Any, ClassVar, Literal, Self

from pydantic import Discriminator, Field, Tag, ValidationInfo, field_validator, model_validator
from pydantic.json_schema import SkipJsonSchema
from pydantic_core import PydanticCustomError

from ..fields import (
    Count,
    DeviceName,
    HostAddress,
    HostAddress6,
    Length,
    Mtu,
    Mtus,
    Names,
    OnOff,
    OnOffOrSettings,
    Pair,
    RouterPlace,
    Subnet,
    Subnet6,
    VlanId,
)
from ..strict import Strict
from .firewall import Firewall
from .hosts import EmulatedHost
from .links import IMPAIR_DESCRIPTION, IMPAIRMENT_HINTS, CableImpairments, SpanningTree
from .linux import Init, Linux
from .nics import (
    ACCESS_DESCRIPTION,
    MAX_NICS,
    MAX_NODE_NICS,
    PORT_MTU_DESCRIPTION,
    TAGGED_DESCRIPTION,
    Nic,
    NicName,
    Plugged,
    RouterNic,
    Tagged,
    validate_attachment,
)
from .queriers import MldQuerierSetting, QuerierSetting, settings_or_switch
from .routes import RoutesSetting
from .switches import Switch
from .vxlans import Vxlan

MAX_NODES = 1_000_000
"""The maximum number of nodes in a plan. Each backend has a separate limit for labs."""

TreeSetting = Annotated[
    Annotated[OnOffOrSettings, Tag("switch")] | Annotated[SpanningTree, Tag("settings")],
    Discriminator(settings_or_switch),
]

_NO_ROUTE = "none"
_STARTS = (
    "The power-on time of a device that starts late. Until then, it does not join groups, send or query."
)
_IMAGE = 'The name of an entry under "images", from which the host runs its programs and installed tools.'
_REPLACED_BY_INIT = (
    "linux", "firewall", "starts", "host", "querier", "mld_querier", "rp_filter", "igmp_version",
    "mld_version", "igmp_max_memberships", "igmp_max_msf",
)  # fmt: skip
_LINUX = "Native commands and files for the host. Only labs can apply them."
_EMULATED_HOST_HINTS = {
    "igmp_version": 'set "version" under "host" instead',
    "mld_version": 'set "mld_version" under "host" instead',
    "querier": "move the querier to another node",
    "mld_querier": "move the querier to another node",
    "firewall": 'firewall rules do not apply to an emulated host, so remove either "firewall" or "host"',
    "linux": 'remove either "linux" or "host"',
}


def _check_nics(entry: Nodes | Router) -> None:
    """Raise ValueError if a node or router with ``nics`` sets a per-interface key outside ``nics``."""
    for key in ("on", *Plugged.model_fields):
        if key in entry.model_fields_set:
            raise ValueError(
                f'"{key}" cannot be set on a device that has "nics"; set it on each interface instead'
            )


class Nodes(Plugged):
    """A node, or ``count`` identical nodes. For example, n with count 8 creates n1 to n8."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "mld": '"mld" is a switch setting; for a node, use "mld_version"',
        "snooping": "this setting belongs on a switch, not on a node",
        "vlans": 'a node\'s port belongs to a single VLAN, so use "vlan: 10"',
        "profile": "this setting belongs on a switch, not on a node",
    } | IMPAIRMENT_HINTS

    count: Count | None = Field(
        None,
        ge=1,
        le=MAX_NODES,
        description="The number of identical nodes. For example, n with count 8 creates n1 to n8.",
    )
    member_of: SkipJsonSchema[str | None] = Field(
        None, exclude=True, description="The group from which the loader has split this node."
    )
    nics: dict[NicName, Nic] | None = Field(
        None,
        min_length=1,
        max_length=MAX_NODE_NICS,
        description=(
            "The interfaces of a node that has several. n1.eth1 refers to one interface, and n1 refers to "
            "the default_route interface."
        ),
    )
    on: Names = Field(
        (),
        validate_default=True,
        description=(
            "The switch (sw1) or switch port (sw1:p7) to connect to, or another node's interface (n2.eth1) "
            "for a direct cable. If several switches are given, the nodes are assigned to them in turn."
        ),
    )
    default_route: str | None = Field(
        None,
        description=(
            "The interface used by programs that do not specify one. Defaults to the first interface. With "
            '"none", the node has no IPv4 default route, so these programs cannot use multicast.'
        ),
    )
    rp_filter: Literal[0, 1, 2] | None = Field(
        None,
        description=(
            "The rp_filter sysctl. With 1, an interface drops a packet if the reply would leave through "
            "another interface. With 2, it drops a packet while it has no address. Defaults to 2, as with "
            "systemd, or to 0 on a node without a default route."
        ),
    )
    igmp_version: Literal[1, 2, 3] | None = Field(
        None, description="Force this IGMP version. By default, the stack follows the querier's version."
    )
    mld_version: Literal[1, 2] | None = Field(
        None, description="Force this MLD version. By default, the stack follows the MLD querier's version."
    )
    igmp_max_memberships: int | None = Field(
        None,
        ge=1,
        le=2**31 - 1,
        description="The igmp_max_memberships sysctl: the maximum number of IPv4 groups that one socket can "
        "join. With this key, all groups of a stream share one socket.",
    )
    igmp_max_msf: int | None = Field(
        None,
        ge=1,
        le=MAX_NODES,
        description=(
            "The igmp_max_msf sysctl: the maximum number of sources that one socket can join for an IPv4 "
            "group. Defaults to 10."
        ),
    )
    host: EmulatedHost | None = Field(
        None,
        description=(
            "Let the harness handle IGMP and MLD instead of the kernel, with the faults specified here."
        ),
    )
    querier: QuerierSetting | None = Field(
        None,
        description=(
            'An IGMP querier on the node, such as a PIM daemon. "off" defines a querier that can be '
            "started later."
        ),
    )
    mld_querier: MldQuerierSetting | None = Field(None, description="Like querier, but for MLD (IPv6).")
    firewall: Firewall | None = Field(None, description="The node's firewall rules.")
    linux: Linux | None = Field(None, description=_LINUX)
    image: str | None = Field(None, min_length=1, description=_IMAGE)
    starts: Length | None = Field(None, description=_STARTS)
    init: Init | None = Field(None, description="Boot the image's systemd, which configures the network.")

    @model_validator(mode="before")
    @classmethod
    def _leave_network_to_init(cls, data: Any) -> Any:
        if not isinstance(data, Mapping) or data.get("init") is None:
            return data
        if not data.get("image"):
            raise ValueError('"init" boots the systemd of an image; add "image"')
        for key in _REPLACED_BY_INIT:
            if data.get(key) is not None:
                raise ValueError(f'"{key}" cannot be combined with "init"; configure the node in its files')
        return {**data, "linux": {"managed": False}}

    @property
    def default_nic(self) -> str:
        """The name of the node's default interface, which the plan refers to by the node's name.

        It is eth0 if the node has no ``nics``.
        """
        named = self.default_route if self.has_default_route else None
        return named or next(iter(self.nics or ("eth0",)))

    @property
    def has_default_route(self) -> bool:
        """Whether the node has an IPv4 default route."""
        return self.default_route != _NO_ROUTE or _NO_ROUTE in (self.nics or ())

    @field_validator("on")
    @classmethod
    def _require_attachment(cls, on: tuple[str, ...], info: ValidationInfo) -> tuple[str, ...]:
        """Require the ``on`` key, which names the node's switch, unless the node has ``nics``."""
        return validate_attachment(on, info) if info.data.get("nics", ...) is None else on

    @model_validator(mode="after")
    def _reject_count_of_member(self) -> Self:
        if self.member_of and self.count:
            raise ValueError(
                f"the size of the group {self.member_of} cannot change, because one of its nodes differs"
            )
        return self

    @model_validator(mode="after")
    def _check_interfaces(self) -> Self:
        if self.nics is None:
            if self.default_route not in {None, _NO_ROUTE}:
                raise ValueError(
                    '"default_route" only applies to a node with several interfaces; define the interfaces '
                    'under "nics"'
                )
            return self
        _check_nics(self)
        if self.default_route not in {None, _NO_ROUTE, *self.nics}:
            message = f"default_route must be one of the node's interfaces: {', '.join(self.nics)}"
            raise ValueError(message)
        return self

    @model_validator(mode="after")
    def _reject_kernel_settings(self) -> Self:
        """Reject kernel IGMP and MLD settings on a node that uses an emulated host stack instead of the
        kernel's.
        """
        for key, hint in _EMULATED_HOST_HINTS.items():
            if self.host is not None and getattr(self, key) is not None:
                message = (
                    f'"{key}" cannot be combined with "host", which replaces the kernel\'s IGMP and MLD; '
                    f"{hint}"
                )
                raise ValueError(message)
        return self


class Router(Strict):
    """A multicast router. The router sends queries, so its switch port becomes a router port.

    A router with several interfaces routes between the attached networks.
    """

    elsewhere: ClassVar[Mapping[str, str]] = {
        "count": "define each router in a separate entry",
        "mld": 'for a router, use "mld_querier"',
        "vlans": 'a router\'s port belongs to a single VLAN, so use "vlan: 10"',
    } | IMPAIRMENT_HINTS

    nics: dict[NicName, RouterNic] | None = Field(
        None,
        min_length=1,
        max_length=MAX_NICS,
        description=(
            "The interfaces of a router that has several. r1.eth1 refers to one interface, and r1 refers "
            "to the first."
        ),
    )
    on: RouterPlace = Field(
        "", validate_default=True, description="The switch (sw1) or switch port (sw1:p7) to connect to."
    )
    routes: RoutesSetting = Field(
        False,
        description=(
            'Multicast routing between the interfaces: "on" for every group, or a list of routes. Unicast '
            "is always forwarded."
        ),
    )
    unicast_routes: OnOff | None = Field(
        None,
        description=(
            'Whether the router has static routes to the hosts behind other routers. With "off", it reaches '
            "only its own subnets until a routing daemon or a command adds routes. By default, it has "
            "these routes until a program starts on it."
        ),
    )
    forwarding: Literal["static", "members"] | None = Field(
        None,
        description=(
            'With "members", the routes forward only the traffic that a host has joined, like a PIM router. '
            'With "static", they need no join. By default, they are assumed to be static.'
        ),
    )
    proxy: NicName | None = Field(
        None,
        description=(
            "The upstream interface of an IGMP and MLD proxy (RFC 4605). The router joins on it the groups "
            "that the hosts on its other interfaces have joined."
        ),
    )
    vlan: VlanId | None = Field(None, description=ACCESS_DESCRIPTION)
    tagged: Tagged = Field(False, description=TAGGED_DESCRIPTION)
    address: HostAddress | None = Field(
        None,
        description="The IPv4 address, optionally with a prefix length. Defaults to the end of subnet.",
    )
    mtu: Mtu | None = Field(None, description="The MTU of the router's interface.")
    querier: QuerierSetting = Field(True, description="The IGMP querier: on, off, or its settings.")
    address6: HostAddress6 | None = Field(None, description="The IPv6 address, within subnet6.")
    mld_querier: MldQuerierSetting = Field(False, description="The MLD querier: on, off, or its settings.")
    port: Literal["up", "down"] = Field(
        "up", description="The initial link state. If down, the link is disconnected until a link_up step."
    )
    linux: Linux | None = Field(None, description=_LINUX)
    image: str | None = Field(None, min_length=1, description=_IMAGE)
    starts: Length | None = Field(None, description=_STARTS)
    port_mtu: Mtu | None = Field(None, description=PORT_MTU_DESCRIPTION)
    impair: CableImpairments = Field((), description=IMPAIR_DESCRIPTION)

    @field_validator("on", mode="before")
    @classmethod
    def _require_attachment(cls, on: Any, info: ValidationInfo) -> Any:
        """Require the ``on`` key, which names the router's switch, unless the router has ``nics``."""
        if on == "" and info.data.get("nics", ...) is None:
            raise PydanticCustomError("missing", "Field required")
        return on

    @model_validator(mode="after")
    def _check_proxy(self) -> Self:
        if self.proxy is None:
            return self
        if self.nics is None or len(self.nics) < 2:
            raise ValueError('"proxy" requires a router with several interfaces; define them under "nics"')
        if self.proxy not in self.nics:
            available = ", ".join(self.nics)
            raise ValueError(f'proxy: the router has no interface "{self.proxy}"; available: {available}')
        if self.routes or self.forwarding:
            raise ValueError('a proxy determines its own routes; remove "routes" and "forwarding"')
        if self.nics[self.proxy].querier or self.nics[self.proxy].mld_querier:
            raise ValueError(
                f"a proxy cannot query on its upstream interface {self.proxy}; remove that querier"
            )
        return self

    @model_validator(mode="after")
    def _check_routes(self) -> Self:
        if self.forwarding and "routes" not in self.model_fields_set:
            raise ValueError('"forwarding" has no effect without multicast routes; add "routes: on"')
        if self.nics is None:
            if self.routes or self.unicast_routes is False:
                key = "routes" if self.routes else "unicast_routes"
                raise ValueError(
                    f'"{key}" requires a router with several interfaces; define the interfaces under "nics"'
                )
            return self
        _check_nics(self)
        for route in self.routes if isinstance(self.routes, tuple) else ():
            for name in (*route.from_, *route.to):
                if name not in self.nics:
                    raise ValueError(
                        f'routes: the router has no interface "{name}"; available: {", ".join(self.nics)}'
                    )
        return self


class Link(Strict):
    """A link between two switches: a trunk if both have VLANs, or an access link in one VLAN (``vlan``)."""

    elsewhere: ClassVar[Mapping[str, str]] = IMPAIRMENT_HINTS

    between: Pair = Field(
        description="The two ends of the link: switches, switch ports (sw1:p7) or VLANs (sw1.20)."
    )
    vlan: VlanId | None = Field(
        None,
        description=(
            "Make the link an access link in this VLAN. Required if only one of the two switches has VLANs."
        ),
    )
    vlans: tuple[VlanId, ...] | None = Field(
        None,
        description=(
            "The VLANs that the trunk carries. Defaults to every VLAN that both ends have. With [], the "
            "trunk carries no VLANs."
        ),
    )
    mtu: Mtus | None = Field(
        None, description='One MTU for both ends, or one MTU for each end in the order of "between".'
    )
    state: Literal["up", "down"] = Field(
        "up", description="The initial link state. If down, the link is disconnected until a link_up step."
    )
    impair: CableImpairments = Field((), description=IMPAIR_DESCRIPTION)

    @model_validator(mode="after")
    def _check_vlan_mode(self) -> Self:
        if self.vlan is not None and self.vlans is not None:
            raise ValueError(
                'a link cannot have both "vlan" and "vlans"; use "vlan" for an access link or "vlans" for a '
                "trunk"
            )
        return self


class Layout(StrEnum):
    """A predefined topology that connects all switches in the order in which the scenario file lists them.

    A star has the first switch at its centre. In a tree, each switch definition forms one level, and its
    ``count`` sets the number of switches in that level. The switches of each level are connected round-robin
    to the switches of the level above.
    """

    CHAIN = "chain"
    STAR = "star"
    TREE = "tree"


def _links_kind(value: Any) -> str:
    return "layout" if isinstance(value, str) else "list"


def _link_kind(value: Any) -> str:
    return "link" if isinstance(value, dict | Link) else "pair"


AnyLink = Annotated[Annotated[Pair, Tag("pair")] | Annotated[Link, Tag("link")], Discriminator(_link_kind)]
Links = Annotated[
    Annotated[Layout, Tag("layout")] | Annotated[tuple[AnyLink, ...], Tag("list")], Discriminator(_links_kind)
]


class Network(Strict):
    """Switches, bridges, routers, nodes and the links between switches."""

    switches: dict[DeviceName, Switch] = Field(
        default_factory=dict,
        description="The switches, keyed by name. A profile defines each switch's default behaviour.",
    )
    bridges: dict[DeviceName, Switch] = Field(
        default_factory=dict, description="Like switches, but with the linux-bridge profile."
    )
    routers: dict[DeviceName, Router] = Field(
        default_factory=dict, description="The multicast routers, which matter mainly as queriers."
    )
    nodes: dict[DeviceName, Nodes] = Field(default_factory=dict, description="The hosts, keyed by name.")
    links: Links = Field(
        (),
        description=(
            "The links between switches: chain, star (centred on the first switch), tree (one level per "
            "entry), or a list of pairs."
        ),
    )
    vxlans: dict[DeviceName, Vxlan] = Field(
        default_factory=dict,
        description="VXLAN overlay networks, which are carried over their hypervisors' network.",
    )
    spanning_tree: TreeSetting = Field(
        False,
        description=(
            "Spanning tree: on, or its settings. When it is enabled, loops are allowed and redundant "
            "links are blocked."
        ),
    )
    mtu: Mtu = Field(1500, description="The default MTU, used wherever no MTU is set.")
    subnet: Subnet = Field(
        IPv4Network("10.77.0.0/16"),
        description="The subnet of the IPv4 addresses that have no prefix length.",
    )
    subnet6: Subnet6 = Field(
        IPv6Network("fd77::/64"),
        description="The subnet of the nodes' IPv6 addresses, used if a stream or a setting needs IPv6.",
    )
    ipv6: OnOff = Field(
        False,
        description=(
            "Whether every interface has a link-local address, and sends MLD reports and solicitations. The "
            'default is "on" in a lab that runs your programs.'
        ),
    )

    def switch_entries(self) -> Iterator[tuple[str, str, Switch]]:
        """Yield the section, the name and the settings of each entry under switches and bridges."""
        for section, entries in (("switches", self.switches), ("bridges", self.bridges)):
            for name, entry in entries.items():
                yield section, name, entry

    def has_link_local_addresses(self, *, runs_programs: bool) -> bool:
        """Return the value of ``ipv6``, whose default depends on whether a user's programs run."""
        return self.ipv6 if "ipv6" in self.model_fields_set else runs_programs

    @model_validator(mode="after")
    def _check_vxlans(self) -> Self:
        if self.vxlans and isinstance(self.links, Layout):
            raise ValueError(
                'a link layout cannot be combined with "vxlans", because it would also connect the '
                "overlays; list the links explicitly"
            )
        for name in self.vxlans:
            if name in self.switches or name in self.bridges:
                raise ValueError(f"the name {name} is used for both a switch and a VXLAN; rename one of them")
        return self

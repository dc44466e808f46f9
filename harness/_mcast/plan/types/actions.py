"""The timeline of a plan: timed actions on devices."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import Enum

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.net.wire.membership import Address, Message
from _mcast.net.wire.pim import Hello
from .by_protocol import NEITHER, ByProtocol
from .connections import AddressMove
from .devices import End, HostCommand, HostFiles, ImpairedEnd, PlanSwitch
from .live_ports import LivePort
from .optional import optional
from .partitions import Partition
from .programs import ProgramControl

SPANNING_TREE_PREFIX = "spanning tree: "
"""The prefix that marks the description of an action initiated by the spanning tree."""


class ActionKind(Enum):
    """The kinds of timeline action."""

    CONFIGURE = "configure"
    START_QUERIER = "start querier"
    STOP_QUERIER = "stop querier"
    LINK_DOWN = "link down"
    LINK_UP = "link up"
    SILENCE = "silence"
    RESTORE = "restore"
    IMPAIR = "impair"
    REPAIR = "repair"
    PARTITION = "partition"
    HEAL = "heal"
    TOPOLOGY_CHANGE = "topology change"
    JOIN = "join"
    LEAVE = "leave"
    RESTART_SWITCH = "restart switch"
    RESTART_NODE = "restart node"
    INTERFACE_DOWN = "interface down"
    INTERFACE_UP = "interface up"
    REMOVE_ADDRESS = "remove address"
    ADD_ADDRESS = "add address"
    RESTART_COROSYNC = "restart corosync"
    STOP_COROSYNC = "stop corosync"
    START_COROSYNC = "start corosync"
    RELOAD_COROSYNC = "reload corosync"
    FORGE = "forge"
    CHANGE_OVER = "change over"
    REPORT_AGAIN = "report again"
    SHUTDOWN = "shutdown"
    CRASH = "crash"
    BOOT = "boot"
    PAUSE = "pause"
    RESUME = "resume"
    POWER_OFF = "power off"
    POWER_ON = "power on"
    CONTROL_PROGRAM = "control program"
    LINUX = "linux"
    INSTALL = "install"
    MOVE_ADDRESS = "move address"
    RECONFIGURE = "reconfigure"


COROSYNC_ACTIONS = {
    "restart_corosync": ActionKind.RESTART_COROSYNC,
    "stop_corosync": ActionKind.STOP_COROSYNC,
    "start_corosync": ActionKind.START_COROSYNC,
    "reload_corosync": ActionKind.RELOAD_COROSYNC,
}
"""The kind of action for each timeline key that controls the cluster software."""
INTERFACE_ACTIONS = {
    "interface_down": ActionKind.INTERFACE_DOWN,
    "interface_up": ActionKind.INTERFACE_UP,
    "remove_address": ActionKind.REMOVE_ADDRESS,
    "add_address": ActionKind.ADD_ADDRESS,
}
"""The kind of action for each timeline key that changes an interface of a node."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Forgery:
    """A crafted packet that a timeline step injects, and that a host's network stack would not normally send.

    Times in ``message`` are in scenario time. ``destination`` defaults to the address that the RFCs specify,
    and ``destination_mac`` to the group's MAC address.
    """

    message: Message | Hello
    source: Address
    source_mac: str
    destination: Address | None = None
    destination_mac: str | None = None
    hops: int = 1
    router_alert: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class PortBlock:
    """A period in which the spanning tree blocks a port whose link is up.

    ``ends`` holds the port in each of its VLANs, and ``name`` is its configured name, e.g. ``sw1:Gi1/3``.
    ``until_s`` is None if the port stays blocked. ``reason`` is a clause that names the responsible setting.
    """

    ends: tuple[End, ...]
    name: str
    since_s: float
    until_s: float | None
    reason: str
    negotiated_s: float | None = optional(None)
    """The end of the first part of the period, in which a bond negotiates LACP."""

    @property
    def is_only_negotiation(self) -> bool:
        """Whether the spanning tree has no part in the period."""
        return self.negotiated_s is not None and self.negotiated_s == self.until_s


@dataclass(frozen=True, slots=True, kw_only=True)
class Storm:
    """The start or the end of a broadcast storm in a loop of ``switches``."""

    switches: tuple[str, ...]
    is_active: bool
    one_way_link: str = optional("")
    """The unidirectional link because of which a spanning tree does not block the loop."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Action:
    """A timed change to the network.

    ``text`` describes the action, and ``line`` is its line in the scenario file. The other fields depend on
    ``kind``:

    - CONFIGURE: ``behaviour`` replaces the whole configuration of the switch ``target``.
    - RECONFIGURE: a ``configure`` step takes effect. ``switches`` holds all switches of the plan with their
      new MTUs and filters, and ``live_ports`` holds all live ports. ``impaired`` holds the ports that stop
      blocking. Separate actions change the state of links and the snooping settings.
    - START/STOP_QUERIER: the switch or host ``target`` starts or stops its querier for ``dialect``. For a
      switch, ``behaviour`` is the resulting configuration.
    - LINK_DOWN/UP: ``ends`` holds both ends of the link, or is empty if the spanning tree blocks it anyway.
      ``blocked_ends`` then holds them, because the carrier changes nevertheless.
    - SILENCE/RESTORE/IMPAIR/REPAIR: ``impaired`` holds the ends that change, each with all its impairments.
      With ``block``, SILENCE blocks a port and RESTORE makes it forward. The switches are then notified
      that the ports in ``ends`` are enabled. With ``storm``, IMPAIR sets or lifts the rate limit of a loop.
    - PARTITION/HEAL: ``partitions`` holds all partitions that are active from now on.
    - TOPOLOGY_CHANGE: the spanning tree notifies the switch ``target``.
    - JOIN/LEAVE: the node ``target`` joins or leaves the group of the stream numbered ``stream``.
    - RESTART_SWITCH/NODE: ``target`` restarts.
    - RESTART_COROSYNC: the cluster software on the host ``target`` exits, and starts again shortly after.
    - STOP/START_COROSYNC: the cluster software on the host ``target`` exits, or starts again.
    - RELOAD_COROSYNC: the host ``target`` requests that all members of its ring reread their files.
    - FORGE: the host ``target`` sends ``forgery``.
    - CHANGE_OVER: from now on, the bond ``target`` uses only the member links listed in ``ends``.
    - REPORT_AGAIN: the host ``target`` immediately reports all of its memberships.
    - CONTROL_PROGRAM: the host ``target`` starts or signals a user program, as specified by ``program``.
    - LINUX: the host ``target`` runs ``commands``, and its programs see ``files`` from now on.
    - INSTALL: the programs that start on the host ``target`` from now on use ``image``.
    - MOVE_ADDRESS: the node ``target`` takes over an address, as specified by ``move``.
    - REMOVE/ADD_ADDRESS: the interface ``target`` loses or regains its configured addresses and its routes.
    - INTERFACE_DOWN/UP: the interface ``target`` is set administratively down or up.
    - SHUTDOWN/CRASH/BOOT: the programs on the host ``target`` exit, are killed or start again.
    - PAUSE/RESUME: the programs on the host ``target`` are frozen, or continue.
    - POWER_OFF/ON: the switch ``target`` loses or regains power.

    Separate actions carry out the effects of the last nine kinds on links, queriers and tables.
    """

    at_s: float
    kind: ActionKind
    text: str
    line: int
    name: str | None = None
    target: str = ""
    ends: tuple[End, ...] = ()
    impaired: tuple[ImpairedEnd, ...] = ()
    behaviour: ByProtocol[SnoopingConfig] = NEITHER
    dialect: Dialect = Dialect.IGMP
    stream: int | None = None
    forgery: Forgery | None = None
    program: ProgramControl | None = optional(None)  # noqa: RUF009  declares a field
    stranded_on: str = optional("")
    """For CHANGE_OVER, the new active interface if its switch port does not carry the bond's VLAN."""
    partitions: tuple[Partition, ...] = optional(())
    commands: tuple[HostCommand, ...] = optional(())
    files: HostFiles = optional(())  # noqa: RUF009  declares a field
    image: str = optional("")
    switches: tuple[PlanSwitch, ...] = optional(())
    live_ports: tuple[LivePort, ...] = optional(())
    is_unplanned: bool = optional(False)
    """Whether the action belongs to a reset or the following boot, instead of a timeline step."""
    block: PortBlock | None = optional(None)  # noqa: RUF009  declares a field
    blocked_ends: tuple[End, ...] = optional(())
    storm: Storm | None = optional(None)  # noqa: RUF009  declares a field
    move: AddressMove | None = optional(None)  # noqa: RUF009  declares a field

    @property
    def devices(self) -> tuple[str, ...]:
        """The switches and hosts that the action affects, without duplicates."""
        ends = (*self.ends, *(impaired.end for impaired in self.impaired))
        target = (self.target,) if self.target else ()
        return tuple(dict.fromkeys((*target, *(end.device for end in ends))))


def notify_switches(switches: Iterable[str], at_s: float, line: int) -> Iterator[Action]:
    """Yield the actions that notify switches of a topology change."""
    for switch in switches:
        text = f"{SPANNING_TREE_PREFIX}{switch} is notified of a topology change"
        yield Action(at_s=at_s, kind=ActionKind.TOPOLOGY_CHANGE, text=text, line=line, target=switch)

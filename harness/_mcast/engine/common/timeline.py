"""Map timeline steps to operations on a running network, for both labs and the model.

A backend implements the operations and calls ``Timeline.carry_out`` when a step is due.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import Protocol, assert_never

from _mcast.analysis.observations.model import StepExecuted
from _mcast.errors import LabError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.types.connections import AddressMove
from _mcast.plan.types.devices import HostCommand
from _mcast.plan.types.live_ports import LivePort
from _mcast.plan.types.model import (
    Action,
    ActionKind,
    End,
    Forgery,
    ImpairedEnd,
    Plan,
    PlanStream,
    PlanSwitch,
)
from _mcast.plan.types.partitions import Partition
from .base import Emit


class Network(Protocol):
    """Operations on the devices and links of a running network. Devices are identified by name."""

    def configure(self, switch: str, *behaviours: SnoopingConfig) -> None:
        """Change a switch's IGMP and MLD settings. Unchanged settings are not reapplied."""

    def reconfigure(self, switches: Sequence[PlanSwitch], live_ports: Sequence[LivePort]) -> None:
        """Replace the MTUs and filters of all switches, and all live ports.

        Impairments, partitions, snooping state and the state of the links between switches do not change.
        """

    def set_querier(self, host: str, dialect: Dialect, *, on: bool) -> None:
        """Start or stop a host's querier."""

    def set_cable(self, ends: Iterable[End], *, up: bool) -> None:
        """Bring a link up or down by changing the state of the switch ports at its ends.

        A host that is attached to the link regains or loses its carrier.
        """

    def impair(self, ends: Iterable[ImpairedEnd]) -> None:
        """Replace the egress impairments of the given link ends."""

    def partition(self, partitions: Sequence[Partition]) -> None:
        """Replace the active partitions."""

    def topology_changed(self, switch: str) -> None:
        """Notify a switch of a spanning tree topology change."""

    def restart_switch(self, name: str) -> None:
        """Restart a switch, which clears its tables."""

    def restart_host(self, name: str) -> None:
        """Bring a host's interface down and up again.

        The host sends no leave messages, and afterwards sends new membership reports for its groups.
        """

    def set_interface(self, name: str, *, up: bool) -> None:
        """Set a host's interface administratively up or down. Separate actions change its link."""

    def set_addresses(self, name: str, *, present: bool) -> None:
        """Remove or restore the configured addresses of an interface, and the routes that depend on them."""

    def reset_host(self, name: str) -> None:
        """Discard the state that programs and commands have left on a host whose links are down."""

    def replaces(self, action: Action) -> bool:
        """Return whether an action only predicts the reaction of a real device, which decides for itself."""

    def change_over(self, bond: str, ports: Iterable[str]) -> None:
        """Fail over a bond, so that only the member links on the given ports are active."""

    def report_again(self, host: str) -> None:
        """Make a host report all its memberships immediately, as it does after a bond failover."""

    def forge(self, host: str, forgery: Forgery) -> None:
        """Send a forged packet from a host."""

    def run_commands(self, host: str, commands: Sequence[HostCommand]) -> None:
        """Run native commands on a host."""


class Members(Protocol):
    """Operations on the senders and receivers of streams."""

    def join(self, node: str, stream: PlanStream) -> None:
        """Join a stream's group on a node. Does nothing if the node has already joined."""

    def leave(self, node: str, stream: PlanStream) -> None:
        """Leave a stream's group on a node. Does nothing if the node has not joined."""

    def set_paused(self, node: str, *, paused: bool) -> None:
        """Pause or resume a node. The datagrams from and to a paused node are lost."""


class Timeline:
    """Executes and records the steps of a plan. Only a lab provides ``move_address``."""

    def __init__(
        self,
        plan: Plan,
        network: Network,
        members: Members,
        emit: Emit,
        move_address: Callable[[AddressMove], None] | None = None,
    ) -> None:
        self._move_address = move_address
        self._plan = plan
        self._askers = {host.name for host in plan.querying_hosts}
        self._uplinks = {
            bond.far_end.device: (bond.end, bond.far_end)
            for bond in plan.bonds
            if any(switch.name == bond.end.device for switch in plan.switches)
        }
        """The link between each bridge and its bond, by the name of the bond."""
        self._had_carrier: dict[Action, bool] = {}
        """Whether the bond has a carrier before each planned failover."""
        self._final_carrier = dict.fromkeys(self._uplinks, True)
        """Whether each bond has a carrier after the last planned failover."""
        for action in plan.actions:
            if action.kind is ActionKind.CHANGE_OVER and action.target in self._uplinks:
                self._had_carrier.setdefault(action, self._final_carrier[action.target])
                self._final_carrier[action.target] = _has_active_member(action)
        self._network = network
        self._members = members
        self._emit = emit

    def carry_out(self, action: Action, late_s: float = 0.0) -> None:  # noqa: C901, PLR0912  one case per kind
        """Execute one timeline step.

        The step is recorded before it is executed, so that it precedes its effects in the run's records.
        """
        if self._network.replaces(action):
            return
        name = action.name or ""
        self._emit(
            StepExecuted(at_s=action.at_s, text=action.text, name=name, late_s=late_s, devices=action.devices)
        )
        network = self._network
        match action.kind:
            case ActionKind.CONFIGURE | ActionKind.START_QUERIER | ActionKind.STOP_QUERIER:
                self._configure(action)
            case ActionKind.RECONFIGURE:
                network.reconfigure(action.switches, action.live_ports)
                if action.impaired:
                    network.impair(action.impaired)
            case ActionKind.LINK_DOWN | ActionKind.LINK_UP:
                network.set_cable(action.ends, up=action.kind is ActionKind.LINK_UP)
            case ActionKind.SILENCE | ActionKind.RESTORE | ActionKind.IMPAIR | ActionKind.REPAIR:
                network.impair(action.impaired)
                if action.ends:  # a switch's querier queries a port that starts forwarding
                    network.set_cable(action.ends, up=True)
            case ActionKind.PARTITION | ActionKind.HEAL:
                network.partition(action.partitions)
            case ActionKind.TOPOLOGY_CHANGE:
                network.topology_changed(action.target)
            case ActionKind.JOIN | ActionKind.LEAVE:
                self._change_membership(action)
            case ActionKind.RESTART_SWITCH:
                network.restart_switch(action.target)
            case ActionKind.RESTART_NODE:
                network.restart_host(action.target)
            case ActionKind.INTERFACE_DOWN | ActionKind.INTERFACE_UP:
                network.set_interface(action.target, up=action.kind is ActionKind.INTERFACE_UP)
            case ActionKind.REMOVE_ADDRESS | ActionKind.ADD_ADDRESS:
                network.set_addresses(action.target, present=action.kind is ActionKind.ADD_ADDRESS)
            case ActionKind.CHANGE_OVER:
                self._change_over(action)
            case ActionKind.REPORT_AGAIN:
                network.report_again(action.target)
            case ActionKind.FORGE:
                self._forge(action)
            case ActionKind.LINUX:
                network.run_commands(action.target, action.commands)
            case ActionKind.MOVE_ADDRESS:
                self._move(action)
            case ActionKind.PAUSE | ActionKind.RESUME | ActionKind.CRASH:
                self._members.set_paused(action.target, paused=action.kind is ActionKind.PAUSE)
            case ActionKind.BOOT:
                network.reset_host(action.target)
            case (
                ActionKind.SHUTDOWN
                | ActionKind.POWER_OFF
                | ActionKind.POWER_ON
                | ActionKind.CONTROL_PROGRAM
                | ActionKind.INSTALL
                | ActionKind.RESTART_COROSYNC
                | ActionKind.STOP_COROSYNC
                | ActionKind.START_COROSYNC
                | ActionKind.RELOAD_COROSYNC
            ):
                pass  # programs are stopped and started elsewhere; separate actions change the network
            case _:
                assert_never(action.kind)

    def _change_over(self, action: Action) -> None:
        """Fail over a bond. A bond without an active member has no carrier, which its bridge notices."""
        if (uplink := self._uplinks.get(action.target)) is not None:
            had_carrier = self._had_carrier.get(action, self._final_carrier[action.target])
            if _has_active_member(action) != had_carrier:
                self._network.set_cable(uplink, up=not had_carrier)
        self._network.change_over(action.target, tuple(end.port for end in action.ends))

    def _forge(self, action: Action) -> None:
        if action.forgery is not None:
            self._network.forge(action.target, action.forgery)

    def _move(self, action: Action) -> None:
        if self._move_address is None or action.move is None:
            raise LabError("this backend cannot move an address; use --backend netns or --backend virtual")
        self._move_address(action.move)

    def _configure(self, action: Action) -> None:
        if action.target in self._askers:
            on = action.kind is ActionKind.START_QUERIER
            self._network.set_querier(action.target, action.dialect, on=on)
        else:
            self._network.configure(action.target, *action.behaviour.values())

    def _change_membership(self, action: Action) -> None:
        if action.stream is None:
            return
        stream = self._plan.stream(action.stream)
        if action.kind is ActionKind.JOIN:
            self._members.join(action.target, stream)
        else:
            self._members.leave(action.target, stream)


def _has_active_member(failover: Action) -> bool:
    return bool(failover.ends or failover.stranded_on)

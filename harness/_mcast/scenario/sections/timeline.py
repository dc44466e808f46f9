"""Scenario models for the timeline, in which each step makes one change at one time."""

from typing import Self

from pydantic import Field, model_validator

from ..fields import DeviceName, LinkName, Name, OnOff, SwitchName, TimeExpression
from ..strict import Strict
from .configure import Configure
from .connections import MoveAddress
from .hosts import Forge
from .images import Install
from .links import Flap, Impair, LinkSilence
from .linux import LinuxStep
from .partitions import PartitionValue
from .programs import PROGRAM_ACTIONS, ProgramSelection, ProgramSignal
from .switches import SwitchSettings


class Membership(Strict):
    """A node and the stream (or mesh) whose group it joins or leaves."""

    node: DeviceName = Field(description="The node that joins or leaves the group.")
    stream: Name = Field(description="The stream or mesh whose group the node joins or leaves.")


class SetSwitch(SwitchSettings):
    """Settings to change on a running switch, in all of its VLANs (sw1) or in one VLAN (sw1.20)."""

    switch: SwitchName = Field(description="The switch with all of its VLANs (sw1), or one VLAN (sw1.20).")
    vlan_snooping: OnOff | None = Field(
        None,
        description=(
            'For a Linux bridge that starts with "vlan_snooping: off". Turning it on clears the tables and '
            "stops the bridge-wide querier, and each VLAN starts with the kernel's default settings."
        ),
    )


ACTIONS = (
    "set",
    "configure",
    "start_querier",
    "stop_querier",
    "start_mld_querier",
    "stop_mld_querier",
    "link_down",
    "link_up",
    "silence",
    "restore",
    "impair",
    "repair",
    "flap",
    "partition",
    "heal",
    "join",
    "leave",
    "restart_switch",
    "restart_node",
    "interface_down",
    "interface_up",
    "remove_address",
    "add_address",
    "restart_corosync",
    "stop_corosync",
    "start_corosync",
    "reload_corosync",
    "forge",
    "linux",
    "install",
    "move_address",
    "shutdown",
    "crash",
    "boot",
    "pause",
    "resume",
    "power_off",
    "power_on",
    *PROGRAM_ACTIONS,
)


class Step(Strict):
    """A timeline step, which performs exactly one action at a given time."""

    at: TimeExpression = Field(
        description=(
            "The time of the step: an absolute time (260s), a step name, or a step name with an offset "
            "(dies + 10s)."
        )
    )
    name: Name | None = Field(
        None, description="A name that expectations can use to refer to the time of this step."
    )
    set: SetSwitch | None = Field(None, description="Change the settings of a switch.")
    configure: Configure | None = Field(
        None,
        description=(
            "Reconfigure switches or move cables. The changes are merged over the network, in addition to "
            "those of earlier steps."
        ),
    )
    start_querier: SwitchName | None = Field(
        None,
        description=(
            "Start the IGMP querier of a switch (in all of its VLANs), a VLAN (sw1.20), a router, or a "
            "node that has a querier."
        ),
    )
    stop_querier: SwitchName | None = Field(
        None, description="Stop an IGMP querier. Accepts the same values as start_querier."
    )
    start_mld_querier: SwitchName | None = Field(
        None, description="Start an MLD (IPv6) querier. Accepts the same values as start_querier."
    )
    stop_mld_querier: SwitchName | None = Field(
        None, description="Stop an MLD querier. Accepts the same values as start_mld_querier."
    )
    link_down: LinkName | None = Field(
        None, description="Take a link down. Specify a node, a port (sw1:p3) or two switches."
    )
    link_up: LinkName | None = Field(
        None, description="Bring a link up. Accepts the same values as link_down."
    )
    silence: LinkSilence | None = Field(
        None, description="Silently drop frames on a link while both ends stay up, until a restore step."
    )
    restore: LinkSilence | None = Field(
        None,
        description="End the silence that has the same filters. Without filters, end all in that direction.",
    )
    impair: Impair | None = Field(
        None, description="Impair a link from this time on, in addition to any existing impairments."
    )
    repair: LinkName | None = Field(None, description="Remove all impairments and silences from a link.")
    flap: Flap | None = Field(None, description="Flap a link: take it down and bring it up repeatedly.")
    partition: PartitionValue | None = Field(
        None,
        description=(
            "Silently drop the packets between hosts, until a heal step. A single name separates that host "
            "from all other hosts."
        ),
    )
    heal: PartitionValue | None = Field(
        None, description='End partitions. Specify "all", or the name or the value of a partition step.'
    )
    join: Membership | None = Field(None, description="Make a node join the group of a stream.")
    leave: Membership | None = Field(None, description="Make a node leave the group of a stream.")
    restart_switch: SwitchName | None = Field(None, description="Restart a switch, which clears its tables.")
    restart_node: DeviceName | None = Field(
        None,
        description="Take a node's network down and bring it up again. The node then rejoins its groups.",
    )
    interface_down: DeviceName | None = Field(
        None,
        description="Take an interface down on its node. Specify the node (n1) or the interface (n1.eth1).",
    )
    interface_up: DeviceName | None = Field(
        None, description="Bring an interface up after interface_down. The node then rejoins its groups."
    )
    remove_address: DeviceName | None = Field(
        None,
        description="Remove the addresses of a node (n1) or an interface (n1.eth1), which stays up.",
    )
    add_address: DeviceName | None = Field(
        None, description="Restore the addresses and the routes that a remove_address step has removed."
    )
    restart_corosync: DeviceName | None = Field(
        None,
        description="Stop a node's cluster software cleanly and start it again. Its network is not changed.",
    )
    stop_corosync: DeviceName | None = Field(
        None, description="Stop a node's cluster software cleanly, until a start_corosync step."
    )
    start_corosync: DeviceName | None = Field(
        None, description="Start a node's cluster software after stop_corosync, with its current files."
    )
    reload_corosync: DeviceName | None = Field(
        None, description="Run corosync-cfgtool -R on a node, so that every ring member rereads its own file."
    )
    forge: Forge | None = Field(
        None,
        description=(
            "Make a node send a query, report or leave message that its network stack would never send."
        ),
    )
    linux: LinuxStep | None = Field(
        None, description="Run native commands on a node or router, or replace its files. Requires a lab."
    )
    install: Install | None = Field(
        None,
        description="Change the image of a host. Running programs keep the old image until they restart.",
    )
    move_address: MoveAddress | None = Field(
        None, description="Move an address to another node, with or without a gratuitous ARP. Requires a lab."
    )
    shutdown: DeviceName | None = Field(
        None, description="Shut a host down cleanly: its programs exit, and its links go down 2 s later."
    )
    crash: DeviceName | None = Field(
        None, description="Cut a host's power: its links go down, and its programs end without notice."
    )
    boot: DeviceName | None = Field(
        None, description="Start a host after a shutdown or a crash, with only its configured state."
    )
    pause: DeviceName | None = Field(
        None, description="Freeze all processes of a host. Its kernel keeps answering, and its links stay up."
    )
    resume: DeviceName | None = Field(None, description="Let the processes of a paused host continue.")
    power_off: SwitchName | None = Field(
        None, description="Switch a switch off, which takes all of its links down."
    )
    power_on: SwitchName | None = Field(None, description="Switch a switch on again, with empty tables.")
    start_program: ProgramSelection | None = Field(None, description="Start one of the programs.")
    stop_program: ProgramSelection | None = Field(
        None, description="Send SIGTERM to a program, and SIGKILL if it still runs 10 seconds later."
    )
    kill_program: ProgramSelection | None = Field(None, description="Send SIGKILL to a program.")
    pause_program: ProgramSelection | None = Field(None, description="Suspend a program with SIGSTOP.")
    resume_program: ProgramSelection | None = Field(None, description="Resume a paused program.")
    restart_program: ProgramSelection | None = Field(
        None, description="Stop a program if it is running, and start it again with its current files."
    )
    signal_program: ProgramSignal | None = Field(
        None, description="Send a signal to the main process of a program."
    )

    @property
    def action(self) -> str:
        """The scenario key that names the step's action, such as ``link_down``."""
        return next(action for action in ACTIONS if getattr(self, action) is not None)

    @model_validator(mode="after")
    def _exactly_one_action(self) -> Self:
        found = [action for action in ACTIONS if getattr(self, action) is not None]
        if not found:
            message = f"this step has no action; add one of: {', '.join(ACTIONS)}"
            raise ValueError(message)
        if len(found) > 1:
            message = (
                f"a step must have exactly one action, but this step has {' and '.join(found)}; use a "
                "separate step for each action"
            )
            raise ValueError(message)
        return self

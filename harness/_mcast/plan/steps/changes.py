"""The change that a timeline step makes to the network, before the time of that step has been resolved."""

from dataclasses import dataclass

from _mcast.net.protocols.dialect import Dialect
from ..settings.behaviour import SwitchConfiguration
from ..types.actions import Storm
from ..types.by_protocol import NEITHER, ByProtocol
from ..types.connections import AddressMove
from ..types.devices import HostCommand, HostFiles
from ..types.live_ports import LivePort
from ..types.model import Action, ActionKind, End, Forgery, ImpairedEnd, PlanSwitch
from ..types.partitions import Partition
from ..types.programs import ProgramControl


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """The effect of a timeline step on the network.

    The class has the same fields as ``Action``, except for the time and the line number.
    """

    kind: ActionKind
    text: str
    target: str = ""
    ends: tuple[End, ...] = ()
    impaired: tuple[ImpairedEnd, ...] = ()
    partitions: tuple[Partition, ...] = ()
    configured: ByProtocol[SwitchConfiguration] = NEITHER
    dialect: Dialect = Dialect.IGMP
    stream: int | None = None
    forgery: Forgery | None = None
    program: ProgramControl | None = None
    commands: tuple[HostCommand, ...] = ()
    files: HostFiles = ()
    image: str = ""
    switches: tuple[PlanSwitch, ...] = ()
    live_ports: tuple[LivePort, ...] = ()
    storm: Storm | None = None
    move: AddressMove | None = None
    after_s: tuple[float, ...] = (0.0,)
    """The times at which a timeline step's change to the network is applied, as offsets in seconds from the
    step's time.

    A step that repeats has several offsets.
    """

    def to_action(self, at_s: float, line: int, name: str | None = None) -> Action:
        """Return the action that makes the change at a time. ``line`` and ``name`` identify its step."""
        return Action(
            at_s=at_s,
            kind=self.kind,
            text=self.text,
            line=line,
            name=name,
            target=self.target,
            ends=self.ends,
            impaired=self.impaired,
            behaviour=self.configured.each(lambda after: after.behaviour),
            partitions=self.partitions,
            dialect=self.dialect,
            stream=self.stream,
            forgery=self.forgery,
            program=self.program,
            commands=self.commands,
            files=self.files,
            image=self.image,
            switches=self.switches,
            live_ports=self.live_ports,
            storm=self.storm,
            move=self.move,
        )

"""The effect of a timeline step, before its time is resolved."""

from __future__ import annotations

from dataclasses import dataclass

from multicast_harness.net.protocols.dialect import Dialect
from multicast_harness.plan.settings.behaviour import SwitchConfiguration
from multicast_harness.plan.types.by_protocol import NEITHER, ByProtocol
from multicast_harness.plan.types.model import ActionKind, End, Forgery, ImpairedEnd


@dataclass(frozen=True, slots=True, kw_only=True)
class Change:
    """The fields of an Action, except for its time and line number."""

    kind: ActionKind
    text: str
    target: str = ""
    ends: tuple[End, ...] = ()
    impaired: tuple[ImpairedEnd, ...] = ()
    configured: ByProtocol[SwitchConfiguration] = NEITHER
    dialect: Dialect = Dialect.IGMP
    stream: int | None = None
    forgery: Forgery | None = None
    after_s: tuple[float, ...] = (0.0,)
    """Offsets in seconds from the time of the step. A repeated change has several."""

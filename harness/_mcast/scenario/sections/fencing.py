"""Scenario models for a cluster's fencing policy and for bounds on its delivery pauses."""

from collections.abc import Mapping
from typing import Annotated, Any, ClassVar, Literal, Self

from pydantic import Field, model_validator

from ..fields import AlsoAccepts, DeviceName, Duration, HostSelection, Length
from ..strict import Strict
from ..values import check_bounds

_POLICIES_OF = {
    "watchdog": ("proxmox", "sbd"),
    "nodes": ("proxmox",),
    "delay": ("pacemaker",),
    "startup_grace": ("pacemaker", "sbd"),
    "action": ("pacemaker",),
    "power_wait": ("pacemaker",),
}
_NEED_SOFTWARE = ("action", "boot_time", "power_wait")


class Fencing(Strict):
    """The software that fences the nodes of a cluster, and its timers. A plain word selects the policy."""

    elsewhere: ClassVar[Mapping[str, str]] = {
        "timeout": 'use "watchdog" instead',
        "pcmk_delay_base": 'use "delay: {n1: 10s}" instead',
    }

    policy: Literal["proxmox", "pacemaker", "sbd"] = Field(
        description="The Proxmox HA watchdog, Pacemaker with fence devices, or Pacemaker with diskless SBD."
    )
    watchdog: Length | None = Field(
        None, description="The watchdog timeout. Defaults to 60 s for proxmox and 5 s for sbd."
    )
    nodes: HostSelection | None = Field(
        None, description="For proxmox, the nodes that run HA services. Defaults to all nodes."
    )
    delay: dict[DeviceName, Duration] | None = Field(
        None, description="For pacemaker, the delay before each listed node is fenced (pcmk_delay_base)."
    )
    startup_grace: Length | None = Field(
        None,
        description="The time before Pacemaker fences a node that it has never seen (dc-deadtime). Defaults "
        "to 20 s.",
    )
    tool: Literal["native", "system"] = Field(
        "native",
        description=(
            "Whether a lab derives fencing from the timers (native), or runs the fencing software and resets "
            "the nodes (system)."
        ),
    )
    action: Literal["reboot", "off"] | None = Field(
        None, description="For pacemaker, what the fence agent does (stonith-action). Defaults to reboot."
    )
    boot_time: Length | None = Field(
        None, description="The time from a reset until the node's daemons start again. Defaults to 60 s."
    )
    power_wait: Duration | None = Field(
        None, description="For pacemaker, the time from the reset until the fence agent reports success."
    )

    @model_validator(mode="before")
    @classmethod
    def _expand_word(cls, value: Any) -> Any:
        return {"policy": value} if isinstance(value, str) else value

    @model_validator(mode="after")
    def _check_keys(self) -> Self:
        for key, policies in _POLICIES_OF.items():
            if getattr(self, key) is not None and self.policy not in policies:
                raise ValueError(
                    f'"{key}" does not apply to the policy {self.policy}; '
                    f"remove it, or use the policy {' or '.join(policies)}"
                )
        for key in _NEED_SOFTWARE:
            if getattr(self, key) is not None and self.tool != "system":
                raise ValueError(
                    f'"{key}" applies only if nodes are really reset; add "tool: system" beside it'
                )
        timers = (self.watchdog, self.startup_grace, *(self.delay or {}).values())
        if self.tool == "system" and any(timer % 1 for timer in timers if timer is not None):
            raise ValueError("the fencing software accepts only whole seconds; round its timers")
        return self


class PauseBounds(Strict):
    """Bounds on the longest delivery pause. A plain duration sets the upper bound."""

    at_most: Length | None = Field(None, description="No node may pause for longer than this.")
    at_least: Length | None = Field(None, description="At least one node must pause for this long.")

    @model_validator(mode="before")
    @classmethod
    def _expand_duration(cls, value: Any) -> Any:
        return {"at_most": value} if isinstance(value, str | int | float) else value

    @model_validator(mode="after")
    def _check_bounds(self) -> Self:
        check_bounds(self.at_least, self.at_most, 'add "at_most: 5s", "at_least: 30s" or both')
        return self


FencingSetting = Annotated[Fencing, AlsoAccepts({"enum": ["proxmox", "pacemaker", "sbd"]})]
"""The name of a fencing policy, or a policy with its timers."""
PauseSetting = Annotated[PauseBounds, AlsoAccepts({"type": "string"})]
"""An upper bound on a delivery pause, or both bounds."""

"""The scenario model for the spanning tree settings of one switch. The defaults follow IEEE 802.1D."""

from enum import StrEnum
from typing import Any, Self

from pydantic import Field, model_validator

from ..fields import Length, OnOff
from ..strict import Strict
from .switch_ports import SourceLines


class TreeMode(StrEnum):
    """The spanning tree protocol. PVST+ counts as stp, and Rapid PVST+ and MSTP count as rstp."""

    STP = "stp"
    RSTP = "rstp"


class SwitchTree(Strict):
    """The spanning tree settings of a switch, which determine how long its ports block after link-up."""

    mode: TreeMode = Field(TreeMode.STP, description="The protocol. Use rstp for Rapid PVST+ and MSTP too.")
    forward_delay: Length = Field(15.0, description="The duration of the listening and the learning state.")
    max_age: Length = Field(20.0, description="The time for which STP keeps the last BPDU of a port.")
    auto_edge: OnOff = Field(
        False, description="If on, an RSTP port that receives no BPDU becomes an edge port after 3 s."
    )
    portfast: OnOff = Field(
        True,
        description=(
            "Whether ports that lead to hosts are edge ports, unless a port specifies it. A Linux bridge and "
            "Open vSwitch have edge ports only with RSTP."
        ),
    )
    lines: SourceLines = Field(default_factory=dict, description="The configuration line of each key.")

    @model_validator(mode="before")
    @classmethod
    def _require_settings(cls, value: Any) -> Any:
        if isinstance(value, bool | str):
            raise ValueError(
                'enabling the spanning tree per switch is not supported; set "spanning_tree" on the network, '
                'or give settings such as "stp: {mode: rstp}"'
            )
        return value

    @model_validator(mode="after")
    def _check_auto_edge(self) -> Self:
        if self.auto_edge and self.mode is TreeMode.STP:
            raise ValueError('"auto_edge" requires RSTP; add "mode: rstp"')
        return self


def is_rapid_link(tree: SwitchTree, peer: SwitchTree) -> bool:
    """Return whether two switches agree on the role of their link without waiting for a timer."""
    return tree.mode is peer.mode is TreeMode.RSTP

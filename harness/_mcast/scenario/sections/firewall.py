"""The scenario model for the firewall of a node or a bridge."""

from typing import Self

from pydantic import Field, model_validator

from ..fields import DeviceName, OnOff, Texts
from ..strict import Strict


class Firewall(Strict):
    """Firewall rules in each tool's native syntax, as a customer would supply them.

    The rules are in effect before the scenario starts.
    """

    iptables: Texts | None = Field(
        None, description="One or more rules (-A INPUT ...), or the output of iptables-save."
    )
    ip6tables: Texts | None = Field(None, description="Like iptables, but for IPv6.")
    nft: Texts | None = Field(None, description="A ruleset in the format that nft -f reads.")

    @model_validator(mode="after")
    def _has_rules(self) -> Self:
        if not any((self.iptables, self.ip6tables, self.nft)):
            raise ValueError("this firewall has no rules; add rules under iptables, ip6tables or nft")
        return self


class ForwardFirewall(Firewall):
    """The firewall rules that a bridge's host applies to IP packets forwarded by the bridge."""

    host: DeviceName | None = Field(
        None,
        description="The node that has this bridge. Its own packets are not forwarded, so they are not "
        "filtered. Defaults to HOST if the bridge is called HOST-BRIDGE.",
    )
    interface: str | None = Field(
        None, description="The bridge's name in -i and -o. Defaults to BRIDGE if it is called HOST-BRIDGE."
    )
    filter_tagged: OnOff = Field(
        False, description="If on, tagged frames are filtered too (bridge-nf-filter-vlan-tagged)."
    )

"""Bonds for random scenarios: some nodes get several cables, and something happens to these."""

from collections.abc import Sequence
from random import Random
from typing import Any

_CABLE_STEPS = ("link_down", "link_up", "silence", "restore", "impair", "repair")
_FIRST_S = 20
"""Nothing is done to a bond before this moment."""

Step = dict[str, Any]


def bond_nodes(
    chance: Random, nodes: dict[str, dict[str, Any]], switches: Sequence[str], steps: list[Step], free: range
) -> list[Step]:
    """Bond some nodes whose cables no step is about; return the steps with those about the bonds.

    ``free`` are the times at which something may be done; its step is how far steps have to be apart.
    """
    if chance.random() >= 0.3:
        return steps
    named = " ".join(str(step[key]) for step in steps for key in _CABLE_STEPS if key in step)
    unnamed = [name for name in nodes if f"'{name}'" not in f"'{named}'" and name not in named.split()]
    added: list[Step] = []
    for name in unnamed[:3]:
        cables = _bond(chance, name, nodes[name], switches)
        for step in _about(chance, cables):
            taken = [int(str(one["at"]).rstrip("s")) for one in (*steps, *added)]
            times = [at_s for at_s in free if all(abs(at_s - other) >= free.step for other in taken)]
            later = [at_s for at_s in times if not added or at_s > int(str(added[-1]["at"]).rstrip("s"))]
            if later and at_most_one_long(steps):
                added.append({"at": f"{chance.choice(later)}s", **step})
    return sorted((*steps, *added), key=lambda step: int(str(step["at"]).rstrip("s")))


def at_most_one_long(steps: list[Step]) -> bool:
    """Whether no step goes on for a while, so that others could come in between."""
    return not any("every" in str(step) for step in steps)


def _bond(chance: Random, name: str, node: dict[str, Any], switches: Sequence[str]) -> list[list[str]]:
    """Give a node a bond in place of its cable; return the names of the bond's cables."""
    here = str(node.pop("on"))
    mode = chance.choice(("active-backup", "active-backup", "802.3ad", "balance-xor"))
    if mode == "active-backup":
        bond: dict[str, Any] = {"mode": mode, "on": [here, chance.choice(switches)]}
        if chance.random() < 0.3:
            bond["primary"] = "eno2"
        bond["resend_igmp"] = chance.choice((0, 1, 1, 2))
    else:
        bond = {"mode": mode, "on": [here] * chance.choice((2, 3))}
        bond["xmit_hash_policy"] = chance.choice(("layer2", "layer2+3", "layer3+4"))
        if mode == "802.3ad":
            bond["lacp_rate"] = chance.choice(("fast", "slow"))
    node["bond"] = bond
    return [[f"{name}:eno1", here], [f"{name}:eno2", bond["on"][1]]]


def _about(chance: Random, cables: list[list[str]]) -> list[Step]:
    """What happens to one of the cables, in this order."""
    cable = chance.choice(cables)
    if chance.random() < 0.5:
        return [{"link_down": cable}, {"link_up": cable}]
    return [{"silence": {"between": cable}}, {"restore": {"between": cable}}]

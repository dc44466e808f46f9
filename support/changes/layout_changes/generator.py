"""Derive a case from a seed. The generator edits text, and uses no code of the harness."""

import random
import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from support.changes.layout_changes import host_changes
from support.changes.layout_changes.model import Change, Health, Parameters
from support.changes.layout_changes.multicast_changes import MULTICAST_LAYOUTS, multicast_changes
from support.changes.layout_changes.switch_changes import SWITCH_CHANGES
from support.sites.editing import Edit, Files
from support.sites.layouts import LAYOUTS, NAMES

_TWO_NODE_LAYOUTS = ("qdevice-netgear", "rhel-juniper")
_KIND_WEIGHTS = {"harmless": 35, "repair": 15, "harmful": 42, "ineffective repair": 8}
"""Half of the cases end healthy. The harmful kind includes the changes without a label."""


@dataclass(frozen=True, kw_only=True)
class Case:
    """A change to a layout. ``old`` and ``new`` each edit a separate copy of the layout."""

    layout: str
    name: str
    is_multicast: bool
    old: Sequence[Edit]
    new: Sequence[Edit]
    expected: Health

    def write(self, folder: Path) -> tuple[Path, Path]:
        """Write the folders OLD and NEW, and return their paths."""
        for name, edits in (("old", self.old), ("new", self.new)):
            shutil.copytree(LAYOUTS / self.layout, folder / name)
            for edit in edits:
                edit(Files(folder / name))
        return folder / "old", folder / "new"


def general_changes(layout: str, values: Parameters) -> list[Change]:
    """Return the changes of a layout that do not concern multicast."""
    changes = [
        *host_changes.host_changes(layout, values),
        *host_changes.firewall_changes(layout, values),
        *host_changes.cluster_changes(layout, values),
    ]
    if layout in SWITCH_CHANGES:
        # Only some layouts have switches, so their changes get twice the weight.
        changes += 2 * list(SWITCH_CHANGES[layout](values))
    return changes


def generate(seed: int) -> Case:
    """Return the case of a seed. Every third seed concerns multicast, and the layouts take turns."""
    rng = random.Random(seed)
    round_number, position = divmod(seed, 3)
    is_multicast = position == 2
    if is_multicast:
        layout = MULTICAST_LAYOUTS[round_number % len(MULTICAST_LAYOUTS)]
    else:
        layout = NAMES[(2 * round_number + position) % len(NAMES)]
    values = Parameters(
        node=rng.randint(1, 2 if layout in _TWO_NODE_LAYOUTS else 3),
        vlan=rng.randint(200, 999),
        mtu=rng.choice((9000, 9100, 9198)),
    )
    changes = list(multicast_changes(layout, values)) if is_multicast else general_changes(layout, values)
    (kind,) = rng.choices(list(_KIND_WEIGHTS), list(_KIND_WEIGHTS.values()))
    # The listings in an archive show a healthy host, so its files cannot describe a broken start.
    if layout == "collected" and kind.endswith("repair"):
        kind = "harmless" if kind == "repair" else "harmful"

    old: Sequence[Edit] = ()
    if kind.endswith("repair"):
        fault = rng.choice([change for change in changes if change.repair is not None])
        old = fault.edits
        if kind == "repair":
            name, new, expected = f"repair of {fault.name}", list(fault.repair or ()), Health.HEALTHY
        else:
            attempt = _ineffective_repair(layout, values)
            name, new, expected = (
                f"{attempt.name} despite {fault.name}",
                [*old, *attempt.edits],
                fault.expected,
            )
    else:
        is_harmless = kind == "harmless"
        change = rng.choice([each for each in changes if (each.expected is Health.HEALTHY) == is_harmless])
        name, new, expected = change.name, list(change.edits), change.expected
    return Case(layout=layout, name=name, is_multicast=is_multicast, old=old, new=new, expected=expected)


def _ineffective_repair(layout: str, values: Parameters) -> Change:
    """Return a longer token timeout, which operators often try and which repairs none of the faults."""
    changes = {change.name: change for change in host_changes.cluster_changes(layout, values)}
    return changes["token-timeout"]

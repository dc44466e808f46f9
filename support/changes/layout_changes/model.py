"""The types that describe a change to a layout and its expected result."""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum

from support.sites.editing import Edit


class Health(StrEnum):
    """A statement about the end state. A cluster is healthy if none of its needs is degraded or broken."""

    HEALTHY = "healthy"
    NOT_HEALTHY = "not healthy"
    UNDECIDED = "undecided"


@dataclass(frozen=True, kw_only=True)
class Change:
    """An edit of a healthy layout. ``expected`` is the model-labelled health of the result.

    ``repair`` turns the original layout into the state after the fault is repaired. It is empty if an
    operator restores the original files, and None if the change is not used as a fault to repair.
    """

    name: str
    edits: Sequence[Edit]
    expected: Health
    repair: Sequence[Edit] | None = None


@dataclass(frozen=True, kw_only=True)
class Parameters:
    """The random values of a case: a node's number, a VLAN that no layout uses, and a jumbo MTU."""

    node: int
    vlan: int
    mtu: int


def harmless(name: str, *edits: Edit) -> Change:
    """Return a change after which the cluster is healthy."""
    return Change(name=name, edits=edits, expected=Health.HEALTHY)


def harmful(name: str, *edits: Edit, repair: Sequence[Edit] | None = ()) -> Change:
    """Return a change after which the cluster is not healthy."""
    return Change(name=name, edits=edits, expected=Health.NOT_HEALTHY, repair=repair)


def unlabelled(name: str, *edits: Edit) -> Change:
    """Return a change whose result depends on details, so that the commands only have to agree."""
    return Change(name=name, edits=edits, expected=Health.UNDECIDED)

"""Per-protocol values in a plan: an IGMP value and, if the scenario uses IPv6, an MLD value."""

from collections.abc import Callable, Iterator, Mapping
from typing import Never, TypeVar

from _mcast.net.protocols.dialect import Dialect

Held_co = TypeVar("Held_co", covariant=True)  # mypy does not infer the variance of this class


class ByProtocol(Mapping[Dialect, Held_co]):
    """An immutable mapping keyed by protocol, with IGMP first. It is hashable if its values are."""

    __slots__ = ("_values",)

    def __init__(self, values: Mapping[Dialect, Held_co]) -> None:
        self._values = {dialect: values[dialect] for dialect in Dialect if dialect in values}

    def __getitem__(self, dialect: Dialect) -> Held_co:
        return self._values[dialect]

    def __iter__(self) -> Iterator[Dialect]:
        return iter(self._values)

    def __len__(self) -> int:
        return len(self._values)

    def __hash__(self) -> int:
        return hash(tuple(self._values.items()))

    def __repr__(self) -> str:
        return f"ByProtocol({self._values})"

    def __or__[Value](self, other: Mapping[Dialect, Value]) -> ByProtocol[Held_co | Value]:
        """Return a copy updated with ``other``, like ``dict | dict``."""
        return ByProtocol({**self._values, **other})

    def each[Value](self, change: Callable[[Held_co], Value]) -> ByProtocol[Value]:
        """Return a copy with ``change`` applied to every value."""
        return ByProtocol({dialect: change(value) for dialect, value in self._values.items()})


NEITHER: ByProtocol[Never] = ByProtocol({})
"""An empty per-protocol mapping, which has a value for neither IGMP nor MLD."""

"""The desired Open vSwitch bridges of a host, and the commands that lead from one set to another."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.config.ovs_commands import SEPARATOR, VSCTL

Columns = Mapping[str, str]
"""Database columns, as ``ovs-vsctl set`` spells them. A missing column has its default value."""


@dataclass(frozen=True, slots=True, kw_only=True)
class VswitchPort:
    """A port of an Open vSwitch bridge. A port with several interfaces is a bond."""

    bridge: str
    interfaces: tuple[str, ...]
    columns: Columns = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class VswitchTable:
    """The columns of each Open vSwitch bridge of a host, and the ports of all these bridges."""

    bridges: Mapping[str, Columns] = field(default_factory=dict)
    ports: Mapping[str, VswitchPort] = field(default_factory=dict)


def vswitch_removals(old: VswitchTable, new: VswitchTable, deleted: Collection[str]) -> list[LinuxCommand]:
    """Return the command that deletes obsolete bridges and ports, or an empty list.

    ``deleted`` names the kernel interfaces that are about to be deleted or created again.
    """
    parts: list[tuple[str, ...]] = []
    for name, port in old.ports.items():
        # The ports of a deleted bridge disappear with it.
        if port.bridge in new.bridges and not _can_stay(port, new.ports.get(name), deleted):
            parts.append(("del-port", port.bridge, name))
    removed_bridges = [name for name in old.bridges if name not in new.bridges]
    parts += [("del-br", name) for name in removed_bridges]
    return _transaction(parts)


def vswitch_additions(old: VswitchTable, new: VswitchTable, deleted: Collection[str]) -> list[LinuxCommand]:
    """Return the command that adds bridges and ports and changes their columns, or an empty list."""
    parts: list[tuple[str, ...]] = []
    for name, columns in new.bridges.items():
        if name not in old.bridges:
            parts.append(("add-br", name))
        parts += _column_changes("Bridge", name, old.bridges.get(name, {}), columns)
    for name, port in new.ports.items():
        earlier: Columns = {}
        if _can_stay(port, old.ports.get(name), deleted):
            earlier = old.ports[name].columns
        elif len(port.interfaces) > 1:
            parts.append(("add-bond", port.bridge, name, *port.interfaces))
        else:
            parts.append(("add-port", port.bridge, name))
        parts += _column_changes("Port", name, earlier, port.columns)
    return _transaction(parts)


def _can_stay(port: VswitchPort, counterpart: VswitchPort | None, deleted: Collection[str]) -> bool:
    """Return whether a port and its counterpart in the other table differ at most in their columns."""
    if counterpart is None:
        return False
    if any(name in deleted for name in port.interfaces):
        return False
    return port.bridge == counterpart.bridge and port.interfaces == counterpart.interfaces


def _column_changes(table: str, record: str, old: Columns, new: Columns) -> Iterator[tuple[str, ...]]:
    """Yield the parts of a command that set the changed columns of a record, and reset the removed ones."""
    assignments = []
    for column, value in new.items():
        if old.get(column) != value:
            assignments.append(f"{column}={value}")
    for column in old:
        if column in new:
            continue
        if column.startswith("other_config:"):
            yield "remove", table, record, *column.split(":")
        elif column.endswith("_enable"):  # Only optional columns can be cleared.
            assignments.append(f"{column}=false")
        elif column.endswith("delay"):
            assignments.append(f"{column}=0")
        else:
            yield "clear", table, record, column
    if assignments:
        yield "set", table, record, *assignments


def _transaction(parts: Sequence[Sequence[str]]) -> list[LinuxCommand]:
    """Join some commands, so that the daemon never forwards with only a part of them applied."""
    if not parts:
        return []
    words = list(parts[0])
    for part in parts[1:]:
        words += (SEPARATOR, *part)
    return [command(VSCTL, *words)]

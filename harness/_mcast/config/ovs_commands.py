"""Check that an ``ovs-vsctl`` command only builds bridges from the interfaces of a network namespace.

Other parts of the database make ovs-vswitchd open files, connect to controllers or load code. The commands,
tables and columns that are permitted are therefore listed here, and everything else is rejected.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from _mcast.text import split_at

VSCTL = "ovs-vsctl"
SEPARATOR = "--"

_OPTIONS = frozenset({"--may-exist", "--if-exists"})
_NAME = re.compile(r"\w[\w.-]*", re.ASCII)
_VALUE = re.compile(r"[\w.:,\[\]-]+", re.ASCII)
_COLUMNS = {
    "bridge": re.compile(
        r"mcast_snooping_enable|r?stp_enable"
        r"|other_config:(?:(?:mcast-snooping|r?stp|mac)-[a-z-]+|hwaddr|forward-bpdu)"
    ),
    "port": re.compile(
        r"tag|trunks|vlan_mode|lacp|bond_(?:mode|updelay|downdelay)|protected"
        r"|other_config:(?:mcast-snooping|r?stp|lacp|bond)-[a-z-]+"
    ),
    "interface": re.compile(r"mtu_request"),
}
"""The permitted columns of each table. See ovs-vswitchd.conf.db(5)."""


def split_vsctl(arguments: Sequence[str]) -> list[list[str]]:
    """Split the arguments of ``ovs-vsctl`` into its commands, which ``--`` separates."""
    return [words for words in split_at(arguments, SEPARATOR) if words]


def created_bridges(arguments: Sequence[str]) -> list[str]:
    """Return the names of the bridges that a permitted command line adds."""
    return [words[-1] for words in split_vsctl(arguments) if _without_options(words)[0] == "add-br"]


def check_vsctl(arguments: Sequence[str]) -> None:
    """Raise ValueError unless all commands among the arguments of ``ovs-vsctl`` are permitted."""
    for words in split_vsctl(arguments) or [[]]:
        _check_command(_without_options(words))


def _without_options(words: Sequence[str]) -> Sequence[str]:
    return words[1:] if words and words[0] in _OPTIONS else words


def _check_command(words: Sequence[str]) -> None:
    match words:
        case ["add-br" | "del-br" | "del-port", name]:
            _check_names([name])
        case ["del-port", bridge, port]:
            _check_names([bridge, port])
        case ["add-port" | "add-bond", bridge, port, *rest]:
            _check_names([bridge, port, *(word for word in rest if "=" not in word)])
            _check_assignments("port", [word for word in rest if "=" in word])
        case ["set", table, record, *assignments]:
            _check_names([record])
            _check_assignments(table, assignments)
        case ["clear", table, record, *columns]:
            _check_names([record])
            for column in columns:
                _check_column(table, column)
        case ["remove", table, record, "other_config", key]:
            _check_names([record])
            _check_column(table, f"other_config:{key}")
        case _:
            raise ValueError(
                f'"{" ".join((VSCTL, *words))}" is not allowed; use add-br, del-br, add-port, add-bond, '
                'del-port, set, clear, or "remove TABLE RECORD other_config KEY"'
            )


def _check_names(names: Sequence[str]) -> None:
    for name in names:
        if not _NAME.fullmatch(name):
            raise ValueError(f'"{name}" is not a valid name of a bridge, port or interface')


def _check_assignments(table: str, assignments: Sequence[str]) -> None:
    for assignment in assignments:
        column, _, value = assignment.partition("=")
        _check_column(table, column)
        if not _VALUE.fullmatch(value):
            raise ValueError(f'"{assignment}" has an invalid value; use the form COLUMN=VALUE')


def _check_column(table: str, column: str) -> None:
    permitted = _COLUMNS.get(table.lower())
    if permitted is None:
        raise ValueError(f'the table "{table}" is not allowed; use Bridge, Port or Interface')
    if column == "type":
        raise ValueError('"type" is not allowed; instead of an internal port, add one end of a veth pair')
    if not permitted.fullmatch(column.replace("other-config", "other_config")):
        raise ValueError(f'the column "{column}" of the table {table} is not allowed')

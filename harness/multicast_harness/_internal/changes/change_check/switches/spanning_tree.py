"""Look up the spanning tree settings that decide whether a change can form a loop or disable a port."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from multicast_harness._internal.ingest.configs.base.classify import is_negated, rule_for
from multicast_harness._internal.ingest.configs.base.line_coverage import Clause
from multicast_harness._internal.ingest.configs.base.line_rules import Effect
from multicast_harness._internal.ingest.configs.base.ports import parse_port_list
from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.site.devices import Device
from multicast_harness._internal.site.port_trees import DEFAULTS

_ON_BY_DEFAULT = frozenset(
    platform for platform, tree in DEFAULTS.items() if tree.runs and "runs" not in tree.unconfirmed
)
"""The platforms that are known to run a spanning tree without any statement."""
WHOLE_SWITCH = ""
"""The scope of a global statement, which is used in place of a port name."""


def ports_of(device: Device, clause: Clause, subjects: Iterable[str]) -> set[str]:
    """Return the ports that a statement is under or names. The result is empty for a global statement."""
    names = set(subjects)
    # Junos names a port by its logical unit 0.
    names.update(word.removesuffix(".0") for word in clause.text.split())
    if device.platform == "procurve" and clause.text.startswith("spanning-tree "):
        names.update(parse_port_list(clause.text.split()[1]) or ())
    return {name for name in names if name in device.ports or name in device.lags}


def scopes(configuration: Configuration, effect: Effect, *, negated: bool = False) -> set[str]:
    """Return the ports that have a statement with an effect, and ``WHOLE_SWITCH`` for a global statement."""
    names: set[str] = set()
    for clause, subjects in statements(configuration):
        rule = rule_for(clause)
        has_effect = rule is not None and rule.effect is effect
        if not has_effect or is_negated(clause) != negated:
            continue
        ports = ports_of(configuration.device, clause, subjects)
        if ports:
            names.update(ports)
        else:
            names.add(WHOLE_SWITCH)
    return names


def silent_scopes(configuration: Configuration) -> set[str]:
    """Return the ports on which a statement turns the spanning tree off, as ``scopes`` does."""
    turned_off = scopes(configuration, Effect.RUNS_SPANNING_TREE, negated=True)
    return scopes(configuration, Effect.FILTERS_BPDUS) | turned_off


def guarded_ports(configuration: Configuration) -> set[str]:
    """Return the ports that any BPDU disables.

    Root guard does not count, because it reacts only to a better root bridge.
    """
    ports: set[str] = set()
    for clause, subjects in statements(configuration):
        rule = rule_for(clause)
        is_bpdu_guard = rule is not None and rule.effect is Effect.BLOCKS_BPDUS and "bpdu" in clause.text
        if is_bpdu_guard and not is_negated(clause):
            ports |= ports_of(configuration.device, clause, subjects)
    return ports


def root_guarded_ports(configuration: Configuration) -> set[str]:
    """Return the ports that block while they receive the BPDUs of a better root bridge."""
    return scopes(configuration, Effect.BLOCKS_BPDUS) - guarded_ports(configuration) - {WHOLE_SWITCH}


def runs_spanning_tree(configuration: Configuration, port: str) -> bool:
    """Return whether a configuration shows that a port takes part in a spanning tree."""
    turned_off = silent_scopes(configuration)
    if port in turned_off or WHOLE_SWITCH in turned_off:
        return False
    if configuration.device.platform in _ON_BY_DEFAULT:
        return True
    turned_on = scopes(configuration, Effect.RUNS_SPANNING_TREE)
    return port in turned_on or WHOLE_SWITCH in turned_on


def statements(configuration: Configuration) -> Iterator[tuple[Clause, tuple[str, ...]]]:
    """Yield each statement that the device model does not store, with the ports and VLANs it configures."""
    ledger = configuration.ledger
    for line in ledger.lines:
        for clause in ledger.unstored(line):
            yield clause, ledger.subjects(line)

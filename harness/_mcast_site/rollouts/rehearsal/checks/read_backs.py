"""Evaluate the checks that read a setting back from a host.

Such a check fails if the kernel rejects the setting, or if a later command of the step changes it.
"""

from collections.abc import Iterator
from ipaddress import ip_interface

from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, Verb
from _mcast_site.rollouts.procedures.ordering.kernel_state import NetworkChange, has_new_mtu
from _mcast_site.rollouts.procedures.ordering.restarts import Restarts, decide_restarts
from _mcast_site.rollouts.procedures.ordering.steps import StepAction, StepTransition


def lost_settings(name: str, transition: StepTransition) -> Iterator[str]:
    """Describe each setting of a step that a device will not have when it is checked."""
    old, new = transition.before.hosts.get(name), transition.after.hosts.get(name)
    actions = [operation.action for operation in transition.step.operations if operation.device == name]
    if old is None or new is None or StepAction.NETWORK not in actions:
        return
    restarts = decide_restarts(old, new, transition.before)
    yield from _missing_cards(restarts.change)
    yield from _rejected_mtus(restarts.change)
    if restarts.change.needs_no_reload:
        return
    yield from _removed_addresses(restarts)
    if StepAction.FIREWALL in actions[: actions.index(StepAction.NETWORK)] and _hook_adds_rule(restarts):
        yield f"expects the rules that {name} has loaded, but a hook changes them; apply its network first"


def _missing_cards(change: NetworkChange) -> Iterator[str]:
    host = change.after
    listed = host.recorded.max_mtus
    # A hook may create or rename an interface.
    in_hooks: set[str] = set()
    for _, _, command in host.startup_commands:
        if command.subject in {Subject.LINK, Subject.UNKNOWN}:
            in_hooks.update(command.argv)
    for name, interface in change.new.items():
        is_new_card = not interface.kind and not interface.is_virtual and name not in change.old
        if listed and is_new_card and name not in listed and name not in in_hooks:
            yield f"expects {name} on {host.name}, whose archive lists no such card"


def _rejected_mtus(change: NetworkChange) -> Iterator[str]:
    host = change.after
    for name, interface in change.new.items():
        if not has_new_mtu(change.previous(name), interface):
            continue
        expectation = f"expects the MTU {interface.mtu} on {name} of {host.name}"
        parent, limit = change.new.get(interface.parent), host.recorded.max_mtus.get(name)
        if parent and interface.mtu > parent.mtu:
            yield f"{expectation}, which exceeds its parent's"
        elif limit and interface.mtu > limit and not interface.is_virtual:
            yield f"{expectation}, but the card supports at most {limit}"


def _removed_addresses(restarts: Restarts) -> Iterator[str]:
    change, host = restarts.change, restarts.change.after
    for name, interface in change.new.items():
        if not restarts.may_run_hooks and name not in restarts.certain:
            continue
        for address in interface.addresses:
            if address not in change.previous(name).addresses and _is_removed_by_hook(host, name, address):
                yield f"expects {address} on {name} of {host.name}, but a hook removes it"


def _is_removed_by_hook(host: Host, interface: str, address: str) -> bool:
    """Return whether the last hook that concerns an address deletes it after its interface has started."""
    for _, line, command in reversed(host.startup_commands):
        if command.subject is not Subject.ADDRESS or line.prefix.split() == ["pre-up"]:
            continue
        if (command.interface, command.target) == (interface, address):
            return command.verb is Verb.DELETE
        if _flushes(command, interface, ip_interface(address).version):
            return True
    return False


def _flushes(command: KernelCommand, interface: str, version: int) -> bool:
    other_version = "-6" if version == 4 else "-4"
    selects_all = command.arguments in {(interface,), ("dev", interface)}
    return "flush" in command.argv and selects_all and other_version not in command.argv


def _hook_adds_rule(restarts: Restarts) -> bool:
    """Return whether a hook runs after the step has recorded the rules for its check."""
    change = restarts.change
    has_rule_hook = any(entry.command.chain for entry in change.after.startup_commands)
    return bool(change.hook_rules("added")) or (restarts.may_run_hooks and has_rule_hook)

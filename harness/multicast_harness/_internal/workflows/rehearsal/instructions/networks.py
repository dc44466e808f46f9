"""The instructions for the steps that change the network configuration of a host."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence

from multicast_harness._internal.ingest.draft.site_network.hosts import Host
from multicast_harness._internal.workflows.rehearsal.instructions.model import (
    Commands,
    Instructions,
)
from multicast_harness._internal.workflows.rollout.line_diff import changed_settings
from multicast_harness._internal.workflows.rollout.ordering.steps import (
    Transition,
)

_NETWORK_RELOADS = {"ifupdown2": "ifreload -a", "netplan": "netplan apply", "networkd": "networkctl reload"}
"""The command that activates all files of a host, by a part of the platform's name."""


def network_instructions(transition: Transition) -> Instructions:
    """Return the instructions for a step that only changes the networks of hosts."""
    found = Instructions()
    before, after = transition.before, transition.after
    for operation in transition.step.operations:
        name = operation.device
        devices = (name or next(iter(before.running), before.setting.nodes[0]),)
        commands = Commands(
            devices,
            tuple(
                _network(before.hosts.get(name), after.hosts.get(name), is_proxmox=before.setting.is_proxmox)
            ),
        )
        undo = Commands(
            devices,
            tuple(
                _network(after.hosts.get(name), before.hosts.get(name), is_proxmox=after.setting.is_proxmox)
            ),
        )
        found = found.then(Instructions(commands=(commands,), undo=(undo,)))
    return found


def _network(old: Host | None, new: Host | None, *, is_proxmox: bool) -> list[str]:
    if new is None:
        return []
    if new.configuration is None:
        return [f"# configure these addresses: {', '.join(str(own.value) for own in new.addresses)}"]
    changes = changed_settings(old.configuration, new.configuration) if old and old.configuration else []
    lines = [
        f"# install {new.configuration.ledger.source}{', which makes these changes:' if changes else ''}"
    ]
    for change in changes:
        place = f"{change.setting.subjects[0]}: " if change.setting.subjects else ""
        lines.append(f"#   {'-' if change.kind == 'removed' else '+'} {place}{change.text}")
    changed = {name for change in changes for name in change.setting.subjects}
    names = [name for name in new.tracer.interfaces if name in changed or not changes]
    return [
        *lines,
        *_activation(old, new, "ifupdown2" if is_proxmox else new.configuration.platform.name, names),
    ]


def _activation(old: Host | None, new: Host, platform: str, changed: Sequence[str]) -> Iterator[str]:
    """Yield the commands that activate a host's files, and leave its other interfaces alone."""
    known = old.tracer.interfaces if old else {}
    if reload := next((line for part, line in _NETWORK_RELOADS.items() if part in platform), ""):
        yield reload
    elif "ifupdown" in platform:
        yield from (f"ifdown --force {shlex.quote(name)}" for name in reversed(changed) if name in known)
        yield from (f"ifup {shlex.quote(name)}" for name in changed)
    else:
        yield "nmcli connection reload"
        for name in changed:
            # Only a new interface, port or bonding mode needs the link to restart.
            was, now = known.get(name), new.tracer.interfaces[name]
            is_same = (
                old and was and was.master == now.master and old.uplinks.get(name) == new.uplinks.get(name)
            )
            yield f"nmcli {'device reapply' if is_same else 'connection up ifname'} {shlex.quote(name)}"
        removed = (name for name, found in known.items() if found.kind and name not in new.tracer.interfaces)
        yield from (f"nmcli device delete {shlex.quote(name)}" for name in removed)

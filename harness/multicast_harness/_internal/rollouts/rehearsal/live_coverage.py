"""Decide which changed hooks and files a replica applies by running the live commands of a fix."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.changes.change_check.line_diff import SettingChange
from multicast_harness._internal.ingest.configs.hooks import hooks_by_line
from multicast_harness._internal.ingest.configs.linux.running_state import RUNNING_STATE
from multicast_harness._internal.ingest.live_commands import is_covered, is_unmodelled
from multicast_harness._internal.ingest.site_network.hosts import Host
from multicast_harness._internal.site.kernel_commands import KernelCommand, Subject, Verb, parse_shell_line
from ..procedures.ordering.kernel_state import NetworkChange
from .host_links import host_table
from .switch_coverage import Place


def rehearsed_commands(host: Host) -> list[KernelCommand]:
    """Return the live commands that the replica of a host runs."""
    if not host.live_commands:
        return []
    interfaces = {"", "lo", *host_table(host, vlans=()).links}
    return [command for command in host.live_commands if command.interface in interfaces]


def live_places(before: Host, after: Host) -> Iterator[Place]:
    """Yield the rehearsed live commands, and the sysctl files whose changes only make them permanent."""
    rehearsed = rehearsed_commands(after)
    for file in after.files:
        for number, command in enumerate(file.commands, 1):
            if command in rehearsed:
                yield file.name, number
        if rehearsed and NetworkChange(before=before, after=after).only_stores_live_values(file.path):
            yield file.name, 0


def is_applied_live(change: SettingChange, before: Host, after: Host, *, is_settled: bool) -> bool:
    """Return whether the replica has the effect of a changed line without evaluating that line.

    ``is_settled`` is true if the archive records the results of the old hooks.
    """
    configuration = (before if change.kind == "removed" else after).configuration
    line, rehearsed = change.setting.line, rehearsed_commands(after)
    if configuration is not None and configuration.platform is RUNNING_STATE:
        listed = parse_shell_line(line.text)
        return bool(listed) and any(_changes_listed(live, listed[0]) for live in rehearsed)
    hook = hooks_by_line(configuration).get(line.number)
    if is_covered(hook, rehearsed):
        return True
    command = hook.only_command if hook and is_settled else None
    if command is None or command.chain is None:
        return False
    # The replica has the listed rules, and such a change can only let more packets pass than they do.
    if change.kind == "removed":
        return command.drops
    is_exception = any(command.bypasses(other.command) for other in after.startup_commands)
    return is_exception and command.verb is Verb.INSERT and command.target == "ACCEPT"


def _changes_listed(live: KernelCommand, listed: KernelCommand) -> bool:
    if live.subject is listed.subject is Subject.RULE:  # A transcript has only the priority of a rule.
        return live.options.get("priority") == listed.options.get("priority")
    return is_unmodelled(live) and live.is_same_entry(listed)

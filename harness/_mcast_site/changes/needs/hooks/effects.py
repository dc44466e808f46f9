"""Determine which state the hooks and the boot scripts of a host can change."""

from collections.abc import Iterator

from _mcast_site.collect.boot_scripts import BOOT_SCRIPTS, parse_boot_scripts
from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.site_network.hosts import Host
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject
from ..evidence import is_same_host

_HARMLESS_SETTINGS = {
    "arp_ignore": {"0", "1"},  # A traced path always ends at the interface that has the address.
    "rp_filter": {"0", "2"},  # A traced connection always has a route back to its source.
    **{
        name: {"0", "1"}
        for name in ("accept_redirects", "send_redirects", "accept_source_route", "log_martians")
    },
}
_FAIR_QUEUES = frozenset({"fq", "fq_codel", "sfq", "pfifo_fast"})


def script_summaries(host: str, site: Site) -> Iterator[Member]:
    """Yield the summary of the boot scripts in the archive of a host, if it has one."""
    for member in site.inputs.kernel_state:
        if member.item == BOOT_SCRIPTS and is_same_host(member.host, host, site):
            yield member


def hook_effects(host: Host, site: Site) -> dict[KernelCommand, set[Subject]]:
    """Return the state that each startup command of a collected host may change, including its script."""
    summary = {}
    for member in script_summaries(host.name, site):
        summary.update(parse_boot_scripts(member.text()))
    effects: dict[KernelCommand, set[Subject]] = {}
    for file, line, command in host.startup_commands:
        effects.setdefault(command, set()).update(summary.get((file.path, line.number), {command.subject}))
    return effects


def keeps_paths(command: KernelCommand | None) -> bool:
    """Return whether a command sets a sysctl or a qdisc that cannot block a traced path."""
    if command is None:
        return False
    if command.subject is Subject.QDISC:
        return command.argv[-1] in _FAIR_QUEUES  # The qdisc has its default limits.
    harmless_values = _HARMLESS_SETTINGS.get(command.target.rpartition("/")[2], ())
    return command.settings.get(command.target) in harmless_values

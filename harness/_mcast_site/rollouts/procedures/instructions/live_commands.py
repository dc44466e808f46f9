"""The instructions for the commands of a fix that change only the running state of a host."""

import shlex
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from _mcast.config.linux_commands import HANDLE
from _mcast_site.ingest.live_commands import LIVE_FIREWALL, LIVE_NETWORK
from _mcast_site.ingest.site_network.hosts import Host, RecordedFault
from _mcast_site.model.host_files import HostFile
from _mcast_site.model.openings import parse_insertion
from _mcast_site.model.scripts.kernel_commands import Subject, Verb, parse_kernel_command
from ..ordering.kernel_state import NetworkChange
from .file_steps import Loading, file_instructions
from .kernel_checks import kernel_checks, lacks, shows
from .model import Instructions

_NOTE = (
    "These commands correct the running state. The fault may return at the next boot if a script or a "
    "program that this fix does not edit has caused it."
)


def live_network_instructions(old: Host, new: Host) -> Instructions | None:
    """Return the instructions for the live commands of either version, or None if both have the same."""
    before, after = _network_commands(old), _network_commands(new)
    if before.settings == after.settings:
        return None
    checks = list(kernel_checks(NetworkChange(before=old, after=new)))
    for fault in old.faults:
        if fault not in new.faults:
            checks += _repair_checks(fault)
    return _instructions(new.name, before, after, checks)


def _network_commands(host: Host) -> HostFile:
    """Return the live commands of a host, with the undo commands of its recorded faults."""
    file = _find(host.files, LIVE_NETWORK)
    undo = list(file.undo)
    for fault in reversed(host.recorded.faults):
        if fault not in host.faults:
            undo += map(str, fault.undo)
    return replace(file, undo=tuple(undo))


def _repair_checks(fault: RecordedFault) -> Iterator[str]:
    """Yield the check that the kernel has a new sysctl value, or no longer has a faulty entry."""
    repair, recorded = fault.repair, parse_kernel_command(fault.undo[0].argv)
    device = shlex.quote(repair.interface)
    if repair.subject is Subject.SYSCTL:
        yield shows(repair.settings[repair.target], shlex.join(("cat", f"/proc/sys/{repair.target}")))
    elif repair.subject is Subject.QDISC and "handle" in recorded.options:
        yield lacks(f"{recorded.options['handle']} root", f"tc qdisc show dev {device}")
    elif repair.subject is Subject.NEIGHBOUR and "nud" in recorded.options:
        yield lacks(
            recorded.options["nud"].upper(), f"ip neighbour show {repair.network} dev {device} nud all"
        )
    elif repair.subject is Subject.ROUTE and repair.kind != "unicast" and repair.network:
        test = lacks if repair.verb is Verb.DELETE else shows
        selector = f"exact {repair.network} table {shlex.quote(repair.table)}"
        yield test(repair.kind, f"ip -{repair.network.version} route show {selector}")


def live_firewall_instructions(node: str, old: Sequence[HostFile], new: Sequence[HostFile]) -> Instructions:
    """Return the instructions that insert the live rules of the new version, instead of those of the old."""
    before, after = (_with_deletions(_find(files, LIVE_FIREWALL)) for files in (old, new))
    if before.settings == after.settings:
        return Instructions()
    checks = []
    for line in after.settings:
        command = parse_kernel_command(shlex.split(line))
        if command.chain is not None and command.chain.tool != "nft":
            checks.append(str(command.chain._replace(tool=command.argv[0]).xtables("-C", *command.arguments)))
    return _instructions(node, before, after, checks)


def _find(files: Iterable[HostFile], path: str) -> HostFile:
    """Return the file that has a path, or else an empty file."""
    return next((file for file in files if file.path == path), HostFile(path=path, name="", text=""))


def _instructions(node: str, before: HostFile, after: HostFile, checks: Sequence[str]) -> Instructions:
    forward = Loading(after=[*before.undo, *_quoted(after)], notes=(_NOTE,))
    backward = Loading(after=[*after.undo, *_quoted(before)])
    instructions = file_instructions(node, (), forward, backward, checks)
    return instructions if checks else replace(instructions, checks=())


def _quoted(file: HostFile) -> list[str]:
    return [shlex.join(shlex.split(line)) for line in file.settings]


def _with_deletions(file: HostFile) -> HostFile:
    """Add the undo commands to a file of insertions. nft needs the handle of the first rule of the chain."""
    undo = []
    for line in reversed(file.settings):
        argv = shlex.split(line)
        insertion = parse_insertion(argv)
        assert insertion is not None, "the loader rejects other commands"
        address, rule = insertion
        _, deletion = address._replace(tool=argv[0]).insert_rule(rule)
        listing = shlex.join(("nft", "-a", "list", "chain", address.family, address.table, address.chain))
        # The first handle in the listing is that of the chain.
        handle = f"$({listing} | sed -n 's/^\\t.* # handle //p' | sed -n 2p)"
        undo.append(str(deletion).replace(HANDLE, f'"{handle}"'))
    return replace(file, undo=tuple(undo))

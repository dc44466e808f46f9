"""Make the value of a sysctl permanent."""

from _mcast_site.ingest.host_systems import host_system
from _mcast_site.model.host_files import HostFile, startup_commands
from _mcast_site.model.scripts.kernel_commands import KernelCommand
from _mcast_site.model.scripts.startup_lines import boot_order, is_sysctl_file
from .files import NoPatchError, PlannedFiles

_OWN_FILE = "/etc/sysctl.d/99-zz-cluster.conf"


def persist_sysctl(files: PlannedFiles, host: str, command: KernelCommand) -> None:
    """Correct the last assignment to a sysctl, or else add one to a separate file. Raises NoPatchError."""
    members = {member.path: member for member in files.of_host(host) if member.path.startswith("/etc/")}
    system = host_system(files.site, host)
    paths = [path for path in members if is_sysctl_file(path) and not system.ignores(path)]
    sysctl_files = [
        HostFile(path=path, name=members[path].name, text=files.text(members[path])) for path in paths
    ]
    assignments = [entry for entry in startup_commands(sysctl_files) if command.is_same_entry(entry.command)]
    if assignments:
        file, line, last = assignments[-1]
        if not command.reverts(last):
            return
        if last.target == command.target:  # Otherwise, the line also applies to other interfaces.
            lines = file.text.split("\n")
            lines[line.number - 1] = line.prefix + command.settings[command.target]
            files.update(members[file.path], "\n".join(lines), host)
            return
        if boot_order(file.path) > boot_order(_OWN_FILE):
            raise NoPatchError(f"line {line.number} of {file.name} must be changed manually")
    if not members:
        raise NoPatchError(f"the input has no archive with the files of {host}")
    member = members.get(_OWN_FILE) or files.add(next(iter(members.values())), _OWN_FILE)
    files.update(member, "\n".join((*files.text(member).splitlines(), command.argv[-1], "")), host)

"""Run the ``ovs-vsctl`` commands of a Linux host against private daemons in the host's namespace.

In a guest kernel, the daemons use the kernel's datapath, which needs a fraction of the CPU time. Elsewhere
they use the userspace datapath (see ``vswitchd``), which needs neither a kernel module nor privileges. That
datapath only copies frames from packet sockets, so this module stops the host's own stack from using a port.
"""

import socket
from contextlib import suppress
from pathlib import Path

from _mcast.config.linux_commands import LinuxCommand
from _mcast.config.ovs_commands import SEPARATOR, VSCTL, check_vsctl, created_bridges
from _mcast.engine.common.guest import guest_has_ovs_datapath
from _mcast.errors import HostRefusedError
from ..linux.offload import compute_checksums
from ..switches.vswitchd import Daemons
from .commands import CommandResult, run_program

_PORT_SYSCTLS = {
    "ipv4/conf/{}/arp_ignore": "8",  # Do not reply to any ARP request.
    "ipv4/conf/{}/rp_filter": "1",  # No route leads through a port, so this drops all IPv4 packets.
    "ipv6/conf/{}/disable_ipv6": "1",
}
_GLOBAL_SETTINGS = {
    # Each thread and each update of the statistics costs CPU time, even on an idle host.
    "n-handler-threads": "1",
    "n-revalidator-threads": "1",
    "stats-update-interval": "3600000",
}


def disable_checksum_offload() -> None:
    """Make all interfaces of the current namespace send complete frames, as a userspace datapath requires."""
    for _, name in socket.if_nameindex():
        with suppress(HostRefusedError):  # The loopback interface has no such setting.
            compute_checksums(name)


class HostVswitch:
    """The Open vSwitch of one host. Call ``start`` first, and ``run`` only inside the host's namespace."""

    def __init__(self, host: str, namespace: int) -> None:
        self.daemons = Daemons(f"Open vSwitch of {host}", namespace)
        self._uses_kernel = guest_has_ovs_datapath()
        self._replaced: dict[tuple[int, str], dict[Path, str]] = {}
        """The earlier kernel settings of each port, by its index and name."""

    def start(self) -> None:
        """Start the daemons without any bridge. Raises HostError or LabError."""
        self.daemons.launch_database()
        self.daemons.launch_without_bridges(_GLOBAL_SETTINGS, uses_kernel=self._uses_kernel)

    def run(self, command: LinuxCommand) -> CommandResult:
        """Run an ``ovs-vsctl`` command, and wait until the daemon has applied it."""
        arguments = list(command.argv[1:])
        try:
            check_vsctl(arguments)  # A stored plan has not passed the checks of a scenario.
        except ValueError as error:
            return CommandResult(error=str(error))
        datapath = "system" if self._uses_kernel else "dummy"
        for bridge in created_bridges(arguments):
            arguments += (SEPARATOR, "set", "Bridge", bridge, f"datapath_type={datapath}")
        options = (f"--db={self.daemons.database_address}", "--no-syslog", "-vsyslog:off", SEPARATOR)
        result = run_program(LinuxCommand((VSCTL, *options, *arguments)))
        if result.error:
            return result
        # ovs-vsctl succeeds even if the daemon cannot open an interface.
        errors = self.daemons.interface_errors()
        self._detach_ports(set(errors))
        disable_checksum_offload()
        return CommandResult(output=result.output, error="\n".join(filter(None, errors.values())))

    def _detach_ports(self, ports: set[str]) -> None:
        """Detach new ports from the host's stack, and restore the settings of former ports."""
        existing = socket.if_nameindex()
        self._replaced = {key: values for key, values in self._replaced.items() if key in existing}
        for key in existing:
            name = key[1]
            is_port = name in ports
            if is_port and key not in self._replaced:
                self._replaced[key] = _replace_sysctls(name)
            elif not is_port:
                for path, value in self._replaced.pop(key, {}).items():
                    with suppress(FileNotFoundError):
                        path.write_text(value, encoding="ascii")


def _replace_sysctls(interface: str) -> dict[Path, str]:
    """Apply the kernel settings of a port, and return their earlier values."""
    earlier = {}
    for template, value in _PORT_SYSCTLS.items():
        path = Path("/proc/sys/net", template.format(interface))
        with suppress(FileNotFoundError):  # The interface has no IPv6.
            earlier[path] = path.read_text(encoding="ascii")
            path.write_text(value, encoding="ascii")
    return earlier

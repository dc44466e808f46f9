"""The commands that return a disabled switch port to service."""


def enable_commands(platform: str, port: str) -> tuple[str, ...]:
    """Return the commands for a port that an administrator has shut down. ``platform`` may be empty."""
    if _is_junos(platform, port):
        return (f"delete interfaces {port} disable",)
    return f"interface {port}", " no shutdown"


def recovery_commands(platform: str, port: str, reason: str) -> tuple[str, ...]:
    """Return the commands that take a port out of the error-disabled state. ``platform`` may be empty."""
    if not _is_junos(platform, port):
        return f"interface {port}", " shutdown", " no shutdown"
    has_els = platform != "junos"
    if reason == "bpdu-guard":
        subject = "error bpdu" if has_els else "ethernet-switching bpdu-error"
    else:
        subject = "ethernet-switching recovery-timeout" if has_els else "ethernet-switching port-error"
    return (f"clear {subject} interface {port}",)


def _is_junos(platform: str, port: str) -> bool:
    """Return whether a switch runs Junos. Without a configuration, a port name such as ge-0/0/1 shows it."""
    if platform:
        return platform.startswith("junos")
    return port[:1].islower() and not port.startswith("port-channel")

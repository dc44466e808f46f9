"""The signals that a command forwards to a program running in a persistent lab."""

import signal


def available_signals(*names: str) -> tuple[signal.Signals, ...]:
    """Return the named signals that exist on this platform.

    Windows lacks most signals, but still imports this module to print ``--help``.
    """
    return tuple(signal.Signals[name] for name in names if hasattr(signal, name))


HANDED_ON = available_signals(
    "SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2", "SIGALRM", "SIGCONT"
)

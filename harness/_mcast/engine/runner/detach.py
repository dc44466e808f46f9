"""Detach the process of a persistent lab from its parent."""

import signal

from _mcast.net.sockets.system_calls import set_parent_death_signal


def outlive_parent() -> None:
    """Let this lab process keep running after its parent and terminal are gone."""
    set_parent_death_signal(0)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)

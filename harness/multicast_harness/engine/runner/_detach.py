"""Detach the process of a persistent lab from its parent."""

from __future__ import annotations

import signal

from multicast_harness.net.sockets.system_calls import end_with_parent


def outlive_parent() -> None:
    """Let this lab process keep running after its parent and terminal are gone."""
    end_with_parent(0)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)

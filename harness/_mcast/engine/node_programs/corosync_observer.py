"""A script that runs the test application beside a corosync that the systemd of a node controls.

It takes the same arguments as ``corosync_node``, and prints the same lines except for the daemon's log. It
connects again whenever corosync restarts.
"""

import json
import os
import select
import signal

from _mcast.engine.node_programs import isolation
from _mcast.engine.node_programs.corosync_node import Application, QuorumMonitor, Settings
from _mcast.engine.node_programs.fencing_software import print_line

_CONNECT_INTERVAL_S = 0.25


def main(arguments: list[str]) -> int:
    """Observe corosync until interrupted, and return the exit status."""
    settings = Settings(**json.loads(arguments[-1]))
    interrupts, wakeup = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    signal.set_wakeup_fd(wakeup)
    signal.signal(signal.SIGINT, lambda *_: None)
    # The libraries must be loaded while the real host's files are visible.
    application, monitor = Application(settings), QuorumMonitor(settings)
    isolation.join_sandbox(int(os.environ.pop(isolation.SANDBOX_VARIABLE)))
    while True:
        wait_s = application.work()
        wait_s = min(wait_s, monitor.work()) if application.has_connected else _CONNECT_INTERVAL_S
        clients = {client.descriptor(): client for client in (application, monitor)}
        readable = select.select([interrupts, *filter(None, clients)], [], [], wait_s)[0]
        if interrupts in readable:
            application.report()
            return 0
        for descriptor in readable:
            clients[descriptor].dispatch()
        if application.has_connected and application.descriptor() is None:
            print_line("votequorum: quorate=no votes=0 expected=0")
            application.disconnect()
            monitor.disconnect()
            monitor = QuorumMonitor(settings)

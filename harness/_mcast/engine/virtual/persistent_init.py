"""The init process of a User Mode Linux kernel that hosts a persistent lab.

The process runs the lab, and routes user connections from the serial line to the lab. The process is started
with ``python -m`` and the path of a folder that contains the lab request, which ``hold`` writes. The kernel
runs in real time and exits with the lab.
"""

import gc
import os
import pickle
import signal
import socket
import sys
import traceback
import tty
from dataclasses import replace
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import NoReturn

from _mcast.analysis.observations.boots import BootError
from _mcast.analysis.observations.model import Phase, Record
from _mcast.engine.common.base import Options, PersistentLabSettings
from _mcast.engine.control import addresses, sessions
from _mcast.engine.control.multiplexer import Multiplexer
from _mcast.engine.netns import NetnsBackend
from _mcast.engine.virtual.devices import mount_devices
from _mcast.engine.virtual.guest_images import restore_attributes
from _mcast.engine.virtual.job import internal_error
from _mcast.engine.virtual.persistent_labs import HOLD
from _mcast.errors import HarnessError
from _mcast.net.sockets.system_calls import mount
from _mcast.plan.live_steps import LiveScenario
from _mcast.plan.types.model import Plan

LINE = "/dev/ttyS0"
_MAX_NOTE_BYTES = 1 << 20
_LAB_NICE = -3
"""The nice value of a lab that serves commands. It gets about twice the CPU time of a user's program."""


def serve(folder: Path) -> None:
    """Run the persistent lab and serve client connections until the lab exits."""
    mount("proc", "/proc", "proc")
    mount("sysfs", "/sys", "sysfs")
    mount_devices()
    gc.disable()  # imports create many objects and little garbage
    wanted = (folder / "wanted").read_bytes()
    plan, scenario, name, home, options = pickle.loads(wanted)  # noqa: S301  written by our parent
    import_module("_mcast.engine.netns.lab")  # reads /proc
    import_module("_mcast.engine.netns.persistent.daemon")  # the sessions share these modules
    restore_attributes(options.images.values())
    os.chdir(home)
    gc.freeze()
    gc.enable()
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # let the kernel reap orphaned processes
    notes_reader, notes_writer = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    if not os.fork():
        notes_reader.close()
        _run_lab(plan, scenario, name, notes_writer, options)
    notes_writer.close()
    line = os.open(LINE, os.O_RDWR | os.O_NOCTTY | os.O_NONBLOCK)
    tty.setraw(line)

    junction = Multiplexer(line, opened=partial(sessions.fork_session, name))
    has_ended = False

    def listen() -> None:
        nonlocal has_ended
        note = notes_reader.recv(_MAX_NOTE_BYTES)
        junction.note(note)
        has_ended = not note

    while not has_ended:
        junction.turn({notes_reader.fileno(): listen}, None)
    while True:  # the host stops this kernel after reading the last note
        junction.turn({}, None)


def _run_lab(
    plan: Plan, scenario: LiveScenario, name: str, notes: socket.socket, options: Options
) -> NoReturn:
    """Run the lab, and send its phases and errors to the ``notes`` socket.

    An empty message signals that the lab has exited.
    """
    try:
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        os.setpgid(0, 0)

        def emit(record: Record) -> None:
            if isinstance(record, Phase) and record.name == HOLD:
                _share_processor()
            if isinstance(record, Phase | BootError):
                notes.send(pickle.dumps(record))

        keep = PersistentLabSettings(name=name, address=addresses.bind(name), scenario=scenario)
        try:
            NetnsBackend().run(plan, replace(options, keep=keep), emit)
        except HarnessError as error:
            notes.send(pickle.dumps(error))
        except KeyboardInterrupt:
            pass  # a user shut the lab down
        except BaseException:  # noqa: BLE001  no caller could report the error
            notes.send(pickle.dumps(internal_error()))
    finally:
        os._exit(0)


def _share_processor() -> None:
    """Give up real-time scheduling, so that a busy lab cannot starve the sessions on the guest's only CPU."""
    os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
    os.setpriority(os.PRIO_PROCESS, 0, _LAB_NICE)


if __name__ == "__main__":
    try:
        serve(Path(sys.argv[1]))
    finally:
        traceback.print_exc()
        sys.stdout.flush()

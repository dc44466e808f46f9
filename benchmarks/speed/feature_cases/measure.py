"""Run a shell command, and print its exit code, elapsed time, CPU time and the peak of its largest process.

This is a separate, small program, because a process inherits the peak memory of its parent. It adopts the
daemons of persistent labs, so that they count too. The command's output goes to the standard error stream.
"""

import ctypes
import os
import resource
import sys
import time
from contextlib import suppress

PR_SET_CHILD_SUBREAPER = 36

if __name__ == "__main__":
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    began_s = time.monotonic()
    redirection = [(os.POSIX_SPAWN_DUP2, 2, 1)]
    shell = os.posix_spawn("/bin/sh", ("sh", "-c", sys.argv[1]), os.environ, file_actions=redirection)
    while (ended := os.wait())[0] != shell:
        pass
    elapsed_s = time.monotonic() - began_s
    with suppress(ChildProcessError):
        while True:
            os.wait()
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(
        os.waitstatus_to_exitcode(ended[1]),
        elapsed_s,
        usage.ru_utime + usage.ru_stime,
        usage.ru_maxrss / 1024,
    )

"""Two users run persistent labs. Killing the daemon of one lab at random times must not affect the other.

    python -m tests.lab.killed_lab_daemons --rounds 200 --seed 1

Each round builds the first user's lab, uses it, and kills its daemon with SIGKILL within two seconds of the
start: during the build, while programs run, or during a change. No process, network namespace, interface,
mount, socket name or file of that user may remain. The second user's streams must reach every receiver
throughout. If root runs this script, both users are unprivileged.
"""

import argparse
import json
import os
import random
import select
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path

from _mcast.engine.netns.linux.namespaces import create_namespace, inside
from _mcast.engine.netns.linux.netlink import NetlinkSocket
from tests.lab import another_user

_NUMBER = os.getpid()
USERS = (200_000 + 2 * _NUMBER, 200_001 + 2 * _NUMBER) if os.geteuid() == 0 else (0, 0)
"""The one whose holder is killed, and the other; nobody else's, also when this runs several times at once."""
KILLED, OTHER = f"killed-{_NUMBER}", f"other-{_NUMBER}"
"""Their labs."""
LIMIT_S = 120.0
BUILT_IN_S, LATEST_S = 0.3, 2.0
"""Half of the holders are killed at about the time that building takes, the others later."""
SCENARIO = """\
scenario: A lab to be killed in
source: a test
speed: {speed}
network:
  switches: {{sw1: {{profile: juniper-ex, querier: on}}}}
  nodes: {{n: {{count: 3, on: sw1}}}}
traffic:
  totem: {{group: 239.192.3.20, rate: 5/s}}
expect: [{{deliver: totem, until: 10s, result: all}}]
"""
SERVER = """\
import json, os, signal, socket, sys
os.chdir(sys.argv[1])
from _mcast.cli.lab import capture, exec, ps, set, traffic, up
from _mcast.cli import main
from _mcast.engine.runner import backends
backends.preload("netns")
asked = socket.socket(fileno=os.dup(0))
os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
signal.signal(signal.SIGCHLD, signal.SIG_IGN)
while True:
    line, descriptors, *_ = socket.recv_fds(asked, 1 << 16, 1)
    if not line:
        break
    (out,) = descriptors
    if not os.fork():
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        asked.close()
        for stream in 1, 2:
            os.dup2(out, stream)
        os.close(out)
        sys.stdout, sys.stderr = open(1, "w", closefd=False), open(2, "w", closefd=False)
        code = 3
        try:
            main(json.loads(line))
        except SystemExit as end:
            code = int(end.code or 0)
        finally:
            os.write(1, b"\\0%d" % code)
            os._exit(0)
    os.close(out)
"""
"""Runs commands of ``mcast`` in forks of one process, which spares each the start of an interpreter."""
_NEWNSID, _GETNSID = 88, 90
_REQUEST_ACK, _REQUEST_DUMP = 0x5, 0x301
_NSID, _FD = 1, 3
"""linux/rtnetlink.h, linux/netlink.h, linux/net_namespace.h"""


class Command:
    """A command that runs; what it prints ends when nobody can print any more."""

    def __init__(self, arguments: tuple[str, ...], output: int) -> None:
        self._arguments = arguments
        self._output = output
        self._said = b""

    def has_ended(self, limit_s: float = 0.0) -> bool:
        """Take what it has printed, and tell whether that was all."""
        end_s = time.monotonic() + limit_s
        while (
            self._output >= 0 and select.select([self._output], [], [], max(0.0, end_s - time.monotonic()))[0]
        ):
            data = os.read(self._output, 1 << 16)
            self._said += data
            if not data:
                os.close(self._output)
                self._output = -1
        return self._output < 0

    def result(self) -> tuple[int, str]:
        """Wait for its end; return its exit code and what it has said. AssertionError if it does not end."""
        assert self.has_ended(LIMIT_S), (self._arguments, self._said)
        said, _, code = self._said.decode().rpartition("\0")
        return int(code), said


class User:
    """Runs ``mcast`` as a user, in a folder of theirs."""

    def __init__(self, number: int, folder: Path, speed: int) -> None:
        self.number = number
        self.folder = folder
        folder.mkdir()
        (folder / "small.scenario.yaml").write_text(SCENARIO.format(speed=speed), encoding="utf-8")
        if number:
            os.chown(folder, number, number)
        self._asked, there = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._server = subprocess.Popen(
            another_user.command(number, SERVER, str(folder), sees=folder.parent),
            stdin=there,
            env={**os.environ, "HOME": str(folder), "TMPDIR": str(folder)},
        )
        there.close()
        self.process = self._server.pid
        self.run("ps")  # and so it has begun

    def start(self, *arguments: str) -> Command:
        """Begin a command."""
        reader, writer = os.pipe()
        socket.send_fds(self._asked, [json.dumps(arguments).encode()], [writer])
        os.close(writer)
        return Command(arguments, reader)

    def run(self, *arguments: str) -> str:
        """Run a command to its end, and return what it says. AssertionError if it fails."""
        code, said = self.start(*arguments).result()
        assert code == 0, (arguments, code, said)
        return said

    def holder_of(self, name: str) -> int:
        """Return the process ID of the daemon of this user's running lab ``name``."""
        (process,) = (lab["process"] for lab in json.loads(self.run("ps", "--json")) if lab["name"] == name)
        return process

    def close(self) -> None:
        """End the process that runs the commands."""
        self._server.kill()
        self._server.wait()
        self._asked.close()


class Namespaces:
    """Numbers network namespaces for one of ours: the kernel forgets the number of one that is gone."""

    def __init__(self) -> None:
        self._own = create_namespace()
        with inside(self._own):
            self._netlink = NetlinkSocket()
        self._count = 0

    def note(self, process: int) -> None:
        """Number those that a process holds by descriptors."""
        for path in Path(f"/proc/{process}/fd").iterdir():
            with suppress(OSError):
                if not str(path.readlink()).startswith("net:["):
                    continue
                descriptor = os.open(path, os.O_RDONLY)
                self._count += 1
                numbers = struct.pack("=HHiHHI", 8, _NSID, self._count, 8, _FD, descriptor)
                with suppress(Exception):  # it has a number already
                    self._netlink.request((_message(_NEWNSID, _REQUEST_ACK, numbers),))
                os.close(descriptor)

    def left(self) -> int:
        """Return how many of them there still are."""
        return sum(1 for _ in self._netlink.dump(_message(_GETNSID, _REQUEST_DUMP)))

    def close(self) -> None:
        """Forget all."""
        self._netlink.close()
        os.close(self._own)


def _message(kind: int, flags: int, attributes: bytes = b"") -> bytes:
    return struct.pack("=IHHIIB3x", 20 + len(attributes), kind, flags, 0, 0, socket.AF_UNSPEC) + attributes


def processes_of(user: User) -> list[int]:
    """Return all processes whose folder is the user's, or that are the user's if that is nobody else's."""
    found = []
    for entry in Path("/proc").iterdir():
        if not entry.name.isdigit():
            continue
        with suppress(OSError):
            status = (entry / "status").read_text(encoding="utf-8")
            if "\nState:\tZ" in status:
                continue
            here = (entry / "cwd").readlink() == user.folder
            if here or (user.number and f"\nUid:\t{user.number}\t" in status):
                found.append(int(entry.name))
    return found


def children(process: int) -> list[int]:
    """Return the processes that a process has begun."""
    with suppress(OSError):
        return [
            int(one) for one in Path(f"/proc/{process}/task/{process}/children").read_text("ascii").split()
        ]
    return []


def traces(user: User) -> dict[str, list[str]]:
    """Return what there is of a user's labs outside of them."""
    names = [line.split()[-1] for line in Path("/proc/self/net/unix").read_text("utf-8").splitlines()]
    user_id = user.number or os.getuid()
    places = (user.folder, Path(tempfile.gettempdir()), Path("/dev/shm"), Path("/run"), Path("/run/netns"))
    files = [path for place in places if place.is_dir() for path in place.iterdir()]
    return {
        "processes": [str(number) for number in processes_of(user)],
        "sockets": [name for name in names if name.startswith(f"@mcast-lab/{user_id}/{KILLED}")],
        "interfaces": sorted(name for _, name in socket.if_nameindex()),
        "mounts": sorted(
            one for one in Path("/proc/mounts").read_text("utf-8").split("\n") if _in_a_room(one)
        ),
        "files": sorted(str(path) for path in files if _is_of(path, user)),
    }


def _in_a_room(mount: str) -> bool:
    return mount.split(" ")[1:2] in (
        ["/run"],
        ["/dev/shm"],
        ["/var/lib/corosync"],
        ["/etc/hosts"],
        ["/proc"],
        ["/sys"],
    )


def _is_of(path: Path, user: User) -> bool:
    with suppress(OSError):
        return path.parent == user.folder or (bool(user.number) and path.lstat().st_uid == user.number)
    return False


def wait_until(what: Callable[[], object], condition: Callable[[], bool]) -> None:
    """Look until a condition holds. AssertionError after a while, with what there is then."""
    end_s = time.monotonic() + LIMIT_S
    while not condition():
        assert time.monotonic() < end_s, what()
        time.sleep(0.01)


class TwoUsers:
    """The second user's lab, which stays, and rounds of the first one's."""

    def __init__(self, folder: Path, seed: int) -> None:
        self._chance = random.Random(seed)
        self.first = User(USERS[0], folder / "first", speed=100)
        self.second = User(USERS[1], folder / "second", speed=1)
        self.second.run("up", "small.scenario.yaml", "--name", OTHER)
        self.second.run("traffic", "--lab", OTHER, "start")
        # The reception table is empty until the first datagrams have had time to arrive.
        wait_until(self._receptions, lambda: "#" in self._receptions())
        self._before = traces(self.first)
        self._other = Path(f"/proc/{self.second.holder_of(OTHER)}")
        self._changes = self.second.run("set", "--lab", OTHER)
        self._namespaces = Namespaces()

    def round(self) -> str:
        """Kill one lab of the first user; return what it was doing. AssertionError if anybody notices."""
        up = self.first.start("up", "small.scenario.yaml", "--name", KILLED)
        wait_until(lambda: "the lab's process never began", lambda: self._holder() > 0 or up.has_ended())
        latest_s = self._chance.choice((BUILT_IN_S, LATEST_S))
        holder, kill_s = self._holder(), time.monotonic() + self._chance.uniform(0, latest_s)
        if not holder:  # the command has already ended, so the holder is no longer its child
            assert up.result()[0] == 0, up.result()
            holder = self.first.holder_of(KILLED)
        doing, users = "building", []
        while time.monotonic() < kill_s:
            if doing == "building" and up.has_ended():
                doing = "being used"
                users = [
                    self.first.start(
                        "exec", "--lab", KILLED, "n1", "--", "sh", "-c", "setsid sleep 600 & sleep 600"
                    ),
                    self.first.start("capture", "--lab", KILLED, "n2", "--write", "/dev/null"),
                    self.first.start("set", "--lab", KILLED, "link_down=n3"),
                ]
            time.sleep(0.005)
        os.kill(holder, signal.SIGSTOP)  # so that all it has is seen
        self._namespaces.note(holder)
        os.kill(holder, signal.SIGKILL)
        for process in (up, *users):
            process.result()
        wait_until(
            lambda: _difference(self._before, traces(self.first)), lambda: traces(self.first) == self._before
        )
        wait_until(
            lambda: f"{self._namespaces.left()} network namespaces", lambda: not self._namespaces.left()
        )
        assert self._other.exists()
        seen = self._receptions()
        assert seen.count("#") == 6, seen
        return doing

    def _receptions(self) -> str:
        """Return the reception table of the second user's lab."""
        return self.second.run("traffic", "--lab", OTHER)

    def _holder(self) -> int:
        """Return the process in a group of its own that a command of the first user has begun; 0: none."""
        for process in (one for command in children(self.first.process) for one in children(command)):
            with suppress(ProcessLookupError):
                if os.getpgid(process) == process:
                    return process
        return 0

    def close(self) -> None:
        """End the second user's lab, which nobody may have changed."""
        assert self.second.run("set", "--lab", OTHER) == self._changes
        self.second.run("down", "--lab", OTHER)
        self._namespaces.close()
        for user in (self.first, self.second):
            user.close()
            wait_until(partial(processes_of, user), lambda user=user: not processes_of(user))


def _difference(before: dict[str, list[str]], after: dict[str, list[str]]) -> dict[str, list[str]]:
    return {
        kind: sorted(set(found) ^ set(before[kind])) for kind, found in after.items() if found != before[kind]
    }


@contextmanager
def two_users(folder: Path, seed: int) -> Iterator[TwoUsers]:
    """Give both users with the second one's lab up, in a folder that both may enter."""
    folder.chmod(0o755)
    both = TwoUsers(folder, seed)
    try:
        yield both
    finally:
        both.close()


def main() -> int:
    """Run the rounds that the command line asks for."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rounds", type=int, default=200)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    done: Counter[str] = Counter()
    with tempfile.TemporaryDirectory() as folder, two_users(Path(folder), options.seed) as both:
        for number in range(options.rounds):
            done[both.round()] += 1
            sys.stderr.write(f"\r{number + 1} of {options.rounds}")
    killed = ", ".join(f"{count} while {doing}" for doing, count in done.items())
    sys.stdout.write(
        f"\n{options.rounds} holders killed ({killed}): nothing left, and in the other lab all heard all\n"
    )
    return 0


if __name__ == "__main__":
    sys.exit(main())

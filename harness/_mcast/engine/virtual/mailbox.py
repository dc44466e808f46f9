"""Pass requests and replies between a test and a lab in virtual time, through the files of the lab's job.

The guest's clock jumps ahead whenever all of its processes sleep, so the lab must not sleep while it waits
for a request. It polls a symbolic link instead, which the guest kernel never caches. The polling neither
reads the clock nor yields to other processes, so it takes no virtual time. The host suspends the kernel as
soon as it has seen a reply.
"""

import os
import pickle
from collections.abc import Callable
from pathlib import Path

lazy from _mcast.net.sockets.loop import Loop
from ..common.programs import Reply, Request
from .shared_folders import SharedFolders


class Mailbox:
    """Exchanges numbered requests and replies with one lab. Reply 0 announces that the lab is ready."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._link = folder / "last-request"
        self._number = 0

    def create(self) -> None:
        """Create the mailbox on the host, which marks the job as controlled by a test."""
        self._link.symlink_to("0")

    def exists(self) -> bool:
        """Return whether a test controls the job."""
        return self._link.is_symlink()

    def send_request(self, request: Request) -> None:
        """Send the next request from the host."""
        self._number += 1
        (self._folder / f"request-{self._number}").write_bytes(pickle.dumps(request))
        new = self._link.with_suffix(".new")
        new.symlink_to(str(self._number))
        new.rename(self._link)

    def take_reply(self) -> Reply | None:
        """Return the reply to the last request, or None if it has not arrived yet. The host calls this."""
        file = self._folder / f"reply-{self._number}"
        if not file.exists():
            return None
        reply: Reply = pickle.loads(file.read_bytes())  # noqa: S301  written by our own child
        file.unlink()
        (self._folder / f"request-{self._number}").unlink(missing_ok=True)
        return reply

    def reply_and_wait(self, reply: Reply) -> Request:
        """Send a reply from the guest, and poll until the next request arrives."""
        new = self._folder / "reply.new"
        new.write_bytes(pickle.dumps(reply))
        new.rename(self._folder / f"reply-{self._number}")
        self._number += 1
        link, expected = str(self._link), str(self._number)
        while os.readlink(link) != expected:  # noqa: PTH115  creates no objects for the garbage collector
            pass
        request: Request = pickle.loads((self._folder / f"request-{expected}").read_bytes())  # noqa: S301
        return request


class GuestController:
    """The lab's end of a mailbox. ``flush`` makes the lab's records visible to the host."""

    def __init__(self, mailbox: Mailbox, flush: Callable[[], None]) -> None:
        self._mailbox = mailbox
        self._flush = flush
        self._shared = SharedFolders()

    def exchange(self, reply: Reply, loop: Loop) -> Request:
        """Send a reply and wait for the next request. Virtual time does not advance during the wait."""
        del loop
        self._flush()
        self._shared.pause()
        request = self._mailbox.reply_and_wait(reply)
        self._shared.resume()
        return request

"""Give a process the user, working directory and environment that its node's image specifies."""

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from _mcast.net.sockets import system_calls as kernel
lazy from ..images.prepared import PreparedImage


@dataclass(frozen=True, slots=True, kw_only=True)
class ImageProcess:
    """The settings for the programs of one node. All fields can be sent as JSON."""

    environment: Mapping[str, str]
    directory: str
    uid: int
    gid: int
    groups: Sequence[int]
    sole_owner: Sequence[int] = ()
    """The lab's IDs of the user and group that own all files, if the image was unpacked without root."""

    @classmethod
    def for_node(cls, image: PreparedImage, node: str) -> ImageProcess:
        """Return the settings for a node. Call this method in the lab's process."""
        entry = image.root.parent.stat()
        has_one_user = Path("/proc/self/uid_map").read_bytes().split()[2:] == [b"1"]
        return cls(
            environment={"HOSTNAME": node, "TERM": "dumb", **dict(image.environment)},
            directory=image.directory,
            uid=image.uid,
            gid=image.gid,
            groups=image.groups,
            sole_owner=(entry.st_uid, entry.st_gid) if has_one_user or entry.st_uid else (),
        )

    @property
    def is_root(self) -> bool:
        """Whether the programs run as the lab's own user and group."""
        return self.uid == self.gid == 0

    @property
    def owner(self) -> Sequence[int]:
        """The lab's IDs of the user and group that own the programs' files."""
        return self.sole_owner or (self.uid, self.gid)

    def become_user(self) -> None:
        """Change the user of this process, which must then execute a program. Raises OSError."""
        if self.is_root:
            return
        uid, gid = self.owner
        if not self.sole_owner:
            os.setgroups(self.groups)
        os.setgid(gid)
        os.setuid(uid)
        if self.sole_owner:
            # In a user namespace, the owner of the files appears as the image's user.
            kernel.set_dumpable()
            os.unshare(kernel.CLONE_NEWUSER)
            Path("/proc/self/setgroups").write_bytes(b"deny")
            Path("/proc/self/uid_map").write_bytes(b"%d %d 1" % (self.uid, uid))
            Path("/proc/self/gid_map").write_bytes(b"%d %d 1" % (self.gid, gid))

# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Kernel patches that let an image keep its users although one ordinary user owns its files on the host."""

from .patching import SourcePatch

_HOSTFS = "fs/hostfs/hostfs_kern.c"

CHANGES = (
    # A read-only mount shows root as the owner of all files, so a lab corrects only an image's other files.
    SourcePatch(
        file=_HOSTFS,
        old=r"i_[ug]id_write\(ino, ",
        new=r"\g<0>sb_rdonly(ino->i_sb) ? 0 : ",
        everywhere=True,
    ),
    # A new file in a shared folder belongs to the host's user, so its creator could not open it again. With
    # this parameter, only the host checks the permissions.
    SourcePatch(
        file=_HOSTFS,
        old=r"^struct hostfs_inode_info \{$",
        new=r"static bool host_permissions;\nmodule_param(host_permissions, bool, 0644);\n\n\g<0>",
    ),
    SourcePatch(
        file=_HOSTFS,
        old=r"(?<=err = )(generic_permission|setattr_prepare)\(",
        new=r"host_permissions ? 0 : \g<0>",
        everywhere=True,
    ),
)

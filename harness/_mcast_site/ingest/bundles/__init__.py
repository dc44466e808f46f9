"""Reads the inputs of a command: files, folders, archives, support reports and configuration backups.

``listing`` finds the files, and ``assembly`` assigns them to their hosts with the help of one module for each
kind of bundle. Nothing is extracted to disk.
"""

from .assembly import open_inputs
from .limits import InputFileError
from .listing import STDIN
from .model import Inputs, Member, MemberKind, Snapshot, Unread

__all__ = ["STDIN", "InputFileError", "Inputs", "Member", "MemberKind", "Snapshot", "Unread", "open_inputs"]

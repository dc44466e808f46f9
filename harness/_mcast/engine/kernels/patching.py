# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Apply patches, expressed as regular expression substitutions, to a kernel source tree.

Each pattern matches the text of Linux 6.1 to 7.3. A source tree in which a pattern does not match exactly
once is rejected, because the unpatched kernel would work but would not give reproducible results.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from _mcast.errors import LabError


@dataclass(frozen=True, slots=True, kw_only=True)
class Feature:
    """A feature of newer kernels. A source tree has the feature if ``file`` contains ``text``."""

    file: str
    text: str


@dataclass(frozen=True, slots=True, kw_only=True)
class SourcePatch:
    """A kernel source patch that replaces the single match of the regular expression ``old`` in ``file``.

    ``new`` is the replacement text, which may refer to the matched text as group 0.
    """

    file: str
    old: str
    new: str
    everywhere: bool = False
    """Whether the patch's regular expression may match more than once in the source file."""
    only_some: bool = False
    """Whether the patch's regular expression may fail to match, because some kernel versions do not need the
    patch.
    """
    unless: Feature | None = None
    """The feature that makes the patch unnecessary. The patch must match in every kernel that lacks it."""


def change(tree: Path, changes: Iterable[SourcePatch]) -> set[Path]:
    """Patch a source tree, and return the changed files.

    Raises LabError if a pattern does not match as expected.
    """
    changed = set()
    # The features are looked up first, because a patch may add the text that identifies one.
    needed = [patch for patch in changes if not _has_feature(tree, patch.unless)]
    for patch in needed:
        path = tree / patch.file
        text, found = re.subn(patch.old, patch.new, _read(path), flags=re.MULTILINE)
        if (found > 1 and not patch.everywhere) or not (found or patch.only_some):
            raise LabError(
                f"cannot patch this kernel source: {patch.file} differs from the supported versions, Linux "
                "6.1 to 7.3"
            )
        path.unlink()  # it may be a link into the user's source tree
        path.write_text(text, encoding="utf-8")
        if found:
            changed.add(path)
    return changed


def _has_feature(tree: Path, feature: Feature | None) -> bool:
    return feature is not None and feature.text in _read(tree / feature.file)


def _read(path: Path) -> str:
    try:
        return path.read_text(encoding="utf-8")
    except OSError as error:
        raise LabError(f"not a Linux source tree: {error}") from error

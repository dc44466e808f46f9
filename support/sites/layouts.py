"""The sites in support/layouts."""

from __future__ import annotations

from support import REPOSITORY

LAYOUTS = REPOSITORY / "support" / "layouts"
NAMES = tuple(sorted(path.name for path in LAYOUTS.iterdir() if path.is_dir()))

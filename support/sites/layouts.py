"""The sites in support/layouts."""

from support import REPOSITORY

LAYOUTS = REPOSITORY / "support" / "layouts"
NAMES = tuple(sorted(path.name for path in LAYOUTS.iterdir() if path.is_dir()))

"""The description of a procedure as edits of a sample site."""

import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from support.sites.editing import Edit, Files

SITES = Path(__file__).with_name("sites")


@dataclass(frozen=True, kw_only=True)
class Version:
    """One way to perform a procedure.

    ``edits`` turn OLD into NEW, and ``steps`` is the order, if it is given.

    ``interim`` turns OLD into the folder "interim", to which the steps may refer.
    """

    edits: Sequence[Edit] = ()
    steps: Sequence[str] = ()
    interim: Sequence[Edit] = ()
    options: Sequence[str] = ()


@dataclass(frozen=True, kw_only=True)
class Procedure:
    """A procedure.

    ``preparation`` turns the sample site into OLD. ``mistake`` describes the mistaken version.
    """

    name: str
    source: str
    site: str
    mistake: str
    correct: Version
    mistaken: Version
    preparation: Sequence[Edit] = ()

    def write(self, version: Version, folder: Path) -> list[str]:
        """Write the files of a version to ``folder``, and return the arguments of mcast rehearse."""
        for name, edits in (("old", ()), ("new", version.edits), ("interim", version.interim)):
            if edits or name == "old":
                shutil.copytree(SITES / self.site, folder / name)
                for edit in (*self.preparation, *edits):
                    edit(Files(folder / name))
        arguments = ["old", "new"] if version.edits else ["old"]
        if version.steps:
            (folder / "steps.txt").write_text("\n".join(version.steps) + "\n")
            arguments += ("--steps", "steps.txt")
        return [*arguments, *version.options]

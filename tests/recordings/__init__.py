"""Access to the recordings of real cluster software, which README.md describes."""

import tarfile
from pathlib import Path


def extract(name: str, folder: Path, case: str = "") -> Path:
    """Write the files of an archive, or of one of its cases, to a folder. Return the folder that has them."""
    with tarfile.open(Path(__file__).with_name(f"{name}.tar.xz")) as archive:
        for member in archive:
            if not case or member.name.startswith(f"{case}/"):
                path = folder / member.name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(archive.extractfile(member).read())
    return folder / case

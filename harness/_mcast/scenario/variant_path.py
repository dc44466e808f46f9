"""The notation ``FILE::VARIANT``, which selects one variant of a scenario file."""

from pathlib import Path


def split(argument: str, directory: Path = Path()) -> tuple[Path, str | None]:
    """Split ``FILE[::variant]`` into file and variant.

    A pytest node ID with a suffix such as ``[netns]`` is also accepted. The file name itself may contain
    ``::``. A relative file name is looked up in ``directory``, but is returned unchanged.
    """
    path, mark, variant = argument.rpartition("::")
    if not mark or (directory / argument).exists():
        return Path(argument), None
    return Path(path), variant.partition("[")[0] or None

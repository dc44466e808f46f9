"""The keys that pair the old and new versions of each file."""

from pathlib import Path

from .load import Site


def file_key(site: Site, name: str) -> str:
    """Return the key used to pair the old and new versions of a file.

    The name of a node's archive contains the collection time, so the key uses the host name instead.
    """
    if name in site.file_keys:
        return site.file_keys[name]
    host_by_archive = {snapshot.name: snapshot.host for snapshot in site.inputs.snapshots if snapshot.host}
    # The name of an archive is followed by "/" or "[", or is the whole name.
    separators = [index for index, character in enumerate(name) if character in "/["]
    for end in (*separators, len(name)):
        archive, rest = name[:end], name[end:]
        if archive in host_by_archive:
            return host_by_archive[archive] + rest

    # Any other file is identified by its path below the argument that contains it.
    for root in site.arguments:
        if name == root or name.startswith(f"{root}["):
            return site.file_keys.get(root, Path(root).name) + name.removeprefix(root)
        if name.startswith(f"{root}/"):
            return name.removeprefix(f"{root}/")
    return name

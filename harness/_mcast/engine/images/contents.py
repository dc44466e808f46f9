"""Find the Debian package that contains a program, in the index of a release's contents."""

import json
from contextlib import suppress

from _mcast.errors import ImageError
from . import cache
from .debian import mirrors
from .workspace import Workspace

_DEFAULT_MIRROR = "http://deb.debian.org/debian"
_KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
_CONTENTS = "Acquire::IndexTargets::deb::Contents-deb"
_APT_OPTIONS = (
    "Dir::Etc::SourceParts=none",
    "Dir::Cache::pkgcache=",
    "Dir::Cache::srcpkgcache=",
    f"{_CONTENTS}::MetaKey=$(COMPONENT)/Contents-$(ARCHITECTURE)",
    f"{_CONTENTS}::KeepCompressed=true",
    f"{_CONTENTS}::ShortDescription=Contents",
    f"{_CONTENTS}::Description=Contents",
)
_LIST_PROGRAMS = "/usr/lib/apt/apt-helper cat-file lists/*Contents-* | grep -E '^(usr/)?s?bin/[^/ ]+ +[^ ]+$'"


def find_packages(release: str) -> dict[str, str]:
    """Return a package for the name of each program. The result is empty if the index is unavailable.

    The index of a release is downloaded once.
    """
    file = cache.folder() / f"programs-{release}.json"
    with suppress(OSError, ValueError):
        return dict(json.loads(file.read_bytes()))
    try:
        with cache.open_workspace(file.name, lambda _: None) as workspace:
            packages = _download(release, workspace)
            complete = workspace.folder / file.name
            complete.write_text(json.dumps(packages), encoding="ascii")
            complete.replace(file)
    except ImageError, OSError:
        return {}
    return packages


def _download(release: str, workspace: Workspace) -> dict[str, str]:
    """Run apt-get with separate lists, so that it verifies the index and leaves the host's state alone."""
    activity = f"searching the contents of Debian {release}"
    sources, lists = workspace.folder / "sources.list", workspace.folder / "lists"
    (lists / "partial").mkdir(parents=True)
    mirror = next(iter(mirrors(workspace)), _DEFAULT_MIRROR)
    source = f"deb [signed-by={_KEYRING} target=Contents-deb] {mirror} {release} main\n"
    sources.write_text(source, encoding="utf-8")
    options = (f"Dir::Etc::SourceList={sources}", f"Dir::State::Lists={lists}", *_APT_OPTIONS)
    # The host's configuration may have hooks that would update its own caches.
    settings = workspace.folder / "apt.conf"
    settings.write_text("#clear APT::Update;\n", encoding="ascii")
    workspace.run(activity, ("apt-get", "update", "-c", str(settings), *(f"-o{each}" for each in options)))
    packages: dict[str, str] = {}
    for line in workspace.run(activity, ("sh", "-c", _LIST_PROGRAMS)).decode(errors="replace").splitlines():
        path, locations = line.split()
        program = path.rpartition("/")[2]
        candidates = [location.rpartition("/")[2] for location in locations.split(",")]
        packages.setdefault(program, program if program in candidates else candidates[0])
    return packages

"""The sources of node images, as scenarios and the ``--image`` option specify them."""

import re
from dataclasses import dataclass, replace
from enum import StrEnum
from pathlib import Path

SYNTAX = "debian:RELEASE[+installed][,PACKAGE...], folder:DIR, archive:FILE or registry:REFERENCE"
_INSTALLED = "+installed"
_RELEASE = re.compile(r"[a-z]+")
_PACKAGE = re.compile(r"[a-z0-9][a-z0-9+.-]+(=[A-Za-z0-9+.:~-]+)?")
"""A package name as in section 5.6.1 of the Debian Policy, with an optional version."""
_REFERENCE = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.:/-]*(@sha256:[0-9a-f]{64})?")


class SourceKind(StrEnum):
    """The kinds of image source. Each value is also a key in scenario files."""

    DEBIAN = "debian"
    FOLDER = "folder"
    ARCHIVE = "archive"
    REGISTRY = "registry"


@dataclass(frozen=True, slots=True, kw_only=True)
class ImageSource:
    """The source of an image. The constructor raises ValueError if the source is malformed.

    ``location`` is a Debian release, a path or a registry reference, depending on ``kind``.
    """

    kind: SourceKind
    location: str
    packages: tuple[str, ...] = ()
    installed: bool = False
    """Whether the installation scripts of the Debian packages run."""

    def __post_init__(self) -> None:
        if not self.location or "\0" in self.location:
            raise ValueError(f'the "{self.kind}" of an image must be a name or a path')
        if self.kind is SourceKind.DEBIAN and not _RELEASE.fullmatch(self.location):
            raise ValueError(f'"{self.location}" is not a Debian release; use a code name, such as trixie')
        if self.kind is SourceKind.REGISTRY and not _REFERENCE.fullmatch(self.location):
            # The reference is not quoted, because it may contain a password.
            raise ValueError(
                "the registry reference is invalid; use HOST/NAME:TAG or HOST/NAME@sha256:DIGEST, and store "
                "credentials with skopeo login"
            )
        if self.packages and self.kind is not SourceKind.DEBIAN:
            raise ValueError('"packages" applies only to a "debian" image')
        if self.installed and self.kind is not SourceKind.DEBIAN:
            raise ValueError('"installed" applies only to a "debian" image')
        for package in self.packages:
            if not _PACKAGE.fullmatch(package):
                raise ValueError(f'"{package}" is not a Debian package; use NAME or NAME=VERSION')

    def __str__(self) -> str:
        suffix = _INSTALLED if self.installed else ""
        return ",".join((f"{self.kind}:{self.location}{suffix}", *self.packages))

    @property
    def is_local(self) -> bool:
        """Whether ``location`` is a path."""
        return self.kind in (SourceKind.FOLDER, SourceKind.ARCHIVE)

    def resolve(self, directory: Path) -> ImageSource:
        """Return the source with an absolute path. A relative path starts at ``directory``."""
        if not self.is_local:
            return self
        return replace(self, location=str((directory / self.location).resolve()))


def parse_source(text: str) -> ImageSource:
    """Parse a source in the format of ``SYNTAX``. Raises ValueError."""
    prefix, _, location = text.partition(":")
    try:
        kind = SourceKind(prefix)
    except ValueError:
        raise ValueError(f"the kind of image is missing or unknown; use {SYNTAX}") from None
    if kind is not SourceKind.DEBIAN:
        return ImageSource(kind=kind, location=location)
    release, *packages = location.split(",")
    return ImageSource(
        kind=kind,
        location=release.removesuffix(_INSTALLED),
        packages=tuple(packages),
        installed=release.endswith(_INSTALLED),
    )

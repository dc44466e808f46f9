"""Scenario models for the images from which hosts run their software."""

from typing import Self

from pydantic import Field, model_validator

from _mcast.image_sources import ImageSource, SourceKind
from ..fields import DeviceName, Name, Texts
from ..strict import Strict


class Image(Strict):
    """A root file system with exactly one source. Paths are relative to the scenario file."""

    debian: str | None = Field(None, description="The name of a Debian release, such as trixie.")
    packages: Texts = Field((), description="The packages to add to the Debian release.")
    installed: bool = Field(False, description="Run the installation scripts of the Debian packages.")
    folder: str | None = Field(None, description="A folder with a root file system or an OCI layout.")
    archive: str | None = Field(None, description="An archive from docker save, or in OCI format.")
    registry: str | None = Field(None, description="A reference to an image in a container registry.")

    def to_source(self) -> ImageSource:
        """Return the source of the image. Raises ValueError if it is missing, ambiguous or invalid."""
        kinds = [kind for kind in SourceKind if getattr(self, kind) is not None]
        if len(kinds) != 1:
            raise ValueError(f"an image must have exactly one source; use one of: {', '.join(SourceKind)}")
        location = getattr(self, kinds[0])
        return ImageSource(kind=kinds[0], location=location, packages=self.packages, installed=self.installed)

    @model_validator(mode="after")
    def _has_valid_source(self) -> Self:
        self.to_source()
        return self


class Install(Strict):
    """The image that a host uses from now on."""

    node: DeviceName = Field(description="The node or router, or the name of a counted set of nodes.")
    image: Name = Field(description='The name of the image, as defined under "images".')

"""The plan type for an image from which hosts run their software."""

from dataclasses import dataclass

from _mcast.image_sources import ImageSource
from .optional import optional


@dataclass(frozen=True, slots=True, kw_only=True)
class PlanImage:
    """An entry of a scenario's ``images``. ``line`` is its line in the scenario file."""

    name: str
    source: ImageSource
    line: int
    digest: str = optional("")
    """The digest of the contents. It is empty until the image has been prepared for a lab."""
    lacks_owners: bool = optional(False)
    """Whether the image has an unprivileged user, and lost the owners of its files when it was prepared."""

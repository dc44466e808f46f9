"""Record that a cached image may be older than the registry tag or the Debian suite that names it."""

from collections.abc import Iterator

from ..assumptions import Assumption, AssumptionCode
from ..image_sources import SourceKind
from .types.model import Plan

_RELEASED = frozenset({"buster", "bullseye", "bookworm", "trixie"})
"""The Debian releases whose updates keep the upstream versions. A suite such as ``stable`` moves instead."""


def tag_assumptions(plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each image whose source may name other software than when it was cached."""
    for image in plan.used_images:
        if image.source.kind is SourceKind.REGISTRY and "@" not in image.source.location:
            reason = (
                f"the tag of the image {image.name} is assumed not to have moved since it was cached; "
                "specify a digest, or first run mcast image prepare --refresh"
            )
            yield AssumptionCode.IMAGE_TAG.assumption(file=str(plan.file), line=image.line, reason=reason)
        elif image.source.kind is SourceKind.DEBIAN and image.source.location not in _RELEASED:
            reason = (
                f"Debian {image.source.location} is assumed not to have changed since the image {image.name} "
                "was cached; specify a stable release by name, or first run mcast image prepare --refresh"
            )
            yield AssumptionCode.IMAGE_TAG.assumption(file=str(plan.file), line=image.line, reason=reason)

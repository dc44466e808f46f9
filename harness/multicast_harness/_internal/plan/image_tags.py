"""Record that a cached image may be older than the registry tag that names it."""

from __future__ import annotations

from collections.abc import Iterator

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.image_sources import SourceKind
from multicast_harness._internal.plan.types.model import Plan


def tag_assumptions(plan: Plan) -> Iterator[Assumption]:
    """Yield an assumption for each image from a registry that has no digest in its reference."""
    for image in plan.used_images:
        if image.source.kind is SourceKind.REGISTRY and "@" not in image.source.location:
            reason = (
                f"the tag of the image {image.name} is assumed not to have moved since it was cached; "
                "specify a digest, or first run mcast image prepare --refresh"
            )
            yield AssumptionCode.IMAGE_TAG.assumption(file=str(plan.file), line=image.line, reason=reason)

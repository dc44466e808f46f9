"""Validate the parameters with which the functions of the API describe a site."""

import os
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

from _mcast.api.scenarios import FilePath
from _mcast.errors import ArgumentError
from _mcast.image_sources import SourceKind, parse_source
from _mcast.plan.types.fencing import FencingKind
from _mcast.platform_names import resolve_platform
from _mcast.scenario.source import closest
from ..model.host_settings.tools import TOOL_CHOICES
from ..site_options import MULTICAST_STATES, NO_FENCING, SiteOptions
lazy from ..ingest.configs import read

FENCING_POLICIES = (*(kind.value for kind in FencingKind), NO_FENCING)


def parse_site_options(  # noqa: PLR0913  one parameter per option
    *,
    platform: str | None = "",
    network_tool: str | None = "",
    vlan: int | None = None,
    profile: Iterable[FilePath] | FilePath = (),
    fencing: str | None = None,
    flows: Iterable[str] | str = (),
    ignore_needs: Iterable[str] | str = (),
    image: str | None = "",
    multicast: str | None = None,
) -> SiteOptions:
    """Return the site options. Raises ArgumentError for an invalid value."""
    platform = platform and resolve_platform(platform, platform_names())
    if platform and platform not in platform_names():
        raise ArgumentError("platform", f"unknown platform {platform!r}{closest(platform, platform_names())}")
    if network_tool and network_tool not in TOOL_CHOICES:
        message = f"unknown network tool {network_tool!r}; use one of {', '.join(TOOL_CHOICES)}"
        raise ArgumentError("network_tool", message)
    if fencing is not None and fencing not in FENCING_POLICIES:
        message = f"unknown fencing policy {fencing!r}; use one of {', '.join(FENCING_POLICIES)}"
        raise ArgumentError("fencing", message)
    if multicast is not None and multicast not in MULTICAST_STATES:
        raise ArgumentError("multicast", f"unknown state {multicast!r}; use {' or '.join(MULTICAST_STATES)}")
    return SiteOptions(
        platform=platform or "",
        network_tool=network_tool or "",
        vlan=vlan,
        profile=tuple(as_strings(profile)),
        fencing=fencing,
        flows=tuple(as_strings(flows)),
        ignore_needs=tuple(as_strings(ignore_needs)),
        image=_complete_image(image) if image else "",
        multicast=multicast,
    )


def _complete_image(text: str) -> str:
    """Return the source of an image with an absolute path, or with the default packages."""
    try:
        source = parse_source(text)
    except ValueError as error:
        raise ArgumentError("image", str(error)) from error
    if source.kind is SourceKind.DEBIAN and not source.packages:
        source = replace(source, packages=("corosync", "corosync-qdevice"))
    return str(source.resolve(Path()))


def platform_names() -> list[str]:
    """Return the names of the configuration formats."""
    return [platform.name for platform in read.PLATFORMS]


def as_strings(values: Iterable[FilePath] | FilePath) -> list[str]:
    """Return one value or several values as a list of strings."""
    return [os.fspath(value) for value in ([values] if isinstance(values, str | os.PathLike) else values)]

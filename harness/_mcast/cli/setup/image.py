"""``mcast image``: prepare, list and remove the images that nodes run from."""

import json
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from pathlib import Path

import click

from _mcast.engine.images import cache, preparation
from _mcast.engine.images.limits import MEGABYTE
from _mcast.errors import ExitCode, ImageError, reporting_write_errors
from _mcast.image_sources import SYNTAX, ImageSource, parse_source
from _mcast.plan.build import build_all
from ..shared import common
from ..shared.command_group import SuggestingGroup
from ..shared.progress import ProgressLine
from ..shared.selection import find_scenario_files

_SHOWN_DIGITS = 12
_HELP = f"""Prepare, list and remove the images that nodes run from.

A run prepares its images automatically. Prepare them in advance to run without a network later. A source is
{SYNTAX}.

\b
Examples:
  mcast image prepare upgrade.scenario.yaml
  mcast image prepare debian:trixie,corosync
  mcast image list
  mcast image remove --superseded
"""


@click.group(name="image", cls=SuggestingGroup, help=_HELP)
def command() -> None:
    """Manage the cache of images."""


@command.command(name="prepare")
@click.argument("arguments", metavar="FILE|SOURCE...", nargs=-1, required=True)
@click.option("--refresh", is_flag=True, help="Prepare cached images again, to get their current versions.")
@common.quiet_option()
def prepare(arguments: tuple[str, ...], refresh: bool) -> ExitCode:
    """Store the images of scenario files or sources in your cache. Only "installed" packages run scripts."""
    sources: list[ImageSource] = []
    for argument in arguments:
        sources += _sources(argument)
    if not sources:
        click.echo("these scenarios use no images", err=True)
        return ExitCode.NOTHING
    line = ProgressLine()
    for source in dict.fromkeys(sources):
        with line:
            image = preparation.prepare(source, Path(), line.set_activity, refresh=refresh)
        click.echo(f"{_abbreviate(image.digest)}  {source}")
    return ExitCode.PASSED


@command.command(name="list")
@common.json_option(help="Print the images as a JSON object.")
def show(wants_json: bool) -> ExitCode:
    """List the cached images with their digests, sizes and sources."""
    images = cache.images()
    if wants_json:
        click.echo(json.dumps({"images": [asdict(image) for image in images]}, indent=2, default=str))
    elif images:
        click.echo("\n".join(map(_describe, images)))
    else:
        click.echo("no images are cached; add some with: mcast image prepare FILE", err=True)
    return ExitCode.PASSED if images else ExitCode.NOTHING


@command.command(name="remove")
@click.argument("names", metavar="[DIGEST|SOURCE]...", nargs=-1)
@click.option("--superseded", is_flag=True, help="Remove the images whose sources have a newer image.")
@click.option("--all", "everything", is_flag=True, help="Remove all images.")
def remove(names: tuple[str, ...], superseded: bool, everything: bool) -> ExitCode:
    """Remove images from your cache, unless they are in use. A digest can be abbreviated."""
    if not (names or superseded or everything):
        raise click.UsageError("specify an image, --superseded or --all")
    images = cache.images()
    selected = [_find(name, images) for name in names]
    if everything:
        selected += images
    elif superseded:
        selected += [image for image in images if not image.sources]
    in_use = []
    with reporting_write_errors(cache.folder(), option="XDG_CACHE_HOME=DIR"):
        cache.delete_abandoned_workspaces()
        for image in dict.fromkeys(selected):
            if cache.remove(image.digest):
                click.echo(f"removed {_describe(image)}")
            else:
                in_use.append(_abbreviate(image.digest))
    if in_use:
        raise ImageError(f"another process is using {', '.join(in_use)}; stop its labs, and try again")
    return ExitCode.PASSED


def _sources(argument: str) -> Iterator[ImageSource]:
    """Yield the source that an argument specifies, or the sources in the scenario files that it names."""
    if ":" in argument and not Path(argument).exists():
        yield _parse(argument)
        return
    for file in find_scenario_files(Path(argument)):
        for plan in build_all(file):
            for image in plan.used_images:
                yield image.source.resolve(plan.file.parent)


def _parse(text: str) -> ImageSource:
    try:
        return parse_source(text).resolve(Path())
    except ValueError as error:
        raise click.UsageError(str(error)) from error


def _find(name: str, images: Sequence[cache.CachedImage]) -> cache.CachedImage:
    """Return the image with a source or an abbreviated digest. Raises UsageError."""
    digits = name.removeprefix("sha256:")
    if ":" in digits:
        source = str(_parse(name))
        matches = [image for image in images if source in image.sources]
    else:
        matches = [image for image in images if digits and image.digest.startswith(f"sha256:{digits}")]
    if len(matches) != 1:
        raise click.UsageError(f'"{name}" matches {len(matches) or "no"} cached images; see mcast image list')
    return matches[0]


def _abbreviate(digest: str) -> str:
    return digest.removeprefix("sha256:")[:_SHOWN_DIGITS]


def _describe(image: cache.CachedImage) -> str:
    sources = " ".join(image.sources) or "(superseded)"
    return f"{_abbreviate(image.digest)}  {image.size_bytes / MEGABYTE:5.0f} MB  {sources}"

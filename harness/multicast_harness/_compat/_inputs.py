"""An adapter for ``cli.given`` of release e6dbee6, which raised click's exceptions."""

from __future__ import annotations

from multicast_harness._internal.ingest import input_files


def take(found: input_files.ParsedInputs, name: str, platform: str) -> None:
    """Call ``parse_input_file``, and raise ``click.BadParameter`` instead of ``InputFileError``."""
    import click  # noqa: PLC0415  This module is loaded with every import of input_files.

    try:
        input_files.parse_input_file(found, name, platform)
    except input_files.InputFileError as error:
        raise click.BadParameter(str(error), param_hint="FILE") from error

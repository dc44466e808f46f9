"""``mcast schema``: print a JSON schema, or the modeline that makes editors use it for completion."""

import click

from _mcast.errors import ExitCode
from ..shared import common
from ..shared.bundled import modeline, schema_file

_EXAMPLES = """Print the yaml-language-server comment that points editors to the schema for scenario files.

Put the comment at the top of a file, and your editor will complete keys and underline errors as you type. The
comment refers to the schema in this installation. If other people also edit the file, keep a copy of the
schema next to it (--json).

\b
Examples:
  sed -i "1i $(mcast schema)" mine.scenario.yaml
  mcast schema topology
  mcast schema --json >scenario.schema.json     for "# yaml-language-server: $schema=scenario.schema.json"
"""


@click.command(name="schema", help=_EXAMPLES)
@click.argument("kind", type=click.Choice(["scenario", "topology", "profile"]), default="scenario")
@common.json_option(help="Print the schema itself.")
def command(kind: str, wants_json: bool) -> ExitCode:
    """Print the modeline or the schema."""
    if wants_json:
        click.echo(schema_file(kind).read_text(encoding="utf-8"), nl=False)
    else:
        click.echo(modeline(kind))
    return ExitCode.PASSED

"""``mcast import``: generate a scenario from switch, host and cluster configurations."""

import json
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click

from _mcast.assumptions import MAX_SHOWN, summarize
from _mcast.cli.shared import common
from _mcast.cli.shared.bundled import InputPath
from _mcast.errors import ExitCode, Problem, ScenarioError
from _mcast.files import is_stream
from _mcast.output import OutputKind, check_output, is_same_file, write_backup, write_output
from _mcast.scenario import source
from _mcast.scenario.file_names import SUFFIXES
from _mcast.scenario.source.decoding import decode
from _mcast_site.api.importing import draft_network, imported_text, read_inputs, valid_network
from _mcast_site.api.site_options import parse_site_options
from _mcast_site.changes.planned.origin import with_origin, without_origin
from _mcast_site.ingest.bundles import STDIN, InputFileError
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.data import device_data
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.model import Draft
from _mcast_site.ingest.draft.redaction import (
    device_names,
    keywords_only,
    redact_description,
    redact_note,
    redact_vlan_name,
    redacted_lines,
)
from _mcast_site.ingest.draft.reimport.updates import (
    merge_draft,
    missing_entries,
    read_assumptions,
    with_import_record,
    without_existing_links,
)
from _mcast_site.ingest.draft.text import scenario_text
from _mcast_site.ingest.file_parser import FileStatus
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.valid_draft import validate_text
from _mcast_site.model.names import source_device
from _mcast_site.site_options import SiteOptions
from ..shared.site_options import site_options

_JSON = OutputKind(
    name="JSON file from mcast import",
    starts=(b"[",),
    mark='"platform"',
    checksum_line=b'    "checksum": "%b",',
    checksum_after=2,  # the first key of the first device
)
_LINE_STATUSES = {fate.name.lower().replace("_", "-"): fate for fate in LineStatus}

_EXAMPLES = """Create a scenario from switch and cluster configurations.

The first lines of the scenario show how many lines of each file were used, have no effect on multicast, or
were not understood. Use --lines to list those lines. Settings that the files do not specify keep their
platform defaults.

Cabling files (containerlab, NetBox), neighbour tables (LLDP, CDP) and port descriptions determine which ports
the nodes are connected to and which links join the switches. Connections that they do not specify are marked
as guesses for you to correct. Input that the scenario does not represent is listed under "assumptions". If
you import to the same file again (-o), only the switches and the assumptions change. Passwords, keys and SNMP
communities are never copied.

Node firewalls (iptables, ip6tables, nft) are imported if they may drop multicast. The shell prompt or the
file name identifies the node that the output came from.

FILE can also be a folder, a tar or zip archive, an archive from mcast collect, a sosreport, the output of
pvereport, or a RANCID or Oxidized folder. Archives are read without being extracted. If the input shows a
node's running state, it is used instead of the node's network configuration files.

Pasted text may include prompts and pager output. Nothing in the input is executed. Use "-" to read standard
input.

\b
Examples:
  mcast import sw1.cfg sw2.cfg corosync.conf -o customer.scenario.yaml
  mcast import sw1.cfg sw2.cfg sw1-lldp.txt corosync.conf
  mcast import mcast-*.tar.gz switches/ -o customer.scenario.yaml
  mcast import sw1.cfg corosync.conf --profile sw1.profile.yaml
  mcast predict customer.scenario.yaml
  mcast import --lines not-understood sw1.cfg
  ssh sw1 show running-config | mcast import --vlan 44 -
"""


@click.command(name="import", help=_EXAMPLES)
@click.argument("files", type=InputPath(readable=False), metavar="FILE...", nargs=-1, required=True)
@common.output_option("--write-scenario", help="Write the output to this file.")
@site_options("vlan", "platform", "network_tool", "profile", "fencing")
@click.option(
    "--lines",
    "fate",
    type=click.Choice(list(_LINE_STATUSES)),
    help="List the input lines that have this status.",
)
@common.json_option(help="Print the parsed device configurations as JSON.")
@common.all_option()
@common.quiet_option()
def command(
    files: tuple[str, ...],
    output: Path | None,
    fate: str | None,
    wants_json: bool,
    show_all: bool,
    **site: Any,
) -> ExitCode:
    """Parse the files, then write a scenario or list the parsed contents."""
    if output is not None and fate is not None and not wants_json:
        raise click.UsageError("--lines cannot be combined with -o; redirect the standard output instead")
    if output is not None:
        names = [name for name in files if wants_json or not _is_earlier_output(name, output)]
        inputs = [Path("/dev/stdin" if name == STDIN else name) for name in names]
        check_output(output, _JSON if wants_json else None, inputs=inputs, option="-o")
        if not names:
            raise click.BadParameter(
                f"{output} is the output file; specify at least one configuration file to import",
                param_hint="FILE",
            )
        files = tuple(names)
    limit = None if show_all else MAX_SHOWN
    found = _read_inputs(files, parse_site_options(**site))
    if output is not None:
        names = [member.name for member in found.given]
        listed = [Path(name) for name in names if wants_json or not _is_earlier_output(name, output)]
        check_output(output, _JSON if wants_json else None, inputs=listed, option="-o")
    if wants_json:
        _write_json(found, output)
    elif fate is not None:
        for configuration in found.devices:
            for number, text, note in _quoted(configuration, _LINE_STATUSES[fate]):
                click.echo(
                    f"{configuration.coverage.source}:{number}: {text}" + (f"  ({note})" if note else "")
                )
    elif found.devices:
        _write(found, output, limit)
    has_scenario = bool(found.devices) and not wants_json and fate is None
    _report_unused(found, files, limit, has_scenario=has_scenario)
    return ExitCode.BAD_INPUT if found.unknown or not found.devices else ExitCode.PASSED


def _report_unused(found: Site, files: tuple[str, ...], limit: int | None, *, has_scenario: bool) -> None:
    """Print the files that were not imported to standard error."""
    used = {name or STDIN for name, _ in found.selection.state_lines}
    pasted = [file.name for file in found.with_status(FileStatus.OUTPUT) if file.name not in used]
    if pasted:
        message = "found command output but no configuration; use mcast read to diagnose it"
        click.echo(f"{', '.join(pasted)}: {message}", err=True)
    for file in found.unknown:
        general = "configuration format not recognised; use --platform to specify the platform"
        click.echo(
            f"{file.name}: {file.problem if file.status is FileStatus.UNSUPPORTED else general}", err=True
        )
    if not has_scenario:  # A scenario lists these assumptions itself.
        for line in summarize(found.assumptions, limit=limit):
            click.echo(line, err=True)
    if not (found.devices or found.unknown or pasted):
        click.echo(f"{', '.join(files)}: no configuration was found", err=True)


def import_argument_files(files: tuple[str, ...], options: SiteOptions) -> str:
    """Import configuration files and return the text of the generated scenario.

    Raises BadParameter or ScenarioError.
    """
    with common.as_bad_parameter(InputFileError, "FILE"):
        return imported_text(files, options)


def _read_inputs(files: tuple[str, ...], options: SiteOptions) -> Site:
    """Parse the input files. Raises BadParameter or ScenarioError."""
    with common.as_bad_parameter(InputFileError, "FILE"):
        return read_inputs(files, options)


def _is_earlier_output(name: str, output: Path) -> bool:
    """Return whether an input argument names the scenario file that an earlier import wrote.

    This happens when the user runs ``mcast import * -o FILE`` a second time.
    """
    if name == STDIN or is_stream(output) or not is_same_file(Path(name), output):
        return False
    if output.resolve().name.endswith(SUFFIXES):
        return True
    try:
        tree = source.read(output)
    except ScenarioError:
        return False
    return isinstance(tree, source.Mapping) and tree.get("scenario") is not None


def _write(found: Site, output: Path | None, limit: int | None) -> None:
    """Print a new scenario, write it, or update an existing one. Raises HostError and ScenarioError."""
    before = _existing(output)
    valid = valid_network(found, Path() if output is None or is_stream(output) else output.parent, before)
    counts = [_line_summary(configuration) for configuration in found.devices]
    if output is None:
        if len(assumed := valid.draft.assumptions) > MAX_SHOWN:  # the list at the end is too long to survey
            counts += [f"{len(assumed)} assumptions (listed at the end):"]
            counts += (f"  {line}" for line in summarize(assumed))
        click.echo(scenario_text(valid.draft, counts, max_speed=valid.speed), nl=False)
        return
    text = scenario_text(valid.draft, counts, max_speed=valid.speed)
    if before:
        text, notes, status = _reimport(found, valid.draft, without_origin(before), output)
    else:
        text, notes, status = with_import_record(text, valid.draft, found.devices), [], "written"
    if not is_stream(output):
        text = with_origin(text, found.checksums, output.parent, found.options)
    write_output(output, text.encode(), option="-o")
    if assumptions := list(summarize(read_assumptions(text), limit=limit)):
        notes += [f"assumptions (listed at the end of {output}):", *(f"  {line}" for line in assumptions)]
    for line in (*counts, *notes, f"{output}: {status}; next step: mcast predict {shlex.quote(str(output))}"):
        click.echo(line, err=is_stream(output))


def _existing(output: Path | None) -> str:
    """Return the text of the scenario to update. Raises ScenarioError."""
    if output is None or not output.is_file() or is_stream(output) or output.stat().st_size == 0:
        return ""
    try:
        source.read(output)
    except ScenarioError as error:
        reason = (
            "this file is not a readable scenario and was left unchanged; correct it, or use another name"
        )
        raise _unchanged_error(output, reason, error.problems) from error
    return decode(output.read_bytes())


def _reimport(found: Site, drafted: Draft, before: str, output: Path) -> tuple[str, list[str], str]:
    """Update an existing scenario from newly imported configurations.

    Return the updated scenario text, notes for the user, and a status. Raises ScenarioError.
    """
    nodes = [node.name for node in drafted.nodes]
    with_rules = {source_device(rules.host, rules.source, nodes) for rules in found.evidence.rules}
    update = merge_draft(before, drafted, output, found.devices, with_rules)
    if problems := validate_text(update.text, output):
        reason = (
            "this file was left unchanged, because it would have the following errors after the import; "
            "correct them, or use another name"
        )
        raise _unchanged_error(output, reason, problems)
    notes = list(update.changes)
    if update.replaces_edits:
        notes.append(f"saved the previous version of the scenario as {write_backup(output)}")
    if lines := list(missing_entries(before, without_existing_links(drafted, update.text))):
        notes += [f"the following entries are new; add them to {output} manually:", *lines]
    for difference in update.differences:
        click.echo(f"warning: {difference}", err=True)
    if not update.differences:
        return update.text, notes, "the switches are up to date"
    return update.text, notes, "updated, but parts of the scenario still differ from the imported files"


def _unchanged_error(output: Path, reason: str, problems: tuple[Problem, ...]) -> ScenarioError:
    """Return an error whose first line explains why the scenario file was left unchanged."""
    error = ScenarioError(problems)
    error.args = (f"{output}: {reason}\n{error}",)
    return error


def _line_summary(configuration: Configuration) -> str:
    counts = configuration.coverage.counts()
    parts = ", ".join(f"{count} {fate.value}" for fate, count in counts.items())
    return (
        f"{configuration.coverage.source}: {configuration.platform.title}, "
        f"{sum(counts.values())} lines: {parts}"
    )


def _write_json(found: Site, output: Path | None) -> None:
    try:
        names = device_names(draft_network(found, found.options.vlan)) if found.devices else frozenset()
    except ScenarioError:  # the listing is still useful for finding the error
        names = frozenset()
    text = json.dumps([_data(configuration, names) for configuration in found.devices], indent=2)
    if output is None:
        click.echo(text)
    elif found.devices:
        write_output(output, f"{text}\n", _JSON, option="-o")


def _data(configuration: Configuration, names: frozenset[str]) -> dict[str, object]:
    coverage = configuration.coverage
    counts = {fate.name.lower(): count for fate, count in coverage.counts().items()}
    unknown = [
        {"line": number, "text": text, "note": note}
        for number, text, note in _quoted(configuration, LineStatus.NOT_UNDERSTOOD)
    ]
    device: dict[str, Any] = device_data(configuration.device)
    for interface in (item for key in ("ports", "lags", "routed") for item in device.get(key, ())):
        if "to" in interface:
            interface["to"] = redact_description(interface["to"], names)
    for vlan in device["vlans"]:
        if "name" in vlan:
            vlan["name"] = redact_vlan_name(vlan["name"], configuration.device.platform)
    return {"file": coverage.source, **device, "lines": counts, "not_understood": unknown}


def _quoted(configuration: Configuration, wanted: LineStatus) -> Iterator[tuple[int, str, str]]:
    """Yield the line number, redacted text and note of each configuration line that has the given status."""
    texts = redacted_lines(configuration.coverage)
    for line, fate, note in configuration.coverage:
        if fate is wanted:
            text = texts[line.number]
            shown = keywords_only(text) if fate is LineStatus.WITHOUT_INFLUENCE else text
            yield line.number, shown, redact_note(note, line.text, text)

"""Adapters for ``cli.given`` and ``ingest.input_files``, which collected the parsed files in one object."""

from __future__ import annotations

from dataclasses import dataclass, field

import click

from multicast_harness._internal.assumptions import Assumption
from multicast_harness._internal.ingest import bundles
from multicast_harness._internal.ingest.bundles import InputFileError, Inputs, Member, open_inputs
from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.ingest.draft.evidence import Evidence
from multicast_harness._internal.ingest.file_parser import FileStatus
from multicast_harness._internal.ingest.load import Site, site_of
from multicast_harness._internal.site.cluster import ClusterConfig
from multicast_harness._internal.site_options import SiteOptions


@dataclass(slots=True, kw_only=True)
class ParsedInputs:
    """The parsed input files: device configurations, the cluster configuration, and data from
    command output.
    """

    devices: list[Configuration] = field(default_factory=list)
    cluster: ClusterConfig | None = None
    cluster_text: str = ""
    evidence: Evidence = field(default_factory=Evidence)
    pasted: list[str] = field(default_factory=list)
    """The names of the files that contain command output that only ``mcast read`` can parse."""
    unknown: list[str] = field(default_factory=list)
    output_lines: dict[str, frozenset[int]] = field(default_factory=dict)
    """For each file, the numbers of the lines that belong to firewall listings or neighbour tables."""
    unsupported: dict[str, str] = field(default_factory=dict)
    """For each file in a known format that cannot be imported, the message that names the format."""
    assumptions: list[Assumption] = field(default_factory=list)
    """The assumptions about files that were skipped, incomplete or contradictory."""
    notes: list[str] = field(default_factory=list)
    names: list[str] = field(default_factory=list)
    """The names of all input files, including those in folders."""

    def problem(self, name: str) -> str:
        """Return the error message for a file in ``unknown``."""
        general = "configuration format not recognised; use --platform to specify the platform"
        return f"{name}: {self.unsupported.get(name, general)}"


Given = ParsedInputs
STDIN = bundles.STDIN


def parse_input_file(found: ParsedInputs, name: str, platform: str) -> None:
    """Parse one file, folder or archive and add its contents to ``found``."""
    _add_site(found, site_of(open_inputs((name,)), SiteOptions(platform=platform)))


def parse_inputs(inputs: Inputs, platform: str = "") -> ParsedInputs:
    """Parse the configuration files in the opened inputs. Raises InputFileError or ScenarioError."""
    found = ParsedInputs()
    _add_site(found, site_of(inputs, SiteOptions(platform=platform)))
    return found


def parse_member(found: ParsedInputs, member: Member, platform: str) -> None:
    """Parse one input file and add its contents to ``found``."""
    _add_site(found, site_of(Inputs(members=(member,)), SiteOptions(platform=platform)))


def take(found: ParsedInputs, name: str, platform: str) -> None:
    """Call ``parse_input_file``, and raise ``click.BadParameter`` instead of ``InputFileError``."""
    try:
        parse_input_file(found, name, platform)
    except InputFileError as error:
        raise click.BadParameter(str(error), param_hint="FILE") from error


def _add_site(found: ParsedInputs, site: Site) -> None:
    site.reject_scenarios()
    site.check()
    found.devices += site.devices
    found.evidence.add(site.evidence)
    if site.cluster is not None:
        found.cluster, found.cluster_text = site.cluster, site.cluster.text
    found.assumptions += site.assumptions
    found.notes += site.notes
    found.names += (member.name for member in site.given)
    found.unknown += (file.name for file in site.unknown)
    found.pasted += (file.name for file in site.with_status(FileStatus.OUTPUT))
    found.unsupported |= {file.name: file.problem for file in site.with_status(FileStatus.UNSUPPORTED)}
    found.output_lines |= {file.name: file.output_lines for file in site.files if file.configurations}

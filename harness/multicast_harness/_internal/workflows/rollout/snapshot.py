"""The parsed input files from before or after a change."""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from multicast_harness._internal.assumptions import AssumptionKind
from multicast_harness._internal.ingest.bundles import Member
from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.ingest.draft.evidence import Evidence
from multicast_harness._internal.ingest.outputs.base.text import numbered_lines
from multicast_harness._internal.scenario.cluster_config.model import ClusterConfig

EMPTY = "the file is empty"
UNKNOWN_FORMAT = "the file is not a configuration in any known format"


@dataclass(frozen=True, kw_only=True)
class InputFile:
    """An input file and its parsed contents. ``name`` is the path relative to the snapshot's folder.

    ``problem`` explains why the file could not be used. ``digest`` is empty if the file could not be read at
    all. ``output_lines`` holds the numbers of the lines that belong to firewall listings or neighbour tables.
    ``is_rejected`` is true for a cluster configuration that corosync or cman would reject.
    """

    name: str
    path: Path
    digest: bytes = b""
    problem: str = ""
    is_rejected: bool = False
    is_assumption: bool = False
    """Whether this entry represents an assumption about a bundle, stated in ``problem``, not a file."""
    assumption_kind: AssumptionKind = AssumptionKind.NOT_PARSED
    member: Member | None = field(default=None, compare=False)
    text: str = ""
    configurations: tuple[Configuration, ...] = ()
    cluster: ClusterConfig | None = None
    cluster_text: str = ""
    evidence: Evidence = field(default_factory=Evidence)
    output_lines: frozenset[int] = frozenset()

    @cached_property
    def lines(self) -> tuple[str, ...]:
        """The lines of the file, split in the same way as in the parsers so that line numbers match.

        The tuple is empty for a blank file.
        """
        return tuple(line.text for line in numbered_lines(self.text)) if self.text.strip() else ()

    @property
    def is_empty(self) -> bool:
        """Whether the file contains nothing but white space."""
        return self.problem == EMPTY

    @property
    def is_switch(self) -> bool:
        """Whether the file configures a switch."""
        return any(found.platform.profile for found in self.configurations)

    @property
    def hosts(self) -> tuple[str, ...]:
        """The host names of the file's devices."""
        return tuple(found.device.host for found in self.configurations if found.device.host)

    @property
    def is_neighbour_table(self) -> bool:
        """Whether the file contains only a neighbour table.

        Such a file describes the links both before and after the change.
        """
        has_settings = any(
            found.platform.marks or found.device.routed or found.device.bridges
            for found in self.configurations
        )
        return bool(self.evidence.neighbours) and not (self.evidence.rules or has_settings)

"""The parsed input files from before or after a change."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

from multicast_harness.ingest.configs.read import Configuration
from multicast_harness.ingest.draft.evidence import Evidence
from multicast_harness.scenario.cluster_config.model import ClusterConfig


@dataclass(frozen=True, slots=True, kw_only=True)
class InputFile:
    """One file and what was parsed from it. ``name`` is its path relative to the snapshot's folder.

    ``problem`` explains why the file could not be used. ``digest`` is empty if it could not be read at all.
    ``output_lines`` are the numbers of the lines that belong to firewall listings or neighbour tables.
    """

    name: str
    path: Path
    digest: bytes = b""
    problem: str = ""
    configurations: tuple[Configuration, ...] = ()
    cluster: ClusterConfig | None = None
    cluster_text: str = ""
    evidence: Evidence = field(default_factory=Evidence)
    output_lines: frozenset[int] = frozenset()

    @property
    def hosts(self) -> tuple[str, ...]:
        """The host names of the file's devices."""
        return tuple(found.device.host for found in self.configurations if found.device.host)

    @property
    def is_neighbour_table(self) -> bool:
        """Whether the file only lists neighbours, which describes the cabling of both sides."""
        has_settings = any(found.platform.marks for found in self.configurations)
        return bool(self.evidence.neighbours) and not (self.evidence.rules or has_settings)

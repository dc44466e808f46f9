"""Diagnose a support case from bundles, pasted output and configurations."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable

from multicast_harness._internal.api.importing import draft_network
from multicast_harness._internal.api.scenarios import FilePath
from multicast_harness._internal.assumptions import AssumptionKind
from multicast_harness._internal.errors import ArgumentError
from multicast_harness._internal.ingest.bundles import Inputs, open_inputs
from multicast_harness._internal.ingest.input_files import parse_inputs
from multicast_harness._internal.workflows.case.run import Case, diagnose_inputs
from multicast_harness._internal.workflows.valid_draft import ValidDraft, valid_draft

DEFAULT_WITHIN_S = 5.0


def diagnose_case(
    files: Iterable[FilePath] | FilePath,
    *,
    within_s: float = DEFAULT_WITHIN_S,
    on_progress: Callable[[str], None] = lambda _: None,
) -> Case:
    """Find the cause of a fault, reproduce it in the model and search for a fix, as ``mcast diagnose`` does.

    ``files`` names archives, folders and files. ``within_s`` limits the processor time for the predictions,
    and 0 skips the model. ``on_progress`` receives a description of the current activity. Raises HarnessError
    if a file cannot be read.
    """
    if not within_s >= 0:
        raise ArgumentError("within_s", "the time limit must be a number of seconds, zero or greater")
    inputs = open_inputs([files] if isinstance(files, str | os.PathLike) else files)
    return diagnose_inputs(inputs, _import_network, within_s=within_s, on_progress=on_progress)


def _import_network(inputs: Inputs) -> ValidDraft | None:
    found = parse_inputs(inputs)
    # The diagnosis reports the observed faults itself.
    found.assumptions = [item for item in found.assumptions if item.kind is not AssumptionKind.OBSERVED_FAULT]
    return valid_draft(draft_network(found, None), found.devices) if found.devices else None

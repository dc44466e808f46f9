"""Report the faults that the inputs of a written fix have recorded.

The index of a fix lists the evidence of the diagnosis beside the configurations, so both are read as OLD.
That evidence is expected to show a fault, and needs no second diagnosis.
"""

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.ingest.file_parser import FileStatus
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.observed_state import DIAGNOSE_ADVICE, STATUS_ADVICE
from .written_fix import is_written_fix


def summarise_recorded_faults(assumptions: Sequence[Assumption], old: Site, new: Site) -> list[Assumption]:
    """Return the assumptions with each recorded fault listed once, if NEW is a written fix."""
    if not new.arguments or not is_written_fix(Path(new.arguments[0])):
        return list(assumptions)
    recorded = set(old.faults)
    explained = {fault.file for fault in recorded if fault.code is AssumptionCode.NODE_FAULT}
    unread_outputs = {file.assumption for file in new.files if file.status is FileStatus.OUTPUT}
    summarised = []
    for entry in assumptions:
        if entry in unread_outputs:
            continue  # A file without any configuration is not part of the change.
        if entry.code is AssumptionCode.UNEXPLAINED_STATE and entry.file in explained:
            continue  # The weaker findings in a file are only alternatives to its probable fault.
        if entry in recorded:
            fault = entry.reason.removesuffix(DIAGNOSE_ADVICE).removesuffix(STATUS_ADVICE)
            revised = replace(entry, reason=f"before the fix, {fault}")
            summarised.append(revised.with_parameters(**dict(entry.parameters), observed="before-fix"))
        else:
            summarised.append(entry)
    return summarised

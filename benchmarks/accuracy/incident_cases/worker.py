"""The first process of a PID namespace. Its argument is FOLDER.

It runs the job in FOLDER/job.json and writes FOLDER/result.json.
"""

import json
import os
import sys
import time
from dataclasses import asdict
from pathlib import Path

from benchmarks.accuracy.diagnosis_cases.lab import PRIORITY, LabError
from benchmarks.accuracy.incident_cases import collection, recording, remedies
from benchmarks.accuracy.incident_cases.cases import Case, draw_case
from benchmarks.accuracy.incident_cases.journals import Record
from benchmarks.accuracy.incident_cases.lab import IncidentLab


def _generate(case: Case, inputs: Path, niceness: int) -> dict:
    lab = IncidentLab(case)
    record = recording.run_incident(lab)
    truth, recovered_s = recording.describe_truth(case, record), time.monotonic()
    inputs.mkdir()
    for machine in lab.nodes:
        collection.collect(case, record, machine, inputs, niceness)
    recording.require_health(lab, recovered_s)
    return {"truth": truth, "record": asdict(record)}


def _collect_logs(case: Case, record: Record, inputs: Path, niceness: int) -> dict:
    """Collect archives without corosync. Only their logs are of use."""
    inputs.mkdir()
    for machine in IncidentLab(case).nodes:
        collection.collect(case, record, machine, inputs, niceness)
    return {}


def main() -> None:
    folder, niceness = Path(sys.argv[1]), os.nice(0)
    job = json.loads((folder / "job.json").read_text())
    os.setpriority(os.PRIO_PROCESS, 0, PRIORITY)
    case = draw_case(job["seed"])
    try:
        if "remedy" in job:
            result = remedies.try_remedy(case, job["remedy"])
        elif "record" in job:
            result = _collect_logs(case, Record.from_json(job["record"]), folder / "input", niceness)
        else:
            result = _generate(case, folder / "input", niceness)
    except LabError as error:
        result = {"error": str(error)}
    (folder / "result.json").write_text(json.dumps(result))


if __name__ == "__main__":
    main()

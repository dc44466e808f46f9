"""The first process of a PID namespace or of a guest kernel. Its argument is FOLDER.

It runs the job in FOLDER/job.json and writes FOLDER/result.json.
"""

import json
import os
import subprocess
import sys
import traceback
from pathlib import Path

from benchmarks.accuracy.diagnosis_cases.lab import LabError
from benchmarks.accuracy.replica_cases import experiments, healing


def _prepare_guest(folder: Path) -> Path:
    """Mount the kernel's file systems, and return a writable view of the folder."""
    script = "mount -t proc proc /proc; mount -t devtmpfs dev /dev; mount -t tmpfs tmpfs /mnt; mkdir /mnt/job"
    subprocess.run(["sh", "-ec", f'{script}; mount -t hostfs none /mnt/job -o "$0"', folder], check=True)
    return Path("/mnt/job")


def main() -> None:
    folder = Path(sys.argv[1])
    job = json.loads((folder / "job.json").read_text())
    if job["in_guest"]:
        folder = _prepare_guest(folder)
    try:
        if "fix" in job:
            result = healing.heal(job["truth"], job["fix"])
        elif "truth" in job:
            result = experiments.collect_again(job["truth"], folder)
        else:
            result = experiments.generate(job["plan"], folder)
    except LabError as error:
        result = {"error": str(error)}
    except Exception:  # noqa: BLE001  the launcher reports it
        result = {"error": traceback.format_exc()}
    (folder / "result.json").write_text(json.dumps(result))
    if job["in_guest"]:
        os.sync()


if __name__ == "__main__":
    main()

"""Run the stages of one case, and store their results in the case's folder.

A folder contains the archives and switch files in ``input``, each node's complete journal in ``journals``,
the product's files in ``output``, and ``truth.json``, ``record.json``, ``answer.json`` and ``healing.json``.
"""

import io
import json
import tarfile
import tempfile
from pathlib import Path

from benchmarks.accuracy.incident_cases.cases import draw_case
from benchmarks.accuracy.incident_cases.journals import Record, build_journal, format_journal
from benchmarks.accuracy.incident_cases.recording import HOST_PAUSE
from benchmarks.accuracy.incident_cases.remedies import list_verified
from benchmarks.accuracy.incident_cases.switch_logs import format_switch_files
from benchmarks.accuracy.replica_cases.stages import (
    StageError,
    interrupted,
    load,
    remove_results,
    run_worker,
    store,
)

_WORKER = f"{__package__}.worker"


def _run_lab(job: dict, folder: Path) -> dict:
    """Run a lab in real time. It is repeated once if the host's load paused corosync."""
    job = job | {"seed": int(folder.name)}
    try:
        return run_worker(_WORKER, job, folder)
    except StageError as error:
        if interrupted.is_set() or HOST_PAUSE not in str(error):
            raise
        return run_worker(_WORKER, job, folder)


def _write_logs(folder: Path) -> None:
    case, record = draw_case(int(folder.name)), Record.from_json(load(folder, "record"))
    (folder / "journals").mkdir(exist_ok=True)
    for host in case.site.nodes:
        (folder / "journals" / f"{host.name}.json").write_text(
            format_journal(build_journal(case, record, host))
        )
    for name, text in format_switch_files(case, record).items():
        (folder / "input" / name).write_text(text)


def generate(folder: Path) -> dict:
    """Record the lab of the folder's seed unless the folder already contains it, and return the truth."""
    if truth := load(folder, "truth"):
        return truth
    result = _run_lab({}, folder)
    store(folder, "record", result["record"])
    _write_logs(folder)
    return store(folder, "truth", result["truth"])


def _read_archive(path: Path) -> dict[str, bytes]:
    """Return the content of each file by its path below the archive's top folder."""
    with tarfile.open(path) as archive:
        return {member.name.partition("/")[2]: archive.extractfile(member).read() for member in archive}


def _is_log(path: str) -> bool:
    return path.startswith("logs/") or path == "commands/boots.txt"


def _replace_logs(stored: Path, fresh: Path) -> None:
    old, new = _read_archive(stored), _read_archive(fresh)
    files = {path: data for path, data in old.items() if not _is_log(path)}
    files |= {path: data for path, data in new.items() if _is_log(path)}
    manifest = json.loads(old["manifest.json"])
    manifest["items"] = [item for item in manifest["items"] if not _is_log(item["path"])]
    manifest["items"] += [item for item in json.loads(new["manifest.json"])["items"] if _is_log(item["path"])]
    files["manifest.json"] = json.dumps(manifest, indent=1).encode()
    with tarfile.open(stored, "w:gz") as archive:
        for path, data in files.items():
            member = tarfile.TarInfo(f"{stored.name.removesuffix('.tar.gz')}/{path}")
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))


def refresh(folder: Path) -> dict:
    """Write the logs of a stored lab again, and collect them into its existing archives."""
    truth = load(folder, "truth")
    with tempfile.TemporaryDirectory(prefix="mcast-benchmark-") as name:
        run_worker(_WORKER, {"seed": truth["seed"], "record": load(folder, "record")}, Path(name))
        for node in truth["nodes"]:
            (stored,) = folder.glob(f"input/mcast-{node}-*.tar.gz")
            (fresh,) = Path(name).glob(f"input/mcast-{node}-*.tar.gz")
            _replace_logs(stored, fresh)
    _write_logs(folder)
    remove_results(folder)
    return truth


def try_remedies(folder: Path) -> dict:
    """Fire the trigger again in one rebuilt lab per verified remedy."""
    results = [_run_lab({"remedy": remedy}, folder) for remedy in list_verified(load(folder, "answer"))]
    return store(folder, "healing", {"remedies": results})

import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from _mcast.engine.runner.folder import claim, name_of
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.engine.runner.session import run_plan
from _mcast.errors import HostError
from _mcast.plan.types.model import Plan
from _mcast.review.stored_runs import folders as run_folders
from _mcast.review.stored_runs import load


def test_folder_name_contains_scenario_variant_backend_and_seed(make_plan: Callable[..., Plan]) -> None:
    assert name_of(make_plan("as-shipped"), "netns") == "small-as-shipped-netns-7"


@pytest.mark.parametrize(
    ("parent", "is_ignored"), [(".harness", True), (".harness/.tests", True), ("runs", False)]
)
def test_git_ignores_only_the_default_parent(tmp_path: Path, parent: str, is_ignored: bool) -> None:
    folder = claim(tmp_path / parent, "run")
    folder.log.touch()
    folder.release()

    subprocess.run(["git", "init", "-q"], cwd=tmp_path, check=True)
    status = subprocess.check_output(["git", "status", "--porcelain"], cwd=tmp_path, text=True)

    assert status == ("" if is_ignored else f"?? {parent}/\n")


def test_folder_name_uses_end_of_kernel_path(make_plan: Callable[..., Plan]) -> None:
    plan = make_plan("as-shipped")
    assert name_of(plan, "virtual:6.1") == "small-as-shipped-virtual-6.1-7"
    assert name_of(plan, "virtual:/home/me/6.12.1/linux") == "small-as-shipped-virtual-6.12.1-linux-7"
    assert len(name_of(plan, f"virtual:/{'x' * 255}/linux")) < 120


@pytest.mark.parametrize(
    ("stem", "expected"),
    [
        *((f"a{character}b", "a-b") for character in '<>:"\\|?*\r\n\t'),
        (".hidden", "_.hidden"),
        ("AUX.old", "_AUX.old"),
        ("console", "console"),
        ("Zürich 2", "Zürich 2"),
    ],
)
def test_names_are_valid_on_windows_and_in_artifacts(
    make_plan: Callable[..., Plan], stem: str, expected: str
) -> None:
    plan = make_plan(file=Path(f"{stem}.scenario.yaml"))
    assert name_of(plan, "netns") == f"{expected}-good-netns-7"


def test_an_old_folder_with_a_colon_still_opens(make_plan: Callable[..., Plan], tmp_path: Path) -> None:
    outcome = run_plan(RunRequest(plan=make_plan(), backend="fake", parent=tmp_path / "runs"))
    old = outcome.folder.rename(tmp_path / "runs" / "small-good-virtual:6.1-7")

    assert list(run_folders(tmp_path / "runs")) == [old]
    assert load(old).outcome.status is outcome.status


def test_finished_run_folder_is_replaced_completely(tmp_path: Path) -> None:
    first = claim(tmp_path / "runs", "a")
    (first.path / "old").touch()
    first.release()

    second = claim(tmp_path / "runs", "a")

    assert second.path == first.path
    assert list(second.path.iterdir()) == []
    assert [path.name for path in (tmp_path / "runs").iterdir()] == ["a"]
    second.release()


def test_folder_of_active_run_is_not_replaced(tmp_path: Path) -> None:
    first = claim(tmp_path, "a")
    (first.path / "live").touch()

    second = claim(tmp_path, "a")

    assert second.path.name == "a-2"
    assert (first.path / "live").exists()
    first.release()
    second.release()


def test_scenario_files_with_same_name_get_separate_folders(
    make_plan: Callable[..., Plan], tmp_path: Path
) -> None:
    plans = []
    for place in ("here", "there"):
        file = tmp_path / place / "small.scenario.yaml"
        file.parent.mkdir()
        file.write_text("scenario: small\n", encoding="utf-8")
        plans.append(make_plan(file=file))
    requests = [RunRequest(plan=plan, backend="fake", parent=tmp_path / "runs") for plan in plans]

    folders = [run_plan(request).folder for request in (*requests, *requests)]

    names = [folder.name for folder in folders if folder is not None]
    assert names == ["small-good-fake-7", "small-good-fake-7-2"] * 2
    with Pool(jobs=1) as pool:
        for key, request in enumerate(reversed(requests)):
            pool.submit(str(key), request)
        found = [pool.wait(str(key)).folder for key in range(2)]
    assert found == [folders[1], folders[0]]


def test_unwritable_location_error_includes_hint(tmp_path: Path) -> None:
    (tmp_path / "file").touch()

    with pytest.raises(HostError, match="--folder"):
        claim(tmp_path / "file", "a")

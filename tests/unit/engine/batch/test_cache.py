"""What was answered is not asked again, and whatever happens to the cache costs time alone."""

import pytest

from _mcast.caches import folder as folder_of
from _mcast.engine.batch import cache
from _mcast.engine.batch.cache import Cache
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner.predict import predict
from _mcast.testing.what_if.answer import answers

AXES = ("seed=1..6", "switches.*.querier=on,off", "traffic.totem.start=0s,400s")
PREDICTED = 12


@pytest.fixture(autouse=True)
def _all_is_kept(monkeypatch):
    monkeypatch.setattr(cache, "CACHE_AFTER_S", -1.0)


@pytest.fixture
def folder(tmp_path):
    return tmp_path / "kept"


@pytest.fixture
def answered(ask, monkeypatch):
    """Return the rows that a new command has, and how many of them it had to predict."""

    def run(folder):
        asked = []
        monkeypatch.setattr(
            "_mcast.engine.runner.predict.predict",
            lambda plan, **_: asked.append(plan) or predict(plan),
        )
        rows = list(answers(ask(*AXES), by=Batch(jobs=1, cache=Cache(folder))))
        return rows, sum(bool(plan.expectations) for plan in asked)  # a continued run has no expectations

    return run


@pytest.fixture
def right(ask):
    return list(answers(ask(*AXES), jobs=1))


def test_cached_predictions_are_not_recomputed(answered, folder, right):
    assert answered(folder) == (right, PREDICTED)
    assert answered(folder) == (right, 0)
    assert len(list(folder.iterdir())) == PREDICTED


@pytest.mark.slow
def test_cache_entries_from_other_harness_version_are_ignored(answered, folder, right, monkeypatch):
    answered(folder)

    monkeypatch.setattr(cache, "identity", lambda: "another one")

    assert answered(folder) == (right, PREDICTED)
    assert answered(folder) == (right, 0)


@pytest.mark.slow
@pytest.mark.parametrize(
    "damage",
    [
        lambda kept: b"",
        lambda kept: kept[:-1],
        lambda kept: kept[:40] + bytes([kept[40] ^ 1]) + kept[41:],
        lambda kept: b"not by us",
    ],
    ids=["empty", "cut short", "one bit", "another file"],
)
def test_corrupt_cache_entry_is_recomputed(answered, folder, right, damage):
    answered(folder)
    for file in folder.iterdir():
        file.write_bytes(damage(file.read_bytes()))

    assert answered(folder) == (right, PREDICTED)
    assert answered(folder) == (right, 0)


def test_unwritable_cache_folder_is_reported_once(ask, tmp_path, right):
    (tmp_path / "file").touch()
    unwritable = Cache(tmp_path / "file" / "kept")

    assert list(answers(ask(*AXES), by=Batch(jobs=1, cache=unwritable))) == right
    assert unwritable.trouble == f"{tmp_path}/file/kept: Not a directory"


@pytest.mark.slow
def test_oldest_entries_are_evicted_during_concurrent_use(ask, folder, right, monkeypatch):
    monkeypatch.setattr(cache, "MAX_BYTES", 6 * 4096)
    commands = [answers(ask(*AXES), by=Batch(jobs=1, cache=Cache(folder))) for _ in range(3)]

    assert list(zip(*commands, strict=True)) == list(zip(right, right, right, strict=True))
    assert 3 <= len(list(folder.iterdir())) <= 6


def test_cache_is_stored_in_user_cache_folder(monkeypatch, tmp_path):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert folder_of("predictions") == tmp_path / "multicast-harness" / "predictions"


@pytest.mark.parametrize("value", ["relative", "~/cache", ""])
def test_cache_home_that_is_not_absolute_is_ignored(monkeypatch, tmp_path, value):
    monkeypatch.setenv("XDG_CACHE_HOME", value)
    monkeypatch.setenv("HOME", str(tmp_path))

    assert folder_of("predictions") == tmp_path / ".cache" / "multicast-harness" / "predictions"


@pytest.mark.parametrize("home", [None, "", "relative"])
def test_cache_of_user_without_home_is_not_in_the_current_folder(monkeypatch, home):
    def find_no_user(uid):
        raise KeyError(uid)

    monkeypatch.setattr("pwd.getpwuid", find_no_user)
    monkeypatch.delenv("XDG_CACHE_HOME", raising=False)
    monkeypatch.delenv("HOME", raising=False)
    if home is not None:
        monkeypatch.setenv("HOME", home)

    assert folder_of("predictions").as_posix() == "/nonexistent/multicast-harness/predictions"

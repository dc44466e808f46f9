"""The bytecode cache for generated dataclass methods."""

import dataclasses
import sys

import pytest
from multicast_harness._internal.cli import dataclass_cache
from multicast_harness._internal.cli.dataclass_cache import cached_dataclasses


@pytest.fixture
def path(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    return tmp_path / "cache.marshal"


def define(path, default=1):
    with cached_dataclasses(path):
        return dataclasses.make_dataclass("Point", ["x", ("y", int, default)], frozen=True, slots=True)


def test_the_second_start_compiles_nothing_and_keeps_its_own_defaults(path, monkeypatch):
    assert define(path)(0).y == 1
    monkeypatch.setattr(dataclass_cache, "compile", pytest.fail, raising=False)
    point = define(path, default=2)
    assert (repr(point(0)), point(0) == point(0, 2)) == ("Point(x=0, y=2)", True)
    with pytest.raises(dataclasses.FrozenInstanceError):
        point(0).x = 1
    assert "exec" not in vars(dataclasses)


@pytest.mark.parametrize("damage", [lambda data: b"", lambda data: data[:-9], lambda data: b"xx" + data[2:]])
def test_a_damaged_cache_is_replaced(path, damage):
    define(path)
    entries = dataclass_cache._read(path)
    path.write_bytes(damage(path.read_bytes()))
    assert define(path)(0).y == 1
    assert dataclass_cache._read(path).keys() == entries.keys() != set()


def test_a_cache_that_cannot_be_written_is_not_an_error(path):
    assert define(path / "missing" / "cache.marshal")(0).y == 1


def test_nothing_is_written_if_python_may_not_write_bytecode(path, monkeypatch):
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    define(path)
    assert not list(path.parent.iterdir())

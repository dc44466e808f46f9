"""A saved fault schedule is decoded like every other file of the user."""

import pytest

from _mcast.errors import ArgumentError
from _mcast.search.faults.nemesis import Experiment

SCHEDULE = '{"seed": 7, "duration_s": 2, "faults": []}'


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_schedule_is_read_in_each_supported_encoding(tmp_path, encoding):
    file = tmp_path / "schedule.json"
    file.write_text(SCHEDULE, encoding=encoding)

    assert Experiment.read(file).seed == 7


@pytest.mark.parametrize("data", [SCHEDULE.encode("utf-32"), b"\xff"], ids=["utf-32", "invalid bytes"])
def test_error_for_another_encoding_names_utf_8(tmp_path, data):
    file = tmp_path / "schedule.json"
    file.write_bytes(data)

    with pytest.raises(ArgumentError, match="UTF-8"):
        Experiment.read(file)

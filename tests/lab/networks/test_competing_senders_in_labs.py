"""A stream on an overloaded port loses datagrams, whether or not it starts with its competitor."""

from dataclasses import replace

import pytest

from _mcast.analysis.observations.history import History
from _mcast.review.runs import observe
from support.scenarios.overloaded_port import overloaded_port
from support.scenarios.predicted import plan_of

pytestmark = pytest.mark.lab


@pytest.mark.parametrize("start", ["0s", "1ms"])
@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_overloaded_port_drops_a_part_of_the_slow_stream(tmp_path, monkeypatch, request, backend, start):
    if backend == "virtual":
        request.getfixturevalue("kernel")
    monkeypatch.chdir(tmp_path)
    plan = replace(plan_of(tmp_path, overloaded_port(start=start)), speed=2.0)
    control, camera = plan.streams

    history = History(observe(plan, backend), plan)

    assert 5 <= history.flow(control.number, "base").heard["arm"].count(0) <= 80
    assert camera.number in max(history.queue_loads, key=lambda load: load.dropped).streams

"""The lab of a test runs its scenario's timeline, and rejects the parts of a scenario that it cannot run."""

import pytest

from _mcast.errors import ScenarioError
from multicast_harness import LabFailure, open_lab, scenario_from_data

pytestmark = pytest.mark.lab

DATA = {
    "network": {"switches": {"sw1": {"profile": "unmanaged"}}, "nodes": {"n": {"count": 3, "on": "sw1"}}},
    "traffic": {"feed": {"group": "239.1.1.1", "senders": "n1", "rate": "10/s"}},
}
JOIN = {"node": "n2", "stream": "feed"}


@pytest.fixture
def opened(tmp_path, request):
    def open_with(backend="netns", **sections):
        if backend == "virtual":
            request.getfixturevalue("kernel")
        scenario = scenario_from_data(DATA | sections)
        return open_lab(scenario, backend=backend, directory=tmp_path, folder=tmp_path)

    return open_with


@pytest.mark.parametrize("backend", ["netns", "virtual"])
def test_outage_in_the_timeline_fails_an_expectation(opened, backend):
    timeline = [{"at": "0s", "join": JOIN}, {"at": "2s", "link_down": "n2"}]
    with opened(backend, timeline=timeline, expect=[{"deliver": "feed", "result": "all"}]) as lab:
        lab.start_traffic("feed")
        lab.do(link_down="n3")
        with pytest.raises(LabFailure, match="has been down since 2"):
            lab.expect(deliver="feed", to="n2", result="all", until="3s")
        assert lab.assumptions == ()


def test_open_window_does_not_extend_to_a_later_step(opened):
    with opened("virtual", timeline=[{"at": "0s", "join": JOIN}, {"at": "300s", "link_down": "n2"}]) as lab:
        lab.start_traffic("feed")
        lab.expect(deliver="feed", result="all")
        assert lab.now < 10


def test_step_that_conflicts_with_the_timeline_is_rejected(opened):
    with (
        opened(timeline=[{"at": "300s", "join": JOIN}]) as lab,
        pytest.raises(ScenarioError, match="conflicts"),
    ):
        lab.do(join=JOIN)


@pytest.mark.parametrize(
    ("sections", "remedy"),
    [
        ({"programs": {"app": {"run": ["cat"]}}}, "programs: null"),
        ({"timeline": [{"at": "1s", "leave": JOIN}]}, "timeline: null"),
        (
            {"traffic": {"ring": {"corosync": "n"}}, "timeline": [{"at": "9s", "stop_corosync": "n1"}]},
            "timeline: null",
        ),
    ],
)
def test_part_that_a_test_cannot_run_is_rejected(opened, sections, remedy):
    with pytest.raises(ScenarioError, match=remedy), opened(**sections):
        pass

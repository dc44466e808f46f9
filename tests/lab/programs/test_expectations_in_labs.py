"""A test sends the scenario's streams and evaluates expectations, which pass only on evidence."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.engine.mininet import MininetBackend
from _mcast.errors import HostError
from _mcast.testing.fixture import expectations, record_summary
from multicast_harness import LabFailure, StepError, open_lab, scenario_from_data

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("user-programs")]

GROUP = "239.1.2.3"
DATA = {
    "network": {
        "switches": {
            "sw1": {"profile": "class-c", "querier": {"query_interval": "20s", "max_response": "1s"}}
        },
        "routers": {"r1": {"on": "sw1", "querier": "off"}},
        "nodes": {"n": {"count": 3, "on": "sw1"}},
    },
    "traffic": {
        "video": {"group": GROUP, "senders": "n1", "receivers": "n2", "rate": "10/s"},
        "pings": {"mesh": "n", "group": "239.1.2.4", "port": 4320},
    },
}


@pytest.fixture
def opened(tmp_path, request):
    def open_in(backend, data=DATA):
        if backend == "virtual":
            request.getfixturevalue("kernel")
        return open_lab(scenario_from_data(data), backend=backend, directory=tmp_path, folder=tmp_path)

    return open_in


@pytest.fixture
def lab(opened):
    with opened("virtual") as running:
        running.do(join={"node": "n2", "stream": "video"})
        running.sleep(1)
        running.start_traffic("video")
        yield running


def holds(lab, **entry):
    try:
        lab.expect(**entry)
    except LabFailure as failure:
        assert "inconclusive" not in str(failure)
        return False
    return True


@pytest.mark.parametrize("backend", ["netns", "mininet", "virtual"])
def test_delivery_follows_the_steps_on_every_backend(opened, backend):
    if backend == "mininet":
        try:
            MininetBackend().check_host()
        except HostError as error:
            pytest.skip(str(error))
    with opened(backend) as lab:
        lab.do(join={"node": "n2", "stream": "video"})
        lab.start_traffic()
        lab.expect(heals="video", within="2s")
        lab.do(link_down="n2")
        lab.expect(deliver="video", result="none", until=1)
        with pytest.raises(LabFailure, match=r"STOP .*n2|STOP +sw1"):
            lab.expect(deliver="video", result="all", until=1)


@pytest.mark.parametrize(
    ("right", "wrong"),
    [
        ({"deliver": "video", "result": "all"}, {"deliver": "video", "result": "none"}),
        (
            {"deliver": "video", "to": "n3", "result": "none"},
            {"deliver": "video", "to": "n3", "result": "all"},
        ),
        ({"silence": "video", "at_most": 0.2}, {"silence": "video", "at_least": "0.5s"}),
        (
            {"load": "n3", "stream": "video", "at_most": "0%"},
            {"load": "n3", "stream": "video", "at_least": "1%"},
        ),
        ({"switch": "sw1", "groups": {GROUP: ["n2"]}}, {"switch": "sw1", "groups": {GROUP: ["n2", "n3"]}}),
        (
            {"queries": "n3", "until": "1m", "count": {"at_least": 3}},
            {"queries": "n3", "until": 60, "count": 0},
        ),
    ],
    ids=["deliver", "named-receiver", "silence", "load", "switch", "queries"],
)
def test_each_kind_distinguishes_right_from_wrong(lab, right, wrong):
    assert (holds(lab, **right), holds(lab, **wrong)) == (True, False)


def test_router_reports_its_elected_querier(lab):
    lab.do(start_querier="r1")
    assert holds(lab, router="r1", at=30, querier=str(lab.tables("sw1").querier))
    assert not holds(lab, router="r1", querier="none")


def test_times_count_from_since_and_an_open_window_ends_now(lab):
    began = lab.now
    lab.sleep(20)
    lab.do(link_down="n2")
    lab.sleep(10)
    assert holds(lab, deliver="video", result="all", since=began, until=19)
    assert holds(lab, stops="video", between=["19s", "21s"], since=began)
    assert not holds(lab, stops="video", between=[5, 10], since=began)
    assert not holds(lab, deliver="video", result="all", since=began)
    lab.do(link_up="n2")
    assert not holds(lab, heals="video", within=5, since=began)
    assert holds(lab, heals="video", within=25)


def test_old_lab_evaluates_recent_and_early_periods(lab, monkeypatch):
    monkeypatch.setattr(expectations, "_MAX_REPLAY_STEPS", 0)
    monkeypatch.setattr(record_summary, "_MIN_RECENT", 20)
    began = lab.now
    for _ in range(14):
        lab.do(link_down="n2")
        lab.expect(deliver="video", result="none", until=1)
        lab.do(link_up="n2")
        lab.expect(heals="video", within="25s")
    assert lab.tables("sw1").groups == {GROUP: ("p2",)}
    assert not holds(lab, heals="video", within="25s", since=began)
    assert holds(lab, deliver="video", result="none", since=began, until=1)
    lab.do(link_down="n2")
    assert not holds(lab, deliver="video", result="all")
    assert "step" in lab.describe()


def test_count_of_queries_includes_the_query_of_a_step_after_since(lab):
    began = lab.now
    lab.do(start_querier="r1")
    assert holds(lab, queries="n3", source="r1", since=began, until=1, count=1)


def test_restarted_stream_keeps_its_schedule(lab):
    began = lab.now
    lab.sleep(5)
    lab.stop_traffic("video")
    assert holds(lab, deliver="video", result="all", since=began, until=5)
    lab.sleep(7.03)
    lab.start_traffic("video")
    assert holds(lab, deliver="video", result="all")
    with pytest.raises(StepError, match="not sent throughout"):
        lab.expect(deliver="video", to="n3", result="none", since=began)


def test_datagrams_on_a_slow_link_are_not_counted_as_lost(lab):
    lab.do(impair={"between": ["sw1", "n2"], "delay": "5s"})
    assert not holds(lab, deliver="video", result="none", until=1)
    assert holds(lab, deliver="video", result="all", until=1)


def test_unicast_of_a_mesh_is_sent_only_on_request(lab):
    assert ":4321 " not in lab.nodes["n3"].run("ss", "-uan").stdout
    lab.start_traffic("pings")
    assert ":4321 " in lab.nodes["n3"].run("ss", "-uan").stdout
    assert holds(lab, deliver="pings", by="unicast", result="all")
    lab.do(link_down="n3")
    assert not holds(lab, deliver="pings", by="unicast", result="all")


def test_entries_without_evidence_are_rejected(opened):
    with opened("virtual") as lab:
        for entry, message in [
            ({"deliver": "video", "result": "all"}, r"no host ever joins(?s:.*)do\(join="),
            ({"deliver": "video", "to": "n2", "result": "none"}, r'start_traffic\("video"\)'),
            ({"deliver": "vdeo", "to": "n2", "result": "none"}, 'did you mean "video"'),
            ({"queries": "n1", "count": 0}, "period is missing"),
            ({"prints": "app", "line": "ready"}, "wait_for"),
            ({"result": "all"}, "kind of the expectation"),
            ({"switch": "sw1", "querier": "none", "since": 99}, "not in the past"),
            ({"switch": "sw1", "querier": "none", "at": "3"}, "unit"),
        ]:
            with pytest.raises(StepError, match=message):
                lab.expect(**entry)


def test_assumptions_of_a_verdict_become_those_of_the_lab(opened):
    network = {"switches": {"sw1": {"profile": "juniper-ex"}}, "nodes": DATA["network"]["nodes"]}
    accept = [{"code": "profile-value", "subject": "juniper-ex", "why": "measured"}]
    with opened("virtual", {**DATA, "network": network, "accept": accept}) as lab:
        lab.start_traffic("video")
        assert not lab.assumptions
        lab.expect(deliver="video", to="n3", result="none")
        assert AssumptionCode.PROFILE_VALUE in {item.code for item in lab.assumptions}


def test_recovery_of_a_stream_that_was_never_interrupted_is_unverified(lab):
    lab.do(link_down="n3")
    lab.sleep(5)
    lab.do(link_up="n3")
    with pytest.raises(LabFailure, match="untested-recovery"):
        lab.expect(heals="video", within="3s")


def test_expectation_that_the_model_fails_with_another_default_is_unverified(opened):
    network = {"switches": {"sw1": {"profile": "cisco-catalyst"}}, "nodes": DATA["network"]["nodes"]}
    traffic = {"video": {**DATA["traffic"]["video"], "rate": "1/s"}}
    with opened("virtual", {"network": network, "traffic": traffic}) as lab:
        lab.do(join={"node": "n2", "stream": "video"})
        lab.start_traffic("video")
        lab.sleep(1)
        with pytest.raises(LabFailure, match="cisco-catalyst/flood_until"):
            lab.expect(deliver="video", result="all", until="300s")


def test_latency_is_checked_in_virtual_time(opened):
    nodes = {"n": {"count": 3, "on": "sw1", "impair": {"delay": "2ms"}}}
    with opened("virtual", DATA | {"network": DATA["network"] | {"nodes": nodes}}) as lab:
        lab.do(join={"node": "n2", "stream": "video"})
        lab.sleep(1)
        lab.start_traffic("video")
        lab.expect(
            deliver="video", result="all", latency={"at_most": 0.004}, jitter={"at_most": "50us"}, reordered=0
        )
        lab.expect(silence="video", at_most="100ms")
        with pytest.raises(LabFailure, match="delay 2 ms"):
            lab.expect(deliver="video", result="all", latency={"at_most": "3ms"})


def test_expectation_waits_for_the_datagrams_in_a_queueing_discipline(lab):
    lab.nodes["n1"].run("tc", "qdisc", "add", "dev", "eth0", "root", "netem", "delay", "3s")
    assert not holds(lab, deliver="video", result="none", until="1s")
    assert holds(lab, deliver="video", result="all", until="1s", latency={"at_least": 3, "at_most": 3})


def test_lab_in_real_time_rejects_a_latency_that_it_cannot_measure(opened):
    with opened("netns") as lab, pytest.raises(StepError, match="too fine"):
        lab.expect(deliver="video", to="n2", result="all", latency={"at_most": "3ms"})

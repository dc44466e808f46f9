"""The first stage of a calibration, on veth pairs that lead to a Linux bridge."""

from random import Random

import pytest

from _mcast.engine.netns.external.cabling_check import check_cabling
from _mcast.engine.netns.external.survey import Survey
from _mcast.engine.netns.linux.userns import has_capabilities
from _mcast.errors import ArgumentError
from _mcast.net.protocols.dialect import is_general_query
from _mcast.testing.calibration.bench import Bench
from _mcast.testing.calibration.driver import run_procedure
from _mcast.testing.calibration.procedure import Procedure, Stage
from support.fakes.staging_switch import bench, unchecked_ports

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(not has_capabilities(), reason="needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN"),
]


def survey_of(ports):
    return Survey(lambda _: False, [port.mac for port in ports.values()])


@pytest.mark.quick
def test_host_that_appears_while_listening_stops_the_run_at_once():
    broadcast = b"\xff" * 6 + bytes.fromhex("020000000099 88b5") + bytes(46)
    with (
        bench(ports=4, bridge="mcast_snooping 1"),
        unchecked_ports(["e1", "e2", "e3", "e4"]) as ports,
    ):
        check_cabling([list(ports.values())], limit_s=30)
        other_host = ports.pop("e4")
        procedure = Procedure(Bench({name: port.mac for name, port in ports.items()}, Random(0)), 1.0)

        def send_broadcast():
            assert procedure.stage is Stage.LISTENING
            other_host.send(broadcast)

        with pytest.raises(ArgumentError, match="other hosts: 02:00:00:00:00:99"):
            run_procedure(procedure, ports, survey=survey_of(ports), on_progress=send_broadcast)
        relayed = []
        while frames := list(other_host.frames()):
            relayed += frames
    assert procedure.observations.quiet is None
    assert relayed
    assert not any(is_general_query(frame.data) for frame in relayed)


@pytest.mark.quick
@pytest.mark.parametrize(
    ("fault", "problem"),
    [
        (lambda made, _: made.on_switch("link set s2 down", "link set s2 up"), "e2 lost its carrier"),
        (lambda made, _: made.on_host("link del e2"), "e2 no longer exists"),
        (lambda _, ports: ports["e2"].send(bytes(2000)), "1 frames on e2 exceeded the interface's MTU"),
    ],
)
def test_local_fault_stops_the_run_before_it_affects_an_observation(fault, problem):
    with bench(bridge="mcast_snooping 1") as made, unchecked_ports(["e1", "e2", "e3"]) as ports:
        procedure = Procedure(Bench({name: port.mac for name, port in ports.items()}, Random(0)), 1.0)
        run_procedure(procedure, ports, survey=survey_of(ports), on_progress=lambda: fault(made, ports))
    assert procedure.observations.problems == [f"stopped while {Stage.LISTENING.value}: {problem}"]
    assert (procedure.is_finished, procedure.observations.quiet) == (False, None)

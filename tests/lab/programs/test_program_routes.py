"""The lab does not route in place of a program, and reports the routes and addresses that it has chosen."""

import sys

import pytest

from _mcast.assumptions import AssumptionCode
from multicast_harness import open_lab, scenario_from_data

pytestmark = pytest.mark.lab

CONNECT = "import socket, sys; socket.create_connection((sys.argv[1], 9), timeout=2)"


def nics(*places):
    interfaces = (dict(zip(("on", "address"), place.split(), strict=False)) for place in places)
    return {"nics": {f"eth{number}": interface for number, interface in enumerate(interfaces)}}


def chain(*, has_subnets=True, **settings):
    def device(*places):
        return nics(*(place if has_subnets else place.split()[0] for place in places))

    return {
        "nodes": {"a": device("sw1 10.1.0.10/24"), "b": device("sw3 10.3.0.10/24")},
        "routers": {
            "r1": device("sw1 10.1.0.1/24", "sw2 10.2.0.1/24") | settings,
            "r2": device("sw2 10.2.0.2/24", "sw3 10.3.0.1/24") | settings,
        },
    }


@pytest.fixture
def opened(tmp_path):
    def open_network(network):
        network = {"switches": {"sw": {"count": 3, "profile": "unmanaged"}}, **network}
        scenario = scenario_from_data({"scenario": "routes", "network": network})
        return open_lab(scenario, backend="netns", directory=tmp_path, folder=tmp_path)

    return open_network


def reaches(lab, source, target):
    result = lab.nodes[source].run(sys.executable, "-IS", "-c", CONNECT, target, check=False)
    return "ConnectionRefusedError" in result.stderr


def codes(lab):
    return {(item.code, *dict(item.parameters).values()) for item in lab.assumptions}


def test_router_without_unicast_routes_forwards_only_along_added_routes(opened):
    with opened(chain(unicast_routes="off")) as lab:
        assert not reaches(lab, "a", "b")
        lab.routers["r1"].run("ip", "route", "add", "10.3.0.0/24", "via", "10.2.0.2")
        lab.routers["r2"].run("ip", "route", "add", "default", "via", "10.2.0.1")
        assert reaches(lab, "a", "b")
        assert not codes(lab)


def test_program_on_a_router_with_static_routes_causes_an_assumption(opened):
    with opened(chain()) as lab:
        assert reaches(lab, "a", "b")
        assert not codes(lab)
        lab.routers["r1"].run("ip", "route", "add", "blackhole", "10.3.0.0/24", "metric", 20)
        assert not reaches(lab, "a", "b")
        assert codes(lab) == {(AssumptionCode.LAB_ROUTES, "r1")}
        assert "unicast_routes: off" in lab.describe()


def test_default_addresses_are_routed_and_a_missing_subnet_is_reported(opened):
    with opened(chain(has_subnets=False)) as lab:
        assert reaches(lab, "a", "b")
        assert not codes(lab)
        lab.routers["r2"].run("true")
        assert codes(lab) == {(AssumptionCode.LAB_ROUTES, "r2"), (AssumptionCode.MISSING_SUBNET, "r2")}
        assert '"address"' in lab.describe()


def test_hosts_with_and_without_subnets_reach_each_other(opened):
    network = chain()
    network["nodes"] |= {"near": nics("sw1"), "far": nics("sw3"), "middle": nics("sw2 10.2.0.10/24")}
    with opened(network) as lab:
        pairs = [(source, target) for source in lab.nodes for target in lab.nodes if source < target]
        assert [pair for pair in pairs if not reaches(lab, *pair)] == []


def test_node_in_the_wrong_network_is_unreachable(opened):
    network = chain()
    network["nodes"]["b"] = nics("sw2 10.3.0.10/24")
    with opened(network) as lab:
        assert not reaches(lab, "a", "b")

"""FRR keeps a group alive as the IGMP querier, routes it with PIM-SM, and reroutes it after a failure."""

import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.needs("/usr/lib/frr/pimd", "ip")

# FRR needs its own user and a kernel with PIM-SM. The kernel for virtual time provides both on every host.
one_subnet = pytest.mark.mcast_lab("one-subnet.scenario.yaml", backend="virtual")
two_subnets = pytest.mark.mcast_lab("two-subnets.scenario.yaml", backend="virtual")
triangle = pytest.mark.mcast_lab("triangle.scenario.yaml", backend="virtual")

GROUP = "239.1.2.3"
CONFIG = Path(__file__).with_name("frr.conf").read_text()
both_streams = pytest.mark.parametrize("address", [GROUP, "10.3.0.10"], ids=["multicast", "unicast"])


def start_frr(host, config=CONFIG):
    """Start the daemons, and then load frr.conf into them, as FRR's service does."""
    for daemon in ("zebra", "ospfd", "pimd"):
        program = host.start(f"/usr/lib/frr/{daemon}", "--log=stdout", files={"/etc/frr/frr.conf": config})
        program.wait_for("starting", within=10)
    host.run("vtysh", "--boot")


def start_stream(lab, address=GROUP):
    """Start the receiver and the sender, and return the receiver."""
    receiver = lab.nodes["receiver"].start(sys.executable, "-S", "stream.py", "receive", address)
    receiver.wait_for("listening", within=10)
    lab.nodes["sender"].start(sys.executable, "-S", "stream.py", "send", address)
    return receiver


@one_subnet
def test_the_stream_stops_without_a_querier(mcast_lab):
    receiver = start_stream(mcast_lab)
    mcast_lab.sleep(330)
    assert 240 < receiver.lines("received")[-1].at < 290


@one_subnet
def test_pimd_as_querier_keeps_the_stream_alive(mcast_lab):
    start_frr(mcast_lab.nodes["gateway"])
    receiver = start_stream(mcast_lab)
    mcast_lab.sleep(330)
    assert receiver.lines("received", since=320)
    assert mcast_lab.tables("sw1").router_ports


@two_subnets
def test_nothing_is_routed_if_one_router_lacks_the_rendezvous_point(mcast_lab):
    start_frr(mcast_lab.routers["r1"])
    start_frr(mcast_lab.routers["r2"], CONFIG.replace("ip pim rp", "! ip pim rp"))
    receiver = start_stream(mcast_lab)
    mcast_lab.sleep(90)
    assert "Iif: eth0" in mcast_lab.routers["r1"].run("ip", "mroute").stdout  # the stream reaches r1
    assert not receiver.lines("received")


@two_subnets
def test_stream_is_routed_if_both_routers_have_the_rendezvous_point(mcast_lab):
    for router in mcast_lab.routers.values():
        start_frr(router)
    receiver = start_stream(mcast_lab)
    mcast_lab.sleep(90)
    assert receiver.lines("received from 10.1.0.10", since=80)


@triangle
@both_streams
def test_stream_recovers_after_a_silent_link_failure(mcast_lab, address):
    for router in mcast_lab.routers.values():
        start_frr(router)
    receiver = start_stream(mcast_lab, address)
    receiver.wait_for("received", within=120)
    mcast_lab.sleep(15)  # OSPF converges on all three links

    mcast_lab.do(silence={"between": ["r3.eth2", "sw13"]})  # the link keeps its carrier
    failed_at = mcast_lab.now
    assert receiver.lines("received", since=failed_at - 2)
    resumed = mcast_lab.wait_until(lambda: receiver.lines("received", since=failed_at + 1), within=60)
    outage = resumed[0].at - failed_at
    print(f"outage: {outage:.1f} s")
    assert 29 <= outage <= 45  # OSPF waits 40 s after the last hello, and sends a hello every 10 s


@triangle
@both_streams
def test_nothing_is_routed_if_one_router_is_in_the_wrong_ospf_area(mcast_lab, address):
    start_frr(mcast_lab.routers["r1"])
    start_frr(mcast_lab.routers["r2"])
    start_frr(mcast_lab.routers["r3"], CONFIG.replace("area 0", "area 1"))
    start_stream(mcast_lab, address).never_prints("received", within=120)
    assert "10.1.0.0/24" in mcast_lab.routers["r2"].run("ip", "route").stdout  # OSPF works in area 0

"""Probe tools in labs: by our own programs and by those that are installed, through and through."""

import shutil
import socket
import time
from ipaddress import IPv4Address

import pytest

from _mcast.engine.netns.workloads import builtin_probe
from _mcast.engine.runner.backends import first_available
from _mcast.plan.types.implementations import Made
from _mcast.plan.workloads.mcfirst import PlanMcfirst
from _mcast.plan.workloads.ssmping import PlanAsmping, PlanSsmping
from tests.lab.tool_plans import SNOOPS, Run, asmping, tool

pytestmark = pytest.mark.lab

PAIRS = [(a, b) for a in ("n1", "n2", "n3") for b in ("n1", "n2", "n3") if a != b]
NEEDS_SSMPING = pytest.mark.skipif(shutil.which("asmping") is None, reason="apt-get install ssmping")


# --- omping -----------------------------------------------------------------------------------------------


@pytest.mark.parametrize("mode", ["asm", "ssm", "ipbc"])
def test_omping_between_three_nodes(tmp_path, mode):
    group = {"group": None} if mode == "ssm" else {}
    run = Run(tmp_path, tool(count=5, period_s=0.1, mode=mode, **group), duration="3s")
    for cast in ("unicast", "broadcast" if mode == "ipbc" else "multicast"):
        assert run.figures(cast) == dict.fromkeys(PAIRS, (5, 5)), cast
        for host, peer in PAIRS:
            answers = run.of("tool-answered", host=host, peer=peer, cast=cast)
            assert sum(one["count"] for one in answers) == 5
            assert {one["distance"] for one in answers} == {0}
    ends = {one["host"]: one["status"] for one in run.of("tool-ended")}
    assert ends == {"n1": 0, "n2": 0, "n3": 0}
    members = [(one["node"], one["joined"]) for one in run.of("membership", stream=7)]
    if mode != "ipbc":
        assert sorted(members) == sorted((node, joined) for node in ends for joined in (True, False))


def test_multicast_stops_and_unicast_continues_without_querier(tmp_path):
    """A class C switch forgets its members 260 s after their one report."""
    never_late = first_available(("virtual", "netns"))
    run = Run(tmp_path, tool(stop_s=320.0), backend=never_late, speed=100, duration="330s", switch=SNOOPS)
    for host, peer in PAIRS:
        sent, received = run.figures("unicast")[host, peer]
        assert sent > 300
        assert sent - received in (0, 1), "the last answer may be under way when the tool is stopped"
        assert run.figures("multicast")[host, peer][1] < sent - 50
        last_s = max(one["last_s"] for one in run.of("tool-answered", host=host, peer=peer, cast="multicast"))
        assert 255 <= last_s <= 275, (host, peer)


def test_tool_sends_requests_only_between_start_and_stop_times(tmp_path):
    run = Run(tmp_path, tool(start_s=2.0, stop_s=6.0, period_s=0.5), duration="12s", speed=2)
    assert {one["status"] for one in run.of("tool-ended")} == {0}
    times = [one["at_s"] for one in run.of("tool-asked")]
    assert times
    assert min(times) >= 2.0
    assert max(times) <= 6.0 + 1.0


def test_tool_continues_after_node_restart(tmp_path):
    run = Run(
        tmp_path,
        tool(count=20, period_s=0.2),
        steps="{at: 2s, restart_node: n2}",
        duration="9s",
        n3=", host: {version: 2}",
    )
    assert {one["status"] for one in run.of("tool-ended")} == {0}
    for pair in PAIRS:
        sent, received = run.figures("unicast")[pair]
        assert sent == 20
        assert received >= 15, pair


def test_emulated_host_reports_groups_joined_by_tool(tmp_path):
    """Its kernel is mute: without the machine's reports the switch would keep the group from it."""
    run = Run(tmp_path, tool(count=20, period_s=0.1), duration="5s", switch=SNOOPS, n3=", host: {version: 2}")
    for pair in PAIRS:
        assert run.figures("multicast")[pair][1] >= 18, pair
    learned = run.of("table", switch="sw1", group="239.192.77.1", present=True)
    assert {one["port"] for one in learned} == {"p1", "p2", "p3"}


def test_only_node_that_drops_multicast_reports_loss(tmp_path):
    deaf = ', firewall: {iptables: ["-A INPUT -d 224.0.0.0/4 -p udp -j DROP"]}'
    run = Run(tmp_path, tool(count=5, period_s=0.1), duration="3s", n3=deaf)
    for host, peer in PAIRS:
        assert run.figures("unicast")[host, peer] == (5, 5)
        assert run.figures("multicast")[host, peer] == (5, 0 if host == "n3" else 5)


# --- ssmping, asmping -------------------------------------------------------------------------------------


def compared(run, cast, *numbers):
    """The figures of tools, without their round trips."""
    found = []
    for number in numbers:
        (one,) = run.of("tool-figures", tool=number, cast=cast)
        found.append({key: one[key] for key in ("host", "sent", "received", "duplicates", "first")})
    return found


@NEEDS_SSMPING
@pytest.mark.parametrize("kind", [PlanAsmping, PlanSsmping])
def test_native_and_installed_tools_interoperate(tmp_path, kind):
    """Each asks a server of the other kind, so that both speak with both."""
    ours = asmping(Made.NATIVE, 7, "n2", "n1", kind=kind, count=5)
    theirs = asmping(Made.SYSTEM, 8, "n2", "n3", kind=kind, count=5)
    ours_of_theirs = asmping(Made.NATIVE, 9, "n1", "n3", kind=kind, count=5)
    theirs_of_ours = asmping(Made.SYSTEM, 10, "n3", "n1", kind=kind, count=5)
    run = Run(tmp_path, ours, theirs, ours_of_theirs, theirs_of_ours, duration="8s")
    for cast in ("unicast", "multicast"):
        for one in compared(run, cast, 7, 8, 9, 10):
            assert (one["sent"], one["received"], one["duplicates"], one["first"]) == (5, 5, 0, 1)
        for number, peer in ((7, "n1"), (8, "n3"), (9, "n3"), (10, "n1")):
            answers = run.of("tool-answered", tool=number, cast=cast)
            assert sum(one["count"] for one in answers) == 5
            assert {one["peer"] for one in answers} == {peer}
    assert {one["status"] for one in run.of("tool-ended") if one["host"] == "n2"} == {0}


@NEEDS_SSMPING
def test_native_and_installed_tools_report_blocked_group_identically(tmp_path):
    deaf = ', firewall: {iptables: ["-A INPUT -d 224.0.0.0/4 -p udp -j DROP"]}'
    ours = asmping(Made.NATIVE, 7, "n3", "n1", count=3)
    theirs = asmping(Made.SYSTEM, 8, "n3", "n2", count=3)
    run = Run(tmp_path, ours, theirs, duration="6s", n3=deaf)
    first, second = compared(run, "multicast", 7, 8)
    assert first == second == {"host": "n3", "sent": 3, "received": 0, "duplicates": 0, "first": None}
    first, second = compared(run, "unicast", 7, 8)
    assert first == second == {"host": "n3", "sent": 3, "received": 3, "duplicates": 0, "first": 1}
    assert [one["status"] for one in run.of("tool-ended", host="n3")] == [1, 1]


@NEEDS_SSMPING
def test_installed_tool_without_count_is_interrupted_and_prints_statistics(tmp_path):
    run = Run(tmp_path, asmping(Made.SYSTEM, 7, "n2", "n1", count=None, stop_s=3.5), duration="6s")
    (figures,) = run.of("tool-figures", cast="multicast")
    assert figures["sent"] in (3, 4), "a scheduling delay can postpone the fourth request"
    assert figures["sent"] - figures["received"] in (0, 1), "the last answer may be in transit"
    assert figures["received"] == sum(one["count"] for one in run.of("tool-answered", cast="multicast"))
    (end,) = run.of("tool-ended", host="n2")
    assert end["status"] == 0
    assert 3.5 <= end["at_s"] < 5
    said = [one["text"] for one in run.of("tool-said", host="n2")]
    assert "asmping joined (S,G) = (*,239.192.77.234)" in said


def test_server_is_shared_by_its_clients(tmp_path):
    first = asmping(Made.NATIVE, 7, "n2", "n1", count=3)
    second = asmping(Made.NATIVE, 8, "n3", "n1", kind=PlanSsmping, count=3, start_s=1.0)
    run = Run(tmp_path, first, second, duration="8s")
    for number in (7, 8):
        (figures,) = run.of("tool-figures", tool=number, cast="multicast")
        assert (figures["sent"], figures["received"]) == (3, 3)


def test_tool_exits_like_original_if_port_is_in_use(tmp_path):
    one, two = tool(count=3, period_s=0.1), tool(number=8, count=3, period_s=0.1, start_s=0.1)
    run = Run(tmp_path, one, two, duration="4s")
    assert [end["status"] for end in run.of("tool-ended", tool=8)] == [1, 1, 1]
    assert {said["text"] for said in run.of("tool-said", tool=8)} == {
        "Can't open sockets: Address already in use"
    }
    assert run.figures("unicast")["n1", "n2"] == (3, 3)


# --- mcfirst ----------------------------------------------------------------------------------------------


def mcfirst(made, number, host, **changes):
    settings = {"name": "first", "number": number, "made": made, "hosts": (host,)}
    return tool(PlanMcfirst, **(settings | {"port": 5405} | changes))


@pytest.mark.parametrize("made", [Made.NATIVE, pytest.param(Made.SYSTEM, marks=NEEDS_SSMPING)])
def test_mcfirst_receives_stream_datagrams(tmp_path, made):
    stream = {"group": IPv4Address("239.192.0.1")}
    run = Run(tmp_path, mcfirst(made, 7, "n3", count=3, **stream), duration="6s")
    (figures,) = run.of("tool-figures")
    assert (figures["received"], figures["first"]) == (3, 1)
    answers = run.of("tool-answered", host="n3", peer="n1")
    assert [one["sequence"] for one in answers] == [1, 2, 3] or answers[0]["count"] == 3
    (end,) = run.of("tool-ended")
    assert end["status"] == 0
    assert end["at_s"] < 5


@pytest.mark.parametrize("made", [Made.NATIVE, pytest.param(Made.SYSTEM, marks=NEEDS_SSMPING)])
def test_mcfirst_without_packets_reports_failure_on_exit(tmp_path, made):
    run = Run(tmp_path, mcfirst(made, 7, "n3", stop_s=3.0), duration="3s")
    (figures,) = run.of("tool-figures")
    assert (figures["received"], figures["first"]) == (0, None)
    (end,) = run.of("tool-ended")
    assert end["status"] == 1


# --- this machine -----------------------------------------------------------------------------------------


@pytest.mark.alone
def test_socket_buffer_overflow_is_recorded(tmp_path, monkeypatch):
    """A loop held up for 20 ms sends all that is due before it reads: too much for the smallest buffer."""

    def shrink(sock):
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1)

    def held_up(part):
        time.sleep(0.02)
        return newly_dropped(part)

    newly_dropped = builtin_probe.BuiltinProbe.newly_dropped
    monkeypatch.setattr(builtin_probe, "grow_buffer", shrink)
    monkeypatch.setattr(builtin_probe.BuiltinProbe, "newly_dropped", held_up)
    run = Run(tmp_path, tool(count=500, period_s=0.002, stop_s=4.0), duration="5s")
    lost = sum(asked - got for asked, got in run.figures("multicast").values())
    told = run.of("impaired", what="socket")
    assert lost > 0
    assert sum(one["count"] for one in told) >= lost
    assert {one["host"] for one in told} <= {"n1", "n2", "n3"}


def test_socket_filter_drops_are_not_counted_as_loss(tmp_path):
    """The kernel counts other nodes' answers, which a group's socket does not want, as if they were lost."""
    run = Run(tmp_path, tool(count=20, period_s=0.1), duration="5s")
    assert run.figures("multicast") == dict.fromkeys(PAIRS, (20, 20))
    assert not run.of("impaired", what="socket")

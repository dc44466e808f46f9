"""What runs where, for how long, and who is told whom to ask."""

import textwrap
from dataclasses import fields, replace
from ipaddress import IPv4Address, IPv6Address

import pytest

from _mcast.engine.common.host_programs import ProgramRole, address_of
from _mcast.engine.common.omping import broadcast_of
from _mcast.engine.common.probe_programs import programs_of
from _mcast.net.protocols.probes.program import JoinRequest, RequestSent, Transmit
from _mcast.plan.build import build_all
from _mcast.plan.workloads.mcfirst import PlanMcfirst
from _mcast.plan.workloads.omping import PlanOmping
from _mcast.plan.workloads.ssmping import PlanAsmping, PlanSsmping
from support.scenarios.probe_tools import GROUP, probe_tool

SCENARIO = """\
scenario: tools
source: made up
network:
  switches: {sw1: {profile: class-c}}
  nodes: {n: {count: 3, on: sw1}}
traffic:
  one: {group: "ff15::1", senders: n1, receivers: n2, rate: 1/s}
expect: [{deliver: one, result: all}]
"""


@pytest.fixture
def plan(tmp_path):
    path = tmp_path / "tools.scenario.yaml"
    path.write_text(textwrap.dedent(SCENARIO), encoding="utf-8")
    (built,) = build_all(path)
    return built


def tool(kind=PlanOmping, **changes):
    return probe_tool(kind, {"start_s": 1.0}, **changes)


ASMPING = {"kind": PlanAsmping, "hosts": ("n2",), "server": "n1"}


def begun(hosted):
    return list(hosted.program.start(0.0, 5000))


def of(kind, effects):
    return [effect for effect in effects if isinstance(effect, kind)]


def test_every_omping_node_queries_all_other_nodes(plan):
    found = programs_of(plan, tool(), 1)
    assert [(one.host, one.role, one.start_s, one.stop_s) for one in found] == [
        (name, ProgramRole.CLIENT, 1.0, 10.0) for name in ("n1", "n2", "n3")
    ]
    for own, hosted in enumerate(found, 1):
        sent = of(Transmit, begun(hosted))
        others = [str(plan.host(f"n{other}").address) for other in (1, 2, 3) if other != own]
        assert [str(one.to.address) for one in sent] == others


def test_payloads_are_deterministic_per_seed_and_differ_between_hosts(plan):
    first, again = (programs_of(plan, tool(), 4) for _ in range(2))
    other = programs_of(plan, tool(), 5)
    assert [begun(one) for one in first] == [begun(one) for one in again]
    assert begun(programs_of(plan, tool(), 4)[0]) != begun(other[0])


def test_broadcast_mode_uses_subnet_broadcast_address(plan):
    host = plan.host("n1")
    broadcast = broadcast_of(plan, host)
    assert str(broadcast).endswith(".255")
    (hosted, *_) = programs_of(plan, tool(mode="ipbc", group=None), 1)
    assert hosted.program.sockets.group == broadcast
    assert hosted.program.sockets.broadcast


def test_server_starts_first_and_runs_until_last_client_stops(plan):
    one = tool(**ASMPING, start_s=2.0, stop_s=5.0)
    two = tool(**ASMPING | {"hosts": ("n3",)}, number=8, start_s=1.0, stop_s=4.0)
    elsewhere = tool(**ASMPING | {"server": "n3"}, number=9)
    plan = replace(plan, tools=(one, two, elsewhere))
    found = programs_of(plan, one, 1)
    assert [(h.host, h.role, h.start_s, h.stop_s) for h in found] == [
        ("n1", ProgramRole.SERVER, 1.0, 5.0),
        ("n2", ProgramRole.CLIENT, 2.0, 5.0),
    ]
    assert [(h.host, h.role) for h in programs_of(plan, two, 1)] == [("n3", ProgramRole.CLIENT)]
    assert [h.host for h in programs_of(plan, elsewhere, 1)] == ["n3", "n2"]
    (_, client) = found
    effects = begun(client)
    assert [effect.peer for effect in of(RequestSent, effects)] == [plan.host("n1").address]
    assert of(JoinRequest, effects) == [JoinRequest(group=IPv4Address("239.192.77.234"))]


def test_ssmping_joins_with_server_as_only_source(plan):
    asking = tool(PlanSsmping, hosts=("n2",), server="n1")
    client = programs_of(replace(plan, tools=(asking,)), asking, 1)[1]
    (join,) = of(JoinRequest, begun(client))
    assert join.source == plan.host("n1").address


def test_mcfirst_listens_for_configured_duration(plan):
    listening = tool(PlanMcfirst, hosts=("n3",), port=5405, source="n1")
    (hosted,) = programs_of(plan, listening, 1)
    assert hosted.role is ProgramRole.LISTENER
    assert of(JoinRequest, begun(hosted)) == [JoinRequest(group=GROUP, source=plan.host("n1").address)]
    assert hosted.program.sockets.group_port == 5405
    assert hosted.program.next_deadline() == 9.0


@pytest.mark.parametrize("lacking", ["group", "port"])
def test_mcfirst_needs_a_group_and_a_port(lacking):
    settings = {field.name: getattr(tool(PlanMcfirst), field.name) for field in fields(PlanMcfirst)}
    del settings[lacking]
    with pytest.raises(TypeError, match=f"'{lacking}'"):
        PlanMcfirst(**settings)


def test_host_address_matches_tool_ip_version(plan):
    host = plan.host("n1")
    assert address_of(host, tool()) == host.address
    assert address_of(host, tool(version=6, group=IPv6Address("ff15::1"))) == host.address6
    assert address_of(host, tool(version=6, group=None)) == host.address6
    assert address_of(host, tool(version=6, group=IPv6Address("ff02::4321:1234"))) == host.link_local
    with pytest.raises(ValueError, match="n1 has no IPv6 address"):
        address_of(replace(host, address6=None), tool(version=6, group=None))

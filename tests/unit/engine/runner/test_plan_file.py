import json
from collections.abc import Callable
from pathlib import Path

import pytest

from _mcast.engine.runner import plan_file
from _mcast.errors import ScenarioError
from _mcast.net.protocols.dialect import Dialect
from _mcast.plan.types.model import Action, ActionKind, End, ExpectTables, Plan
from _mcast.plan.workloads.mcfirst import PlanMcfirst
from _mcast.plan.workloads.omping import PlanOmping
from _mcast.plan.workloads.ssmping import PlanAsmping, PlanSsmping
from support.scenarios.probe_tools import probe_tool

TOOLS = (
    probe_tool(
        PlanOmping,
        name="fast",
        number=2,
        hosts=("n2", "n3"),
        group=None,
        count=100,
        period_s=0.01,
        hops=9,
        mode="ssm",
    ),
    probe_tool(PlanSsmping, name="own", number=4, hosts=("n2", "n3"), size=900),
    probe_tool(PlanAsmping, name="any", number=6, hosts=("n2", "n3"), count=3),
    probe_tool(PlanMcfirst, name="hears", number=8, hosts=("n2", "n3"), source="n1", port=5405),
)


def test_plan_round_trip(make_plan: Callable[..., Plan], tmp_path: Path) -> None:
    action = Action(
        at_s=3.0, kind=ActionKind.LINK_DOWN, text="down", line=4, ends=(End(device="sw1", port="p1"),)
    )
    plan = make_plan(actions=(action,))
    file = tmp_path / "plan.json"
    file.write_text(plan_file.dump(plan), encoding="utf-8")

    assert plan_file.load(file) == plan


def test_format_1_plan_with_old_class_names_loads(make_plan: Callable[..., Plan], tmp_path: Path) -> None:
    text = plan_file.dump(make_plan())
    assert '"is": "Origin"' in text
    file = tmp_path / "plan.json"
    file.write_text(text.replace('"is": "Origin"', '"is": "Where"'), encoding="utf-8")

    assert plan_file.load(file) == make_plan()


def test_plan_serialisation_is_deterministic(make_plan: Callable[..., Plan]) -> None:
    assert plan_file.dump(make_plan()) == plan_file.dump(make_plan())


def test_tools_round_trip(make_plan: Callable[..., Plan], tmp_path: Path) -> None:
    plan = make_plan(tools=TOOLS)
    file = tmp_path / "plan.json"
    file.write_text(plan_file.dump(plan), encoding="utf-8")

    assert plan_file.load(file) == plan


def test_legacy_plan_with_single_tool_class_loads(make_plan: Callable[..., Plan], tmp_path: Path) -> None:
    """Every tool had the keys of all, with nothing under those that it does not know."""
    common = {"is": "PlanTool", "version": 4, "server": "", "source": "", "group": None, "port": None}
    common |= {"made": {"is": "Made", "value": "native"}, "hosts": ["n2", "n3"], "count": None, "size": None}
    common |= {"period_s": 1.0, "hops": 64, "mode": "", "start_s": 0.0, "stop_s": 10.0}
    group = {"is": "IPv4Address", "text": "239.192.77.1"}
    written = [
        {"name": "fast", "port": 4321, "count": 100, "period_s": 0.01, "hops": 9, "mode": "ssm"},
        {"name": "own", "server": "n1", "size": 900},
        {"name": "any", "server": "n1", "group": group, "count": 3},
        {"name": "hears", "source": "n1", "group": group, "port": 5405},
    ]
    kinds = ("omping", "ssmping", "asmping", "mcfirst")
    data = json.loads(plan_file.dump(make_plan()))
    data["tools"] = [
        common | one | {"number": 2 * place, "tool": {"is": "Tool", "value": kind}}
        for place, (kind, one) in enumerate(zip(kinds, written, strict=True), 1)
    ]
    file = tmp_path / "plan.json"
    file.write_text(json.dumps(data), encoding="utf-8")

    assert plan_file.load(file).tools == TOOLS


def test_unknown_tool_is_rejected(make_plan: Callable[..., Plan], tmp_path: Path) -> None:
    data = json.loads(plan_file.dump(make_plan()))
    data["tools"] = [{"is": "PlanTool", "tool": {"is": "Tool", "value": "iperf"}}]
    file = tmp_path / "plan.json"
    file.write_text(json.dumps(data), encoding="utf-8")

    with pytest.raises(ScenarioError, match="not a valid plan file: 'iperf'"):
        plan_file.load(file)


@pytest.mark.parametrize(
    "text", ["", "{", "[]", "{}", '{"is": "Popen"}', '{"is": "Plan"}', '{"is": "Path", "text": "x"}', "3"]
)
def test_invalid_plan_file_error_names_file(tmp_path: Path, text: str) -> None:
    file = tmp_path / "plan.json"
    file.write_text(text, encoding="utf-8")

    with pytest.raises(ScenarioError, match=r"plan\.json:1:1: not a valid plan file"):
        plan_file.load(file)


def test_unserialisable_value_raises_type_error(make_plan: Callable[..., Plan]) -> None:
    with pytest.raises(TypeError, match="object"):
        plan_file.dump(make_plan(title=object()))


def test_the_file_is_plain_json(make_plan: Callable[..., Plan]) -> None:
    found = json.loads(plan_file.dump(make_plan()))

    assert found["is"] == "Plan"
    assert found["hosts"][0]["address"] == {"is": "IPv4Address", "text": "10.77.0.1"}


def test_legacy_per_protocol_keys_are_merged_into_one_field() -> None:
    """The file was written by the first release. Its keys are those of files that are written today."""
    file = Path(__file__).with_name("released-plan.json")
    plan = plan_file.load(file)

    switch, router = plan.switch("sw1"), plan.host("r1")
    assert {dialect: one.querier is not None for dialect, one in switch.behaviour.items()} == {
        Dialect.IGMP: False,
        Dialect.MLD: True,
    }
    assert switch.querier_ready[Dialect.MLD] == switch.behaviour[Dialect.MLD].querier
    assert {dialect: one.on for dialect, one in router.querier.items()} == {
        Dialect.IGMP: False,
        Dialect.MLD: True,
    }
    assert plan.host("n1").forced_version == {Dialect.IGMP: 2}
    assert [one.newest_version for one in plan.host("n2").emulated.values()] == [2, 1]
    assert [tuple(action.behaviour) for action in plan.actions] == [tuple(Dialect), ()]
    assert plan.actions[0].behaviour[Dialect.IGMP].fast_leave
    tables = next(one for one in plan.expectations if isinstance(one, ExpectTables))
    assert tables.router_ports == {Dialect.IGMP: (), Dialect.MLD: ("p3",)}
    assert tables.querier == {Dialect.IGMP: None}

    written, again = (json.loads(text) for text in (file.read_text("utf-8"), plan_file.dump(plan)))
    for part in ("switches", "hosts", "actions", "expectations"):
        for old, new in zip(written[part], again[part], strict=True):
            assert old.keys() <= new.keys()

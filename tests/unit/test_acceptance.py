"""A printed ``accept`` entry covers its own assumption and no other."""

from __future__ import annotations

import ast
from collections import defaultdict
from dataclasses import replace
from itertools import permutations
from pathlib import Path

import pytest

from _mcast import assumptions
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.verdict.acceptance import Acceptance

SINGLE = {AssumptionCode.HOST_LOAD, AssumptionCode.INSTANT_COMPUTING, AssumptionCode.LOSS_DETECTION}
RUN_PACKAGES = ("plan", "analysis/verdicts", "engine/runner", "engine/batch")


def _covers(reviewed: Assumption, other: Assumption) -> bool:
    return Acceptance.narrowest(reviewed, "reviewed").accepts(other)


def _ignores_wording(code: AssumptionCode) -> bool:
    first = code.assumption(file="a", reason="one wording", subject="a")
    return _covers(first, replace(first, reason="another wording"))


def _is_constant(node: ast.expr | None) -> bool:
    return isinstance(node, ast.Constant) or (isinstance(node, ast.Name) and node.id.isupper())


def test_entry_covers_only_its_own_assumption_for_every_code() -> None:
    for code in set(AssumptionCode) - SINGLE:
        bare = code.assumption(file="a", reason="one")
        different = [
            bare,
            replace(bare, reason="two"),
            replace(bare, text="key: 1"),
            replace(bare, text="key: 2"),
            bare.with_parameters(subject="a"),
            bare.with_parameters(subject="b"),
        ]
        for assumption in different:
            assert _covers(assumption, replace(assumption, file="b", line=9)), code
        for reviewed, other in permutations(different, 2):
            assert not _covers(reviewed, other), (reviewed, other)


@pytest.mark.slow
def test_producers_of_a_code_whose_entry_omits_the_reason_pass_the_same_parameters() -> None:
    """An entry with fewer parameters would cover the assumptions of the other producer."""
    keywords: dict[AssumptionCode, set[frozenset[str | None]]] = defaultdict(set)
    root = Path(assumptions.__file__).parent
    for file in (file for package in RUN_PACKAGES for file in (root / package).rglob("*.py")):
        text = file.read_text(encoding="utf-8")
        for node in ast.walk(ast.parse(text)) if ".assumption(" in text else ():
            match node:
                case ast.Call(func=ast.Attribute(value=ast.Attribute(attr=name), attr="assumption")):
                    names = frozenset(item.arg for item in node.keywords) - {"file", "line", "reason"}
                    values = {item.arg: item.value for item in node.keywords}
                    has_own_subject = _is_constant(values.get("subject"))
                    keywords[AssumptionCode[name]].add(frozenset({"subject"}) if has_own_subject else names)
    checked = {code: found for code, found in keywords.items() if _ignores_wording(code)}
    assert AssumptionCode.BUILT_IN_PROGRAM in checked
    assert {code: found for code, found in checked.items() if len(found) > 1} == {}


@pytest.mark.parametrize(
    ("code", "parameters", "is_accepted"),
    [
        (AssumptionCode.CLUSTER_SETTING, {}, True),
        (AssumptionCode.CLUSTER_SETTING, {"text": "netmtu: 9000"}, False),
        (AssumptionCode.BUILT_IN_PROGRAM, {"subject": "knet-pause"}, True),
        (AssumptionCode.BUILT_IN_PROGRAM, {"subject": "partial-partition"}, False),
        (AssumptionCode.BUILT_IN_PROGRAM, {"text": "tool: system"}, False),
        (AssumptionCode.PERMANENT_NEIGHBOURS, {"cause": "path-change"}, True),
    ],
)
def test_entry_without_parameters_is_not_broader_than_an_earlier_printed_entry(
    code: AssumptionCode, parameters: dict[str, str], is_accepted: bool
) -> None:
    assumption = code.assumption(file="a", reason="one", **parameters)
    assert Acceptance(code=code, why="reviewed").accepts(assumption) is is_accepted


def test_stored_entry_without_a_reason_still_covers_its_assumption() -> None:
    assumption = AssumptionCode.FENCING_TIMERS.assumption(file="a", reason="one", text="fencing: sbd")
    entry = Acceptance(code=assumption.code, parameters=(("text", "fencing: sbd"),), why="reviewed")
    assert entry.accepts(assumption)

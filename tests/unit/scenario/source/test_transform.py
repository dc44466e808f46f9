"""Variants merged over a base, and parameters put in their places."""

import json
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.errors import ScenarioError
from _mcast.scenario.source import Node, ScalarValue, find, merge, parse, put, substitute, to_data

BASE = parse(
    """\
speed: 10
network: {switches: {sw1: {snooping: on, querier: off}}, nodes: {n: {count: 3}}}
timeline: [{at: 1s}]
senders: [n1]
""",
    Path("base.yaml"),
)


def change(text: str) -> Node:
    return parse(text, Path("change.yaml"))


def test_mappings_are_merged_and_other_values_replaced() -> None:
    merged = merge(BASE, change("network: {switches: {sw1: {querier: on}}}\nsenders: [n2]\nnew: 1\n"))
    assert to_data(merged) == {
        "speed": 10,
        "network": {"switches": {"sw1": {"snooping": "on", "querier": "on"}}, "nodes": {"n": {"count": 3}}},
        "timeline": [{"at": "1s"}],
        "senders": ["n2"],
        "new": 1,
    }


def test_lists_are_appended_only_at_top_level() -> None:
    text = "timeline: [{at: 2s}]\nnested: {timeline: [1]}\nexpect: [x]"
    merged = merge(merge(BASE, change(text)), change("nested: {timeline: [2]}"))
    data = to_data(merged)
    assert isinstance(data, dict)
    assert data["timeline"] == [{"at": "1s"}, {"at": "2s"}]
    assert data["nested"] == {"timeline": [2]}
    assert data["expect"] == ["x"]
    assert to_data(merge(BASE, change("senders: [n2]"), append=frozenset({"senders"})))["senders"] == [  # type: ignore[index, call-overload]
        "n1",
        "n2",
    ]


def test_null_deletes_key_and_ignores_missing_key() -> None:
    merged = merge(BASE, change("speed: null\nnetwork: {nodes: ~, links: {a: {b: ~, c: 1}}}"))
    assert to_data(merged) == {
        "network": {"switches": {"sw1": {"snooping": "on", "querier": "off"}}, "links": {"a": {"c": 1}}},
        "timeline": [{"at": "1s"}],
        "senders": ["n1"],
    }
    assert merge(BASE, change("~")) is BASE


def test_every_node_keeps_its_file() -> None:
    merged = merge(BASE, change("network: {switches: {sw1: {querier: on}}}\ntimeline: [{at: 2s}]"))
    assert str(find(merged, ("network", "switches", "sw1", "querier"))) == "change.yaml:1:37"
    assert str(find(merged, ("network", "switches", "sw1", "querier"), key=True)) == "change.yaml:1:28"
    assert str(find(merged, ("network", "switches", "sw1", "snooping"))) == "base.yaml:2:38"
    assert str(find(merged, ("network",), key=True)) == "base.yaml:2:1"
    assert str(find(merged, ("timeline", 0))) == "base.yaml:3:12"
    assert str(find(merged, ("timeline", 1))) == "change.yaml:2:12"


LEAVES = st.integers(0, 3) | st.lists(st.integers(0, 3), max_size=2)
TREES = st.dictionaries(
    st.sampled_from("abc"), LEAVES | st.dictionaries(st.sampled_from("abc"), LEAVES, min_size=1, max_size=3)
)


@pytest.mark.slow
@given(TREES, TREES)
def test_merge_is_idempotent(base: object, over: object) -> None:
    base_tree, over_tree = (change(json.dumps(data)) for data in (base, over))
    once = merge(base_tree, over_tree)
    assert to_data(merge(once, over_tree)) == to_data(once)
    assert to_data(merge(base_tree, base_tree)) == base


PARAMETERS: dict[str, ScalarValue] = {"nodes": 8, "name": "sw", "on": True, "none": None, "share": 0.5}


@pytest.mark.parametrize(
    ("written", "value"),
    [
        ("${nodes}", 8),
        ('"${nodes}"', 8),
        ("n${nodes}", "n8"),
        ("${ nodes }", 8),
        ("${on}", True),
        ("is ${on}", "is true"),
        ("${none}", None),
        ("${name}${nodes}", "sw8"),
        ("${share}/s", "0.5/s"),
        ("$nodes", "$nodes"),
        ("[1, {x: '${nodes}'}]", [1, {"x": 8}]),
    ],
)
def test_a_parameter_keeps_its_type_when_alone(written: str, value: object) -> None:
    assert to_data(substitute(change(f"a: {written}"), PARAMETERS)) == {"a": value}


def test_keys_take_parameters_as_text() -> None:
    tree = substitute(change("${name}${nodes}: 1\n'${nodes}': 2"), PARAMETERS)
    assert to_data(tree) == {"sw8": 1, "8": 2}


def test_substituted_value_has_position_of_placeholder() -> None:
    assert str(find(substitute(change("a: [x, '${nodes}']"), PARAMETERS), ("a", 1))) == "change.yaml:1:8"


def test_every_unknown_parameter_is_reported() -> None:
    with pytest.raises(ScenarioError) as caught:
        substitute(change("a: ${node}\nb: ['x${zzz}']\nc: ${nodes\n${name}: 1\nsw: 2"), PARAMETERS)
    assert [str(problem) for problem in caught.value.problems] == [
        'change.yaml:1:4: unknown parameter "node"; did you mean "nodes"?',
        'change.yaml:2:5: unknown parameter "zzz"; available: name, nodes, none, on, share',
        'change.yaml:3:4: "${" has no closing "}"; the syntax for a parameter is ${name}',
        'change.yaml:5:1: duplicate key "sw"',
    ]


def test_unknown_parameter_error_notes_that_none_are_defined() -> None:
    with pytest.raises(ScenarioError, match='unknown parameter "x"; no parameters are defined'):
        substitute(change("a: ${x}"), {})


@pytest.mark.parametrize(
    ("path", "value", "after"),
    [
        (("a", "b"), "2", {"a": {"b": 2}, "c": [1, {"d": 4}]}),
        (("a", "new"), "2", {"a": {"b": 1, "new": 2}, "c": [1, {"d": 4}]}),
        (("x", "y", "z"), "on", {"a": {"b": 1}, "c": [1, {"d": 4}], "x": {"y": {"z": "on"}}}),
        (("a", "b", "deep"), "2", {"a": {"b": {"deep": 2}}, "c": [1, {"d": 4}]}),
        (("c", 1, "d"), "[5]", {"a": {"b": 1}, "c": [1, {"d": [5]}]}),
        (("c", 0), "{e: 1}", {"a": {"b": 1}, "c": [{"e": 1}, {"d": 4}]}),
        (("a", "b"), "null", {"a": {}, "c": [1, {"d": 4}]}),
        (("a", "none"), "null", {"a": {"b": 1}, "c": [1, {"d": 4}]}),
    ],
)
def test_put_sets_value_at_path(path: tuple[str | int, ...], value: str, after: object) -> None:
    tree = parse("{a: {b: 1}, c: [1, {d: 4}]}", Path("before"))

    changed = put(tree, path, parse(value, Path("value")))

    assert to_data(changed) == after
    assert to_data(tree) == {"a": {"b": 1}, "c": [1, {"d": 4}]}


def test_inserted_value_keeps_its_position() -> None:
    tree = put(parse("{a: {b: 1}}", Path("before")), ("a", "b"), parse("2", Path("value")))

    assert find(tree, ("a", "b")).file == Path("value")
    assert find(tree, ("a", "b"), key=True).file == Path("before")
    assert find(put(tree, ("n", "m"), parse("2", Path("value"))), ("n",)).file == Path("value")


def test_put_rejects_missing_list_index() -> None:
    tree = parse("{a: [1]}", Path("before"))

    with pytest.raises(IndexError):
        put(tree, ("a", 3), parse("2", Path("value")))
    with pytest.raises(KeyError):
        put(tree, ("a", "name"), parse("2", Path("value")))

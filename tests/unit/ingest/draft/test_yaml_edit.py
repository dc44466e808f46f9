"""Editing YAML text yields the wanted data in any layout, and never loses a comment."""

import random
import re
from contextlib import suppress
from pathlib import Path

import pytest
import yaml

from _mcast.errors import ScenarioError
from _mcast.scenario.source import parse, to_data
from _mcast_site.ingest.draft.reimport.yaml_edit import edited, normalized

KEYS = ["a", "b", "c", "d", "e"]
SCALARS = ["x", "größe 😀", "with # sign", "two\nlines\n", 1, 44, None]


def generate(rng, depth, shared):
    kind = rng.random() if depth else 1
    if kind < 0.15 and shared:
        return rng.choice(shared)  # PyYAML writes an anchor and an alias
    if kind > 0.7:
        return rng.choice(SCALARS)
    if kind < 0.55:
        value = {key: generate(rng, depth - 1, shared) for key in rng.sample(KEYS, rng.randrange(4))}
    else:
        value = [generate(rng, depth - 1, shared) for _ in range(rng.randrange(4))]
    shared.append(value)
    return value


def mutate(rng, value):
    if rng.random() < 0.1:
        return generate(rng, 2, [])
    if isinstance(value, dict):
        added = {"new": generate(rng, 1, [])} if rng.random() < 0.3 else {}
        kept = {key: mutate(rng, item) for key, item in value.items() if rng.random() < 0.8}
        return rng.choice([added | kept, kept | added])
    if isinstance(value, list):
        return [item for item in value if rng.random() < 0.8] + ["new"] * rng.randrange(2)
    return value


def load(text):
    return to_data(parse(text, Path("test")))


def with_comments(rng, text):
    """Add comments to random lines, wherever they do not change the data."""
    lines, data = text.split("\n"), load(text)
    for number in range(4):
        changed = list(lines)
        changed[rng.randrange(len(lines))] += rng.choice(["  ", "\n", "\n    "]) + f"# note{number}, - [x]"
        with suppress(ScenarioError):
            lines = changed if load("\n".join(changed)) == data else lines
    return "\n".join(lines)


@pytest.mark.slow
@pytest.mark.parametrize("flow", [False, True, None])
def test_random_edits(flow):
    for seed in range(150):
        rng, shared = random.Random(seed), []
        data = {key: generate(rng, 3, shared) for key in KEYS}
        layout = {"indent": rng.choice([2, 3, 4]), "width": rng.choice([30, 1000]), "allow_unicode": True}
        text = with_comments(rng, yaml.safe_dump(data, default_flow_style=flow, **layout))
        assert edited(text, data, {}) == text
        wanted = {key: mutate(rng, value) for key, value in data.items()}
        result = edited(text, wanted, {})
        assert normalized(load(result)) == normalized(wanted), text
        assert re.findall(r"# note\d", result) == re.findall(r"# note\d", text), text


def test_alias_keeps_its_value_when_its_anchor_changes():
    assert edited("a: &same {x: 1}\nb: *same\n", {"a": {"x": 2}, "b": {"x": 1}}, {}) == (
        "a: &same {x: 2}\nb: {x: 1}\n"
    )

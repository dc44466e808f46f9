"""Escape sequences and control characters in untrusted text do not reach the terminal."""

import json
from pathlib import Path

import pytest

from _mcast.reporting.text.colour import Painter
from _mcast.scenario.source import parse, to_data
from _mcast.terminal import escape_controls, escape_name, raw_output, replace_unprintable

SEQUENCES = [
    "\x1b]0;another title\x07",
    "\x1b]52;c;ZWNobw==\x1b\\",
    "\x1bP$q\x1b\\",
    "\x1b[2J\x1b[1;1H",
    "\x1b[8m",
    "\x1bc",
    "\x9b2K",
    "\x08\x00\x7f",
    "\u202e",
]


@pytest.mark.parametrize("sequence", SEQUENCES)
def test_yaml_keys_and_values_lose_escape_sequences(sequence):
    text = json.dumps({f"k{sequence}ey": [f"one{sequence}\ttwo\r\nthree\rfür"]})
    assert to_data(parse(text, Path("file"))) == {"key": ["one\ttwo\nthree\nfür"]}


@pytest.mark.parametrize("sequence", [*SEQUENCES, "\r", "\r\x1b[K", "\udc9b"])
def test_output_shows_control_characters_as_text(sequence):
    escaped = escape_controls(f"name{sequence}.yaml")
    assert escaped.isprintable()
    document = json.dumps(f"name{sequence}", ensure_ascii=False)
    assert json.loads(escape_controls(document)) == f"name{sequence}"


@pytest.mark.parametrize("sequence", [*SEQUENCES, "\t", "\n", "\udc9b"])
def test_unprintable_characters_are_replaced_one_for_one(sequence):
    replaced = replace_unprintable(f"für{sequence}")
    assert replaced.isprintable()
    assert replaced.startswith("für")
    assert len(replaced) == len(f"für{sequence}")


def test_escaped_names_stay_distinct():
    assert [escape_name(f"a{control}b") for control in "\t\n"] == ["a\\u0009b", "a\\u000ab"]


def test_colours_progress_lines_and_full_screen_displays_are_kept():
    for text in (f"run {Painter(on=True).wrong('lost')}\n", "\r\x1b[K3 s: judging", "a,b\r\n"):
        assert escape_controls(text) == text
    with raw_output():
        assert escape_controls("\x1b[2J") == "\x1b[2J"
    assert escape_controls("\x1b[2J") == "\\u001b[2J"

"""What terminals, pagers and mailers leave in a line, and that a paste stays text."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast_site.ingest.outputs.base.terminal_cleanup import displayed_lines


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        ("one\r\ntwo\rthree\n", ["one", "two", "three", ""]),
        ("one\r\r\ntwo", ["one", "two"]),
        ("---(more 12%)---\r                 \r  ge-0/0/1", ["  ge-0/0/1"]),
        ("  ---- More ----\x1b[42D" + " " * 42 + "\x1b[42D  10  yes", ["  10  yes"]),
        (" --More-- \b\b\b\b\b\b\b\b\b\b          \b\b\b\b\b\b\b\b\b\b 20  no", [" 20  no"]),
        ("-- MORE --, next page: Space, next line: Enter, quit: Control-C\nx", ["", "x"]),
        ("iptales\b\b\bbles -S", ["iptables -S"]),
        ("\x1b]0;n1: ~\x07\x1b[01;32mroot@n1\x1b[00m:~# \x1b[Kls", ["root@n1:~# ls"]),
        ("^[[1mbold^[[0m", ["bold"]),
        ("abc\x1b[2Dx\x1b[K", ["ax"]),
        ("> > -A INPUT -m comment --comment \u201cx\u201d \u2013dport 5404\u20135405", None),
        ("~~~\na\u200bb\xa0c\n~~~", ["", "ab c", ""]),
        (">>> deep\n >also", ["deep", "also"]),
        ("a > b -> c", ["a > b -> c"]),
        ("| one\n| > two\n| a | b |\n| alone", ["one", "two", "| a | b |", "| alone"]),
    ],
)
def test_terminal_control_sequences_are_rendered_to_lines(text, shown):
    assert displayed_lines(text) == (shown or ['-A INPUT -m comment --comment "x" --dport 5404-5405'])


@given(st.text(st.sampled_from("ab >-\b\r\n\x1b\x9b[;19999DCGKPm^`~\x00\x07\ufeff\xa0é")))
def test_no_control_character_is_left(text):
    for row in displayed_lines(text):
        assert row.isprintable() or "\t" in row or "\xad" in row
        assert len(row) <= max(len(text), 4000) + 1


def test_large_cursor_movement_uses_bounded_memory():
    assert max(map(len, displayed_lines("\x1b[9999C\x1b[9999Cx" * 100))) <= 4001

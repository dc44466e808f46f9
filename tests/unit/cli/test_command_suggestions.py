"""A mistyped command gets a suggestion."""

import pytest

from _mcast.errors import ExitCode


@pytest.mark.parametrize(
    ("typed", "suggestion"),
    [
        ("predcit", "'predict'"),
        ("rnu", "'run'"),
        ("RUN", "'run'"),
        ("whatif", "'what-if'"),
        ("check_change", "'check-change'"),
        ("diagnosis", "'diagnose'"),
        ("diag", "'diagnose'"),
        ("chec", "'check' or 'check-change'"),
        ("list", "'examples'"),
        ("init", "'examples'"),
        ("example", "'examples'"),
        ("liste", "'listen'"),
        ("kernel biuld", "'build'"),
    ],
)
def test_mistyped_command_gets_a_suggestion(mcast, typed, suggestion):
    result = mcast(*typed.split())
    assert result.code is ExitCode.BAD_INPUT
    assert result.err.endswith(f"No such command '{typed.split()[-1]}'. Did you mean {suggestion}?\n")


@pytest.mark.parametrize("typed", ["deploy", "xyz", ""])
def test_unrelated_word_gets_no_suggestion(mcast, typed):
    result = mcast(typed)
    assert result.code is ExitCode.BAD_INPUT
    assert result.err.endswith(f"No such command '{typed}'.\n")

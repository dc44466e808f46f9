"""Durations as written and as shown."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.scenario.source import closest, duration


@pytest.mark.parametrize(
    ("written", "seconds"),
    [
        ("250ms", 0.25),
        ("4s", 4.0),
        ("1.5s", 1.5),
        ("2m", 120.0),
        ("1h", 3600.0),
        ("0", 0.0),
        (0, 0.0),
        (" 4s ", 4),
    ],
)
def test_valid_durations_are_parsed(written: object, seconds: float) -> None:
    assert duration.parse(written) == seconds


@pytest.mark.parametrize(
    ("written", "said"),
    [
        (5, '"5" is not a valid duration: the unit is missing; use 5s for seconds (other units: ms, m, h)'),
        (
            "1.5",
            (
                '"1.5" is not a valid duration: the unit is missing; use 1.5s for seconds (other units: '
                "ms, m, h)"
            ),
        ),
        ("-4s", '"-4s" is not a valid duration: it cannot be negative'),
        ("4 s", '"4 s" is not a valid duration: use 4s without the space'),
        (
            "4sec",
            (
                '"4sec" is not a valid duration: use a number followed by ms, s, m or h, such as 250ms, '
                "4s, 2m or 1h"
            ),
        ),
        (
            "",
            '"" is not a valid duration: use a number followed by ms, s, m or h, such as 250ms, 4s, 2m or 1h',
        ),
        (
            "٣s",
            (
                '"٣s" is not a valid duration: use a number followed by ms, s, m or h, such as 250ms, 4s, '
                "2m or 1h"
            ),
        ),
        (True, '"bool" is not a valid duration: use a value such as 250ms, 4s, 2m or 1h'),
        (None, '"NoneType" is not a valid duration: use a value such as 250ms, 4s, 2m or 1h'),
        ("9000h", '"9000h" is not a valid duration: the maximum is one year'),
        (400 * "9" + "s", "a string of 401 characters is not a valid duration: the maximum is one year"),
    ],
)
def test_invalid_duration_error_explains_problem(written: object, said: str) -> None:
    with pytest.raises(ValueError, match="is not a valid duration: ") as caught:
        duration.parse(written)
    assert str(caught.value) == said


@pytest.mark.parametrize(
    ("seconds", "shown"),
    [
        (260.0, "260 s"),
        (0.25, "250 ms"),
        (1.5, "1.5 s"),
        (0.0, "0 s"),
        (-0.0, "0 s"),
        (-5.0, "-5 s"),
        (0.9999, "1 s"),
        (0.0005, "0.5 ms"),
        (31.25, "31.25 s"),
        (259.9996, "260 s"),
    ],
)
def test_durations_are_formatted(seconds: float, shown: str) -> None:
    assert duration.text(seconds) == shown


@pytest.mark.parametrize(
    ("seconds", "shown"),
    [
        (0.0, "0 s"),
        (0.412, "0.41 s"),
        (2.0, "2 s"),
        (3.14, "3.1 s"),
        (99.7, "100 s"),
        (301.2, "301 s"),
        (2_000_000.0, "2000000 s"),
    ],
)
def test_elapsed_time_is_formatted(seconds: float, shown: str) -> None:
    assert duration.format_elapsed(seconds) == shown


@given(st.text() | st.integers() | st.floats())
def test_arbitrary_text_raises_only_value_error(written: object) -> None:
    try:
        assert duration.parse(written) >= 0
    except ValueError as error:
        assert "is not a valid duration: " in str(error)


@given(st.integers(0, 86_400_000))
def test_formatted_duration_round_trips(milliseconds: int) -> None:
    shown = duration.text(duration.parse(f"{milliseconds}ms"))
    assert duration.parse(shown.replace(" ", "")) == pytest.approx(milliseconds / 1000)


@pytest.mark.parametrize(
    ("word", "hint"),
    [
        ("snoping", '; did you mean "snooping"?'),
        ("Fast-Leave", '; did you mean "fast_leave"?'),
        ("zebra", ""),
        ("", ""),
    ],
)
def test_closest_suggests_similar_word(word: str, hint: str) -> None:
    assert closest(word, ("fast_leave", "snooping", "querier")) == hint

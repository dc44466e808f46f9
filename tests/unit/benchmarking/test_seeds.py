"""The notation of ``--seeds``."""

import pytest

from support.seeds import parse_seeds


@pytest.mark.parametrize(
    ("text", "seeds"), [("7", [7]), ("0-2", [0, 1, 2]), ("9,3-4", [9, 3, 4]), ("1-3,2", [1, 2, 3])]
)
def test_seeds_keep_their_order_without_duplicates(text, seeds):
    assert parse_seeds(text) == seeds


@pytest.mark.parametrize("text", ["", "a", "1,,2", "1-2-3"])
def test_invalid_text_is_rejected(text):
    with pytest.raises(ValueError, match="invalid literal"):
        parse_seeds(text)

"""The list of words that anonymised reports may contain."""

import ast

import pytest

from _mcast.reporting.html.vocabulary import WORD_LIST
from tests.pages.generate_vocabulary import current_words, message_literals


@pytest.mark.slow
def test_word_list_matches_the_messages_of_the_package():
    assert set(WORD_LIST.read_text(encoding="utf-8").split()) == current_words(), "run make vocabulary"


def test_docstrings_comments_patterns_and_expressions_are_not_messages():
    source = '"""A docstring."""\nre.compile("pattern")  # comment\ntext = f"port {name:>width} is down"'
    assert list(message_literals(ast.parse(source))) == ["port ", " is down"]

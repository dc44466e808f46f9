"""Files as editors save them and texts as web pages give them: the same tree, or a mistake with its cause."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.scenario.ownership import is_scenario_file
from _mcast.scenario.source import find, parse, read, to_data
from _mcast.scenario.source.decoding import decode
from support.sites.encodings import UNSUPPORTED_ENCODINGS

FILE = Path("a.scenario.yaml")
TEXT = """\
scenario: Größe
expect:
  - {deliver: totem, result: all}
  - deliver: other
    why: |
      two
      lines
"""
DATA = to_data(parse(TEXT, FILE))


@pytest.mark.parametrize(
    ("mark", "encoding"),
    [("", "utf-8"), ("\ufeff", "utf-8"), ("\ufeff", "utf-16-le"), ("\ufeff", "utf-16-be")],
)
@pytest.mark.parametrize("ends", ["\n", "\r\n", "\r"])
def test_supported_encodings_and_line_ends_are_read(
    tmp_path: Path, mark: str, encoding: str, ends: str
) -> None:
    path = tmp_path / "x.yaml"
    path.write_bytes((mark + TEXT.replace("\n", ends)).encode(encoding))
    assert to_data(read(path)) == DATA


@pytest.mark.parametrize(("mark", "encoding"), UNSUPPORTED_ENCODINGS)
@pytest.mark.parametrize("title", ["Size", "Größe"])
def test_scenario_in_unsupported_encoding_is_collected_and_rejected(
    tmp_path: Path, mark: str, encoding: str, title: str
) -> None:
    path = tmp_path / FILE
    path.write_bytes(f"{mark}scenario: {title}\nnetwork:\n  switches: {{}}\n".encode(encoding))

    assert is_scenario_file(path)
    with pytest.raises(ScenarioError, match="save it as UTF-8"):
        read(path)


@pytest.mark.parametrize(("encoding", "invalid"), [("utf-8", b"\xff"), ("utf-16-le", b"\0\xdc")])
def test_position_of_invalid_bytes_ignores_the_byte_order_mark(
    tmp_path: Path, encoding: str, invalid: bytes
) -> None:
    path = tmp_path / FILE
    path.write_bytes("\ufeffa: 1\nb: ".encode(encoding) + invalid)

    with pytest.raises(ScenarioError, match=":2:4: the file is not valid UTF-8"):
        read(path)


def test_decode_replaces_invalid_bytes_on_request() -> None:
    assert decode("größe".encode("latin-1"), "replace") == "gr\ufffd\ufffde"
    assert decode(b"") == ""
    assert decode(b"a") == "a"


@pytest.mark.parametrize(
    "changed",
    [
        TEXT.replace(" ", "\u00a0"),
        TEXT.replace("  ", "\u2003 "),
        TEXT.replace("\n", "\u200b\n"),
        TEXT.replace("  - ", "  \u2013 "),
        TEXT.replace("  - ", "  \u2022 "),
        TEXT.replace("  ", "\t"),
        f"```yaml\n{TEXT}```\n",
        f"\n  ~~~\n{TEXT}\n~~~\n\n",
        f"```\n{TEXT}",
        "".join(f"> {line}\n" if line else ">\n" for line in f"```\n{TEXT}\n```".split("\n")),
        TEXT.replace("totem", "\u201ctotem\u201d").replace("all", "\u2018all\u2019"),
        TEXT.replace("deliver:", "\u201edeliver\u201c:"),
        TEXT.replace("Größe", "\u00abGröße\u00bb"),
    ],
)
def test_web_page_character_substitutions_are_reverted(changed: str) -> None:
    assert to_data(parse(changed, FILE)) == DATA


def test_line_numbers_are_preserved() -> None:
    fenced = parse(f"```yaml\n{TEXT.replace(' ', chr(0xA0))}```", FILE)
    assert str(find(fenced, ("expect", 0, "result"))) == "a.scenario.yaml:4:30"


@pytest.mark.parametrize(
    "text",
    [
        "\u201cAll\u201d is what they said, and \u201cnone\u201d what they got",
        "\u201cAll\u201d and \u201cnone\u201d",
        "10\u201320 s \u2013 or so",
        "it\u2019s \U0001f468\u200d\U0001f3a8",
    ],
)
def test_typographic_characters_in_prose_are_preserved(text: str) -> None:
    assert to_data(parse(f"why: {text}", FILE)) == {"why": text}


def test_inch_mark_is_not_an_opening_quote() -> None:
    assert to_data(parse("{why: a 19\u2033 rack}", FILE)) == {"why": "a 19\u2033 rack"}


def test_value_in_typographic_quotes_is_string() -> None:
    assert to_data(parse("a: [\u201c10\u201d, 10]", FILE)) == {"a": ["10", 10]}


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (
            "why: \u201ca: b\u201d",
            '1:8: unexpected ":" or wrong indentation on this line; put quotes',
        ),
        (
            "a: 'b\u2019",
            (
                '1:4: the quoted string that starts on line 1 is never closed; "\u2019" (U+2019) is a '
                "typographic quote"
            ),
        ),
        (
            "{why: \u201cone, two\u201d}",
            '1:7: "“" (U+201C) is a typographic quote, which YAML does not recognise; use a straight quote',
        ),
        ("a: 1\n```\nmore", "2:1: found a Markdown code fence; keep only the text between the fences"),
        ("a:\n\tb: 1\nc:\n  d: 1", "2:1: found a tab; YAML must be indented with spaces"),
    ],
)
def test_ambiguous_characters_are_reported(text: str, said: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        parse(text, FILE)
    assert str(caught.value).startswith(f"a.scenario.yaml:{said}")

"""Adapt the explanations of a run for the opening of a report and for customers."""

import re
from collections.abc import Collection

_INTERNAL_NOTE = re.compile(
    r" \[(?:profile|set by|RFC)[^\[\]]*\]"
    r"| \((?:line \d+|[^\s()]*(?:\.scenario|\.topology|scenario-as-run)\.yaml:\d+)\)"
    r"|, line \d+(?=\))"
    r"| \(after the entry at [^\s()]+\.scenario\.yaml:\d+\)"
    r"|; [\w ]+ is defined at \S+\.scenario\.yaml:\d+"
)
_BOUNDARY = re.compile(r"\. (?:(As a result), )?(\S+)")
_RANDOM_LOSS = ". This datagram was probably lost there"


def as_sentence(text: str, names: Collection[str] = ()) -> str:
    """Capitalise and punctuate a phrase. A leading device name is not capitalised."""
    first = text.partition(" ")[0].rstrip(",:;").removesuffix("'s")
    begun = text[:1].upper() + text[1:] if first.isalpha() and first not in names else text
    return begun if not begun or begun.endswith((".", "!", "?", ":")) else f"{begun}."


def join_sentences(text: str, names: Collection[str] = ()) -> str:
    """Combine the sentences of an explanation into one sentence. Device names keep their case."""

    def join(found: re.Match[str]) -> str:
        word = found[2]
        is_capitalised = word.isalpha() and word.istitle() and word not in names
        return f"{', so' if found[1] else ';'} {word.lower() if is_capitalised else word}"

    return _BOUNDARY.sub(join, text.replace(_RANDOM_LOSS, ", which probably explains the loss"))


def without_internal_notes(text: str) -> str:
    """Remove references to profiles and to the scenario file, which the customer does not have."""
    return _INTERNAL_NOTE.sub("", text)

"""The facts and the diagnosis of every sample output.

After a change of wording, run ``python tests/unit/ingest/outputs/test_samples.py`` to regenerate
``parsed_samples.txt``.
"""

import re
from pathlib import Path

import pytest

from _mcast_site.diagnosis.diagnose import diagnose, verdict
from _mcast_site.facts.host_multicast import HostAddress
from _mcast_site.facts.snooping import NoQuerier, RouterPorts
from _mcast_site.ingest.outputs.read import read

HERE = Path(__file__).parent
SAMPLES = sorted(path for path in (HERE / "samples").iterdir() if path.suffix in {".txt", ".json"})
GOLDEN_FILE = HERE / "parsed_samples.txt"


def describe_sample(text):
    reading = read(text)
    yield from (
        f"{section.first}-{section.last} {section.name}" + (f" of {section.host}" if section.host else "")
        for section in reading.sections
    )
    for fact in reading.facts:
        yield f"  {fact.at.line}: {fact.where}: {fact.describe()}"
    yield from (f"  ?? {line.number}: {line.text}" for line in reading.unknown)
    causes = diagnose(reading.facts)
    yield f"  => {verdict(reading.facts, causes)}"
    yield from (f"  {cause.score} {cause.key}" for cause in causes)


def everything():
    for path in SAMPLES:
        yield f"== {path.name}"
        yield from describe_sample(path.read_text(encoding="utf-8"))


@pytest.mark.slow
def test_all_samples_match_golden_file():
    assert "\n".join(everything()) + "\n" == GOLDEN_FILE.read_text(encoding="utf-8")


def facts_of(text):
    return [(type(fact).__name__, fact.where, fact.describe()) for fact in read(text).facts]


@pytest.mark.parametrize("path", SAMPLES, ids=lambda path: path.name)
def test_line_endings_and_colours_do_not_change_facts(path):
    text = path.read_text(encoding="utf-8")
    expected = facts_of(text)
    assert facts_of(text.replace("\n", "\r\n")) == expected
    coloured = re.sub(r"^(.+)$", "\x1b[1;32m\\1\x1b[0m", text, flags=re.MULTILINE)
    assert facts_of(coloured) == expected
    assert facts_of("\ufeff" + text) == expected


def paged(text):
    """As a terminal's log has it: a prompt every few lines, written over by blanks."""
    lines = text.split("\n")
    gone = "\b" * 9 + " " * 9 + "\b" * 9
    return "\n".join(f"--More-- {gone}{line}" if at % 7 == 6 else line for at, line in enumerate(lines))


WRAPPINGS = {
    "quoted": lambda text: re.sub(r"^", "> ", text, flags=re.MULTILINE),
    "quoted twice": lambda text: re.sub(r"^", ">> ", text, flags=re.MULTILINE),
    "quoted apart": lambda text: re.sub(r"^", "> > ", text, flags=re.MULTILINE),
    "indented": lambda text: re.sub(r"^(?=.)", "    ", text, flags=re.MULTILINE),
    "fenced": lambda text: f"```text\n{text}```\n",
    "of a forum": lambda text: f"[CODE]{text}[/CODE]\n",
    "hard blanks": lambda text: text.replace("  ", "\xa0 "),
    "paged": paged,
}


@pytest.mark.slow
@pytest.mark.parametrize("how", WRAPPINGS)
def test_mail_forum_and_pager_artefacts_do_not_change_facts(how):
    for path in SAMPLES:
        if path.suffix == ".json" and how == "paged":
            continue
        text = path.read_text(encoding="utf-8")
        assert facts_of(WRAPPINGS[how](text)) == facts_of(text), path.name


WEAR = {
    "lost indents": lambda text: re.sub(r"^[ \t]+", "", text, flags=re.MULTILINE),
    "single blanks": lambda text: re.sub(r"(?<=\S)[ \t]+", " ", text),
    "tabs": lambda text: re.sub(r"(?<=\S) {2,}", "\t", text),
    "empty lines": lambda text: text.replace("\n", "\n\n"),
    "masked addresses": lambda text: re.sub(r"\b(\d{1,3}\.\d{1,3})(?:\.\d{1,3}){2}\b", r"\1.x.x", text),
    "hidden addresses": lambda text: re.sub(r"\b\d{1,3}(?:\.\d{1,3}){3}\b", "XXX.XXX.XXX.XXX", text),
}


def nothing_there(text):
    """What a text says is missing: queriers, router ports."""
    facts = read(text).facts
    missing = [
        one for one in facts if isinstance(one, NoQuerier) or (isinstance(one, RouterPorts) and not one.ports)
    ]
    return {(one.where, one.describe()) for one in missing}


@pytest.mark.parametrize("how", WEAR)
@pytest.mark.slow
def test_degraded_text_never_implies_missing_querier(how):
    """Rows that can no longer be read say nothing; they do not make a table an empty one."""
    for path in SAMPLES:
        text = path.read_text(encoding="utf-8")
        if path.suffix == ".txt":
            assert nothing_there(WEAR[how](text)) <= nothing_there(text), path.name


@pytest.mark.parametrize("how", ["lost indents", "single blanks", "tabs"])
@pytest.mark.parametrize(
    "name", ["routers", "cisco-ios", "cisco-nxos", "cisco-mld", "huawei", "fastpath", "frr"]
)
def test_tables_are_parsed_without_column_alignment(how, name):
    text = (HERE / "samples" / f"{name}.txt").read_text(encoding="utf-8")
    assert facts_of(WEAR[how](text)) == facts_of(text)


@pytest.mark.parametrize("path", SAMPLES, ids=lambda path: path.name)
def test_every_line_is_read_or_listed(path):
    """Of a text no line is lost: it is a prompt, in a section, or not understood."""
    reading = read(path.read_text(encoding="utf-8"))
    assert reading.sections
    assert all(section.first <= section.last for section in reading.sections)
    listed = {line.number for line in reading.unknown}
    assert not {fact.at.line for fact in reading.facts} & listed


def test_all_samples_in_one_text_give_the_facts_of_each():
    """With a prompt between them, as in a terminal's scrollback."""
    texts = [path.read_text(encoding="utf-8") for path in SAMPLES if "omping" not in path.name]
    together = read("\nroot@somewhere:~# true\n".join(["", *texts]))
    apart = [fact for text in texts for fact in read(text).facts]
    # That the one who asks is "somewhere" is said by the prompts alone.
    one, other = (
        [fact.describe() for fact in facts if not isinstance(fact, HostAddress)]
        for facts in (together.facts, apart)
    )
    assert one == other


if __name__ == "__main__":
    GOLDEN_FILE.write_text("\n".join(everything()) + "\n", encoding="utf-8")

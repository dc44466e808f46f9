"""Run the commands of the README, check its figures, and check that the index lists every page."""

import re
from pathlib import Path

import pytest

from _mcast.engine.kernels import cache as kernel_cache
from _mcast.errors import HostError
from support.processes.transcripts import commands, follow

ROOT = Path(__file__).parents[3]
FIGURE = re.compile(r"\[(\d[^\]]*)\]\(([^)#]+)#([^)]+)\)")
"""A figure in the README is the text of a link to the section that describes its method."""


def table_rows(page, anchor):
    for section in re.split(r"(?m)^#+ ", page.read_text(encoding="utf-8")):
        heading, _, body = section.partition("\n")
        if heading.lower().replace(" ", "-") == anchor:
            return "\n".join(line for line in body.splitlines() if line.startswith("|"))
    return ""


def unsupported_figures(text, folder):
    """Return the numbers in the prose that have no link, or that the linked section does not tabulate."""
    prose = re.sub(r"(?s:```.*?```)|(?m:^ {4}.*)|(?:Python|Apache) [\d.]+", "", text)
    unsupported = re.findall(r"\b\d+", FIGURE.sub("", prose))
    for figure, page, anchor in FIGURE.findall(prose):
        if f" {figure} " not in table_rows(folder / page, anchor):
            unsupported.append(figure)
    return unsupported


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_commands_without_a_lab_print_their_transcripts(tmp_path):
    assert follow("README.md", tmp_path, with_labs=False) == [0, 1, 0, 1, 0]


@pytest.mark.lab
@pytest.mark.xdist_group("user-programs")
def test_all_commands_print_their_transcripts(tmp_path):
    try:
        kernel_cache.find()
    except HostError as error:
        pytest.skip(str(error))
    exit_codes = follow("README.md", tmp_path, with_labs=True)
    assert exit_codes == [0, 0, 1, 0, 1, 0, 0, 0]
    assert len(exit_codes) == len(commands("README.md", "command"))


def test_only_the_set_up_commands_lack_a_transcript():
    """CI runs the two targets, and tests/installed tests an installation."""
    untested = commands("README.md", "bare") + commands("README.md", "script")
    assert [command.partition("#")[0].strip() for command in untested] == [
        "make scenarios",
        "make test",
        "python3 -m venv .venv && . .venv/bin/activate && pip install . && mcast doctor",
    ]


def test_readme_figures_equal_the_reference():
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    assert FIGURE.search(readme)
    assert unsupported_figures(readme, ROOT) == []


@pytest.mark.parametrize(
    "text", ["[13 of 20](a.md#new)", "[2 of 20](a.md#new)", "[12 of 20](a.md#other)", "12 of 20"]
)
def test_different_or_unlinked_figure_is_detected(text, tmp_path):
    (tmp_path / "a.md").write_text("## New\n| 12 of 20 |\n## Other\n| 13 of 20 |\n", encoding="utf-8")
    assert unsupported_figures(text, tmp_path)


def test_index_lists_every_page():
    docs = ROOT / "docs"
    listed = re.findall(r"\]\(([^)]+)\)", (docs / "README.md").read_text(encoding="utf-8"))
    pages = {page.relative_to(docs).as_posix() for page in docs.rglob("*.md")} - {"README.md"}
    assert sorted(link for link in listed if not link.startswith("../")) == sorted(pages)


def test_readme_opens_with_the_harness_and_its_two_commands():
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    opening = readme.partition("\n## ")[0]
    for term in ("pytest harness", "Mininet", "pyroute2", "networkx", "make scenarios", "make test"):
        assert term in opening
    assert len(readme.split()) < 800

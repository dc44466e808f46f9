"""Run every command in the transcripts of the pages that use labs."""

import pytest

from _mcast.engine.runner import backends
from _mcast.errors import HostError
from _mcast.plan.build import build_all
from support.processes.transcripts import EXIT_CODES_WITH_BARE_COMMANDS, follow
from support.scenarios.booted_sites import write_site

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("user-programs")]

EXIT_CODES = {
    "docs/guides/tutorial.md": [1, 0],
    "docs/guides/diagnosing.md": [0, 1, 0],
    "docs/guides/rehearsing.md": [0, 1, 0, 1],
    "docs/guides/importing.md": [0, 0, 0],
    "docs/guides/testing-programs.md": [1, 0, 0, 0, 0],
}
PAGES_WITH_LATER_COMMANDS = {"docs/guides/tutorial.md", "docs/guides/diagnosing.md"}
"""tests/unit/docs/test_guide_transcripts.py runs the commands that follow the last lab of these pages."""


@pytest.fixture
def _boot_tools(kernel, tmp_path_factory):
    plan = build_all(write_site(tmp_path_factory.mktemp("site"), "", {}))[0]
    try:
        backends.create("virtual").check_tools(plan)
    except HostError as error:
        pytest.skip(str(error))


@pytest.mark.parametrize("page", EXIT_CODES)
def test_transcripts_match_output_of_labs(page, tmp_path, request):
    if page in {"docs/guides/rehearsing.md", "docs/guides/testing-programs.md"}:
        request.getfixturevalue("kernel")
    exit_codes = follow(page, tmp_path, with_labs=True, until_last_lab=page in PAGES_WITH_LATER_COMMANDS)
    assert exit_codes == EXIT_CODES[page]


@pytest.mark.release
@pytest.mark.usefixtures("_boot_tools")
def test_transcripts_match_output_of_booted_nodes(tmp_path):
    exit_codes = follow("docs/guides/proxmox-ve.md", tmp_path, with_labs=True, until_last_lab=True)
    assert exit_codes == [0, 0, 1, 0, 0, 0, 1]


@pytest.mark.sweep(0)
@pytest.mark.usefixtures("kernel")
@pytest.mark.parametrize("page", EXIT_CODES_WITH_BARE_COMMANDS)
def test_commands_without_a_transcript_run_as_printed(page, tmp_path):
    assert follow(page, tmp_path, with_labs=True, with_bare=True) == EXIT_CODES_WITH_BARE_COMMANDS[page]

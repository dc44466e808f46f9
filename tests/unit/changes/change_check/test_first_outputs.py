"""The page and the advice of ``check-change`` lead with the information that the user needs first."""

import re
import shutil
from pathlib import Path

import pytest

from _mcast_site.api.changes import check_change
from _mcast_site.cli.configs.change_formats import format_html

EXAMPLE = Path(__file__).parents[4] / "examples" / "proxmox-ve"
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def harmful(tmp_path_factory):
    edited = shutil.copytree(EXAMPLE / "running", tmp_path_factory.mktemp("change") / "edited")
    shutil.copy(EXAMPLE / "link-down" / "sw1.cfg", edited)
    return check_change(EXAMPLE / "running", edited)


def test_page_lists_the_broken_needs_first(harmful):
    page = format_html(harmful)
    rows = re.findall(r'<th scope="row">(.*?)</th>.*?">(\w+)</span>.*?">(\w+)</span>', page, re.DOTALL)

    assert rows[0] == ("corosync link 0", "healthy", "broken")
    assert [after for _, _, after in rows] == ["broken"] * 2 + ["healthy"] * (len(harmful.needs) - 2)
    assert "the fencing policy is assumed to be proxmox" in page


def test_failure_lists_the_assumption_about_ipv6_routers_only_with_all(harmful):
    assert not any("IPv6 router" in line for line in harmful.lines(show_all=False))
    assert any("IPv6 router" in line for line in harmful.lines(show_all=True))


def test_advice_questions_a_new_folder_that_lacks_most_files(harmful):
    report = check_change(EXAMPLE / "running", EXAMPLE / "running" / "pve1")

    assert report.advice.startswith("NEW lacks most files of OLD")
    assert "lacks most files" not in harmful.advice

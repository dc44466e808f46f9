"""A host's file that was copied from a web page is read as the clean file is, but never passes a check."""

import re
import shutil
from pathlib import Path

import pytest

from _mcast_site.api.importing import imported_text
from _mcast_site.changes.planned.origin import without_origin
from _mcast_site.ingest.load import load_site
from _mcast_site.site_options import SiteOptions
from multicast_harness import check_change, rehearse

pytestmark = pytest.mark.slow

LAYOUTS = Path(__file__).parents[3] / "support/layouts"
HOST_FILES = ("corosync.conf", "pve1/etc/network/interfaces")
PASTES = {
    "indentation": lambda text: re.sub(r"(?m)^[ \t]+", "\xa0\xa0", text),
    "alternating": lambda text: re.sub(r"(?m)^[ \t]+", "\xa0 ", text),
    "every space": lambda text: text.replace(" ", "\xa0"),
}


@pytest.fixture(autouse=True)
def site(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copytree(LAYOUTS / "pve5-multicast", "site")


def rewrite(name, change):
    file = Path("site", name)
    file.write_text(change(file.read_text(encoding="utf-8")), encoding="utf-8")


def import_without_checksums(argument):
    return without_origin(imported_text((argument,), SiteOptions()))


@pytest.mark.parametrize("paste", PASTES)
@pytest.mark.parametrize("name", HOST_FILES)
@pytest.mark.parametrize("is_alone", [True, False])
def test_pasted_file_is_imported_as_the_clean_file(name, paste, is_alone):
    argument = f"site/{name}" if is_alone else "site"
    clean = import_without_checksums(argument)

    rewrite(name, PASTES[paste])

    assert import_without_checksums(argument) == clean


@pytest.mark.parametrize("name", HOST_FILES)
@pytest.mark.parametrize("is_old_pasted", [True, False])
def test_pasted_file_in_new_is_unverified(name, is_old_pasted):
    shutil.copytree("site", "clean")
    rewrite(name, PASTES["indentation"])
    shutil.copytree("site" if is_old_pasted else "clean", "old")

    report = check_change("old", "site", lab=False)

    assert report.status == "unverified"
    assert "U+00A0" in str(report.unverified)


@pytest.mark.parametrize("name", HOST_FILES)
def test_pasted_file_in_new_is_recognised_by_its_content(name):
    text = Path("site", name).read_text(encoding="utf-8")
    Path("old.txt").write_text(text, encoding="utf-8")
    Path("clean.txt").write_text(text, encoding="utf-8")
    Path("pasted.txt").write_text(PASTES["indentation"](text), encoding="utf-8")

    assert check_change("old.txt", "clean.txt", lab=False).status == "passed"
    report = check_change("old.txt", "pasted.txt", lab=False)

    assert report.status == "unverified"
    assert "U+00A0" in str(report.unverified)


def test_replacing_pasted_spaces_passes():
    shutil.copytree("site", "clean")
    rewrite("corosync.conf", PASTES["indentation"])

    assert check_change("site", "clean", lab=False).status == "passed"


def test_collected_file_is_not_repaired_and_its_problem_names_the_character():
    shutil.copytree(LAYOUTS / "collected/mcast-pve1", "site/mcast-pve1")
    for folder in ("corosync", "pve"):
        rewrite(f"mcast-pve1/files/etc/{folder}/corosync.conf", PASTES["indentation"])

    collected = load_site(["site/mcast-pve1"])

    assert collected.cluster is None
    assert "[U+00A0]" in str(collected.assumptions)


def test_pasted_steps_are_read_as_the_clean_steps():
    Path("steps.txt").write_text("restart\xa0pve1\n", encoding="utf-8")

    assert rehearse("site", steps=Path("steps.txt"), lab=False).status == "unverified"

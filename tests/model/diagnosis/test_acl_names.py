"""The name of an access list does not silently change the recommended fix."""

import shutil
from pathlib import Path

import pytest

from multicast_harness import diagnose_case

pytestmark = pytest.mark.slow


def fix_for(name, folder):
    shutil.copytree(Path(__file__).parents[3] / "examples/support-case", folder, dirs_exist_ok=True)
    switch = folder / "sw2.cfg"
    switch.write_text(switch.read_text().replace("EDGE-IN", name))
    return diagnose_case([folder], lab=False, within_s=3600).report.fix


def test_list_with_punctuation_in_its_name_gets_a_permit(tmp_path):
    fix = fix_for("DB->CORE(v2)", tmp_path)

    assert fix.is_verified
    assert "ip access-list extended DB->CORE(v2)" in fix.steps[0].commands


def test_permit_is_still_offered_if_the_name_prevents_a_command(tmp_path):
    assert "permit udp any any range 5415 5415" in fix_for("DB|CORE", tmp_path).notes[0]

"""The benchmark of full-length switch files distinguishes passes, doubts and failures."""

import pytest

from benchmarks.accuracy.public_switches import run_switch

VLT = "vlt-domain 1\n backup destination 192.0.2.2\n discovery-interface ethernet1/1/27-1/1/28\n"


@pytest.mark.slow
@pytest.mark.parametrize(("more", "outcome"), [(VLT, "passed"), ("frobnicate 4\n", "unverified")])
def test_new_node_depends_on_an_unknown_line_but_not_on_an_mlag_domain(more, outcome, tmp_path):
    text = "! Version 10.5.2.3\nhostname ash\ninterface vlan20\n no shutdown\n!\n"
    for number, vlan in enumerate((20, 20, 20, 20, 1), 1):
        text += f"interface ethernet1/1/{number}\n no shutdown\n switchport access vlan {vlan}\n!\n"
    file = tmp_path / "ash.cfg"
    file.write_text(text + more)

    outcomes = {result.change: result.outcome for result in run_switch(file, tmp_path / "cases")}

    assert outcomes == {"new-node": outcome, "wrong-port": "failed"}

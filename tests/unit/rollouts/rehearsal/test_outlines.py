"""The outline of a runbook, which a diagnosis prints, has only edits and plain commands."""

from dataclasses import replace

import pytest

from _mcast.secrets import HIDDEN
from _mcast_site.ingest.load import load_site
from _mcast_site.rollouts.procedures.prediction import predict_instructions
from tests.unit.rollouts.rehearsal.cluster_sites import PROXMOX


@pytest.mark.slow
def test_undo_of_a_transport_change_has_no_shell_function_or_hidden_value(tmp_path):
    old = load_site([PROXMOX.write(tmp_path / "old")])
    new = load_site([replace(PROXMOX, transport="udpu", version=2).write(tmp_path / "new")])

    procedure = predict_instructions(old, new, lambda _: None, lambda steps: [0] * len(steps))

    lines = []
    for block in (block for step in procedure.steps for block in step.undo):
        lines += (*block.outline.before, *block.outline.after)
        lines += (line for edit in block.outline.edits for line in edit.lines)
    assert any("transport" in line for line in lines)
    assert not [line for line in lines if "$backup" in line or HIDDEN in line]

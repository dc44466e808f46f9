"""The commands that a runbook prints for the cluster software."""

from multicast_harness._internal.workflows.rehearsal.instructions.steps import step_instructions

from tests.unit.workflows.rehearsal.generated_sites import Site, parser_for, perform_all


def test_ha_services_stay_stopped_while_corosync_starts(tmp_path):
    parser = parser_for(tmp_path, Site(bridge=True))

    transitions = perform_all(parser, "stop ha", "stop corosync on n1", "start corosync on n1")

    assert step_instructions(transitions[-1]).commands[0].lines == ("systemctl start corosync",)

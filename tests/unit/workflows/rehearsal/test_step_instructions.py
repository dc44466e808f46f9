"""The combination of the commands of a step."""

from multicast_harness._internal.workflows.procedures.instructions.steps import step_instructions

from support.sites.generated_sites import Site, Uplink, parser_for, perform_all


def test_console_is_announced_before_ssh_is_cut_off(tmp_path):
    parser = parser_for(tmp_path, Site(), Site(uplinks=(Uplink(allowed="1"), Uplink())))

    transitions = perform_all(parser, "stop corosync on n1", "apply ash", "stop corosync on n3")

    notes = [step_instructions(transition).commands[0].notes for transition in transitions]
    assert ["console of n3" in "".join(lines) for lines in notes] == [False, True, True]


def test_checks_for_the_same_hosts_are_one_block_that_reports_success(tmp_path):
    parser = parser_for(tmp_path, Site(bridge=True))
    (transition,) = perform_all(parser, "stop ha")

    (block,) = step_instructions(transition).checks

    assert sum(line.startswith("await()") for line in block.lines) == 1
    assert block.lines[-2:] == ("echo OK", ")")

"""Extract the commands of a runbook, and run them with fake cluster tools."""

import subprocess

from _mcast_site.rollouts.procedures.instructions.steps import step_instructions
from support.sites.generated_sites import perform_all

QUORUMTOOL = """\
Quorum information
------------------
Nodes:            2
Quorate:          {answer}

Votequorum information
----------------------
Expected votes:   3
Highest expected: 3
Total votes:      {total}
Quorum:           2
Flags:            {flags}
"""


def last_instructions(parser, *lines):
    return step_instructions(perform_all(parser, *lines)[-1])


def commands(blocks, prefix=""):
    """Return the devices and the text of each line that has a prefix."""
    found = []
    for block in blocks:
        found += ((" ".join(block.devices), line) for line in block.lines if line.startswith(prefix))
    return found


def succeeds(blocks, node, functions="", root=None):
    """Run the blocks of a node with some shell functions, and with its files below a folder."""
    for block in blocks:
        script = "\n".join(block.lines)
        if root is not None:
            script = script.replace("/etc/", f"{root}/etc/").replace("/var/", f"{root}/var/")
        if node in block.devices:
            prelude = f"seq() {{ echo 1; }}; sleep() {{ :; }}\n{functions}\n"
            if subprocess.run(["bash", "-c", prelude + script], check=False).returncode:
                return False
    return True


def tools(total=3, flags="Quorate", answer="Yes"):
    report = QUORUMTOOL.format(total=total, flags=flags, answer=answer)
    return (
        f"corosync-quorumtool() {{ echo '{report}'; }}; corosync-cfgtool() {{ :; }}; systemctl() {{ :; }}\n"
        "corosync-cmapctl() { echo 'quorum.wait_for_all (u8) = 1'; }; pidof() { :; }; cmp() { :; }"
    )


def accepted_votes(instructions, node):
    """Return the votes with which a node of three passes its last check. Two votes give quorum."""
    block = [block for block in instructions.checks if node in block.devices][-1]
    reports = {total: tools(total, answer="Yes" if total > 1 else "No") for total in (1, 2, 3)}
    return [total for total, report in reports.items() if succeeds([block], node, report)]

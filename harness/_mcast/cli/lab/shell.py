"""``mcast shell``: open a shell on a node of a persistent lab, with the node's name in the prompt."""

import os
import shutil
from pathlib import Path

import click

from _mcast.engine.control import client
from ..shared.lab_options import lab_option, run_program


@click.command(name="shell")
@lab_option
@click.argument("node")
def command(lab: str | None, node: str) -> None:
    """Open a shell on a node, or in a switch's network namespace. All mcast commands work in the shell."""
    entered = client.send_request(client.select_lab(lab), "enter", device=node)
    if "image" in entered.said:  # the user's own shell need not exist in the image
        shell = "/bin/sh"
    else:
        shell = os.environ.get("SHELL") or shutil.which("bash") or "/bin/sh"
    raise SystemExit(run_program(entered, (shell,), _environment(shell, entered.said["device"])))


def _environment(shell: str, device: str) -> dict[str, str]:
    """Return the additional variables for a shell whose prompt shows the node's name.

    The startup files of bash overwrite PS1, so for bash the prompt is set by PROMPT_COMMAND.
    """
    if Path(shell).name != "bash":
        return {"PS1": f"{device}$ "}
    return {"PROMPT_COMMAND": f"PS1='{device}:\\w\\$ '; unset PROMPT_COMMAND"}

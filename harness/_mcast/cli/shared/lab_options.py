"""Shared helpers for commands that use a persistent lab: lab selection and usage hints."""

import os
from collections.abc import Callable, Mapping, Sequence

import click

from _mcast.engine.control import addresses, client
lazy from _mcast.engine.control import local_exec
lazy from _mcast.engine.control.image_process import ImageProcess

NODE = "n1"
_ADMIN_PATHS = ("/usr/local/sbin", "/usr/sbin", "/sbin")
"""Directories that contain ``ip``, ``tcpdump`` and corosync, but may not be on an ordinary user's PATH."""


def lab_option[Command: Callable[..., object]](command: Command) -> Command:
    """Add the ``--lab NAME`` option, which is required if several labs are running."""
    text = "Name of the lab, or a prefix of its name. Required only if several labs are running."
    return click.option("--lab", metavar="NAME", help=text)(command)


def environment(**more: str) -> dict[str, str]:
    """Return the environment variables for a program in a lab.

    Programs in a lab always run as root, so the administration directories are added to PATH.
    """
    paths = os.environ.get("PATH", os.defpath).split(os.pathsep)
    paths += [path for path in _ADMIN_PATHS if path not in paths]
    return {**os.environ, "PATH": os.pathsep.join(paths), **more}


def run_program(entered: client.Response, argv: Sequence[str], variables: Mapping[str, str]) -> int:
    """Run a program on the device that an ``enter`` request has selected, and return its exit status.

    ``variables`` are added to the environment of the device's image, or else to that of this process.
    """
    allowed = entered.said.get("allow_host_control", False)
    image = None
    if "image" in entered.said:
        image = ImageProcess(**entered.said["image"])
        variables = {**image.environment, "TERM": os.environ.get("TERM", "dumb"), **variables}
    else:
        variables = environment(**variables)
    program = local_exec.program(argv, variables, allow_host_control=allowed, image=image)
    return local_exec.run(entered.namespaces, program)


def usage_hints(lab: str, nodes: tuple[str, ...]) -> str:
    """Return suggested commands for using a persistent lab, one per line.

    The commands include ``--lab`` if other labs are running.
    """
    which = f"--lab {lab} " if addresses.names() not in {(), (lab,)} else ""
    node = nodes[0] if nodes else NODE
    ways = (
        (f"mcast shell {which}{node}", f"open a shell on {node}"),
        (f"mcast exec {which}{node} -- ip maddr", f"run a program on {node}"),
        (f"mcast set {which}STEP", "change the network, for example with sw1.querier=on"),
        (f"mcast traffic {which}start", "start the scenario's streams and show which hosts receive them"),
        (f"mcast capture {which}{node}", "capture the traffic on an interface"),
        (f"mcast down {which}".rstrip(), "stop the lab"),
    )
    width = max(len(command) for command, _ in ways)
    return "\n".join(f"  {command:{width}}  {description}" for command, description in ways)

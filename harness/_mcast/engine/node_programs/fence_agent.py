"""``fence_mcast``, a fence agent that switches the power of a lab's nodes.

The agent follows the API of the ClusterLabs fence agents. Like a management controller, it works whatever the
state of the lab's network. It reaches the lab through an abstract socket, which exists only in the network
namespaces of the nodes.
"""

import socket
import sys
import time

NAME = "fence_mcast"
ADDRESS = "\0multicast-harness/power"
OPERATIONS = ("on", "off", "reboot", "status", "list", "monitor")
PANIC = "panic"
"""The request with which a node resets itself."""
OK, ERROR = "ok", "error"
"""The first words of the lab's replies. A request is an operation, followed by a node's name."""
MESSAGE_SIZE = 1 << 16
_FAILED, _IS_OFF = 1, 2
_TIMEOUT_S = 20.0
_OPTIONS = {
    "-o": "action",
    "--action": "action",
    "-n": "plug",
    "--plug": "plug",
    "--power-wait": "power_wait",
}
_USAGE = f"usage: {NAME} [-o {'|'.join(OPERATIONS)}|metadata] [-n NODE] [--power-wait SECONDS]"
_ACTIONS = "".join(f'<action name="{action}"/>' for action in (*OPERATIONS, "metadata"))
_METADATA = f"""<?xml version="1.0"?>
<resource-agent name="{NAME}" shortdesc="Fence agent for the nodes of a multicast-harness lab">
<longdesc>Switches a node of the lab off or on, or reboots it.</longdesc>
<parameters>
<parameter name="action"><content type="string" default="reboot"/>
<shortdesc lang="en">The fencing action</shortdesc></parameter>
<parameter name="plug"><content type="string"/>
<shortdesc lang="en">The name of the node in the scenario</shortdesc></parameter>
<parameter name="port"><content type="string"/>
<shortdesc lang="en">Another name for plug</shortdesc></parameter>
<parameter name="power_wait"><content type="second" default="0"/>
<shortdesc lang="en">The time to wait before reporting success</shortdesc></parameter>
</parameters>
<actions>{_ACTIONS}</actions>
</resource-agent>"""


def main(arguments: list[str]) -> int:
    """Perform the action that the arguments or standard input specify, and return the exit status."""
    try:
        options = _parse_arguments(arguments) if arguments else _parse_input()
        action = options.get("action", "reboot")
        if action == "metadata":
            sys.stdout.write(f"{_METADATA}\n")
            return 0
        wait_s = float(options.get("power_wait", 0))
        answer = request(action, options.get("plug") or options.get("port") or options.get("nodename", ""))
    except ValueError as error:
        sys.stderr.write(f"{NAME}: {error}\n")
        return _FAILED
    except OSError as error:
        sys.stderr.write(f"{NAME}: cannot reach the lab's power switch: {error}\n")
        return _FAILED
    if action == "list":
        sys.stdout.write("".join(f"{node},\n" for node in answer.split()))
    elif action == "status":
        sys.stdout.write(f"Status: {answer.upper()}\n")
        return _IS_OFF if answer == "off" else 0
    elif action != "monitor":
        time.sleep(wait_s)
    return 0


def request(operation: str, node: str = "") -> str:
    """Send a request to the lab, and return its answer. Raises ValueError if the lab rejects the request."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sock:
        sock.settimeout(_TIMEOUT_S)
        sock.bind("")  # the kernel chooses an abstract address
        sock.sendto(f"{operation} {node}".encode(), ADDRESS)
        status, _, answer = sock.recv(MESSAGE_SIZE).decode().partition(" ")
    if status != OK:
        raise ValueError(answer)
    return answer


def _parse_arguments(arguments: list[str]) -> dict[str, str]:
    options = {}
    remaining = iter(arguments)
    for argument in remaining:
        option, has_value, value = argument.partition("=")
        value = value if has_value else next(remaining, "")
        if option not in _OPTIONS or not value:
            raise ValueError(_USAGE)
        options[_OPTIONS[option]] = value
    return options


def _parse_input() -> dict[str, str]:
    """Parse the ``name=value`` lines with which Pacemaker passes the parameters."""
    options = {}
    for line in sys.stdin:
        name, _, value = line.strip().partition("=")
        options[name] = value
    return options


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

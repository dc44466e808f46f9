"""The options that describe a site. Each command selects those that apply to it."""

from collections.abc import Callable
from typing import Any

import click

from _mcast.cli.shared.value_types import PlatformChoice
from _mcast.image_sources import SYNTAX as IMAGE_SYNTAX
from _mcast_site.api.site_options import FENCING_POLICIES, platform_names
from _mcast_site.model.flows import SYNTAX
from _mcast_site.model.host_settings.tools import TOOL_CHOICES
from _mcast_site.site_options import FLAGS, MULTICAST_STATES

_NEED_SYNTAX = "tcp|udp:ADDRESS:PORT[,from=NODE][,size=BYTES]"
_MULTICAST_HELP = (
    f"Diagnose this multicast flow, specified as {SYNTAX}. Put an IPv6 group in brackets. The option "
    "can be repeated. By default, the flows are taken from captures, memberships, sockets and routes."
)
_SETTINGS: dict[str, dict[str, Any]] = {
    "platform": {
        "type": PlatformChoice(platform_names),
        "help": "Platform of the configurations. Overrides automatic detection.",
    },
    "network_tool": {
        "type": click.Choice(tuple(TOOL_CHOICES)),
        "help": "The program that applies /etc/network/interfaces. Overrides automatic detection.",
    },
    "vlan": {"type": click.IntRange(1, 4094), "help": "The cluster's VLAN. Overrides automatic detection."},
    "profile": {
        "metavar": "[SWITCH=]FILE",
        "multiple": True,
        "help": "Use a measured or hand-written profile for this switch, or for all switches of its "
        "platform. Can be repeated.",
    },
    "fencing": {
        "type": click.Choice(FENCING_POLICIES),
        "help": "The software that fences the cluster's nodes. Overrides the guessed policy.",
    },
    "flows": {
        "metavar": _NEED_SYNTAX,
        "multiple": True,
        "help": "Add a need: connections from the nodes to a server, or to each other in a subnet. "
        "Can be repeated.",
    },
    "ignore_needs": {
        "metavar": "NAME",
        "multiple": True,
        "help": "Leave out a need that the site does not have, such as ssh. Can be repeated.",
    },
    "image": {
        "metavar": "SOURCE",
        "help": f"Run corosync from this image in labs, with your permissions: {IMAGE_SYNTAX}.",
    },
    "multicast": {
        "type": click.Choice(MULTICAST_STATES),
        "help": "State whether the cluster's multicast works today, for the check of a change or a fix. "
        "By default, the switches' profiles decide.",
    },
}


def site_options[F: Callable[..., object]](*names: str) -> Callable[[F], F]:
    """Return a decorator that adds the options for some fields of ``SiteOptions`` to a command."""

    def add_options(command: F) -> F:
        for name in reversed(names):
            command = click.option(FLAGS[name], name, **_SETTINGS[name])(command)
        return command

    return add_options


def diagnosed_flow_option[F: Callable[..., object]](*, has_needs: bool) -> Callable[[F], F]:
    """Return the ``--flow`` option of a diagnosis, which names multicast and, with ``has_needs``, needs."""
    text = (
        f"{_MULTICAST_HELP} A flow specified as {_NEED_SYNTAX} adds a need." if has_needs else _MULTICAST_HELP
    )
    return click.option(FLAGS["flows"], "flows", multiple=True, metavar="FLOW", help=text)

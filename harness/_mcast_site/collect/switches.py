"""The commands that print a switch's configuration, neighbours, snooping state, port state and log.

The platform names are those of ``mcast import --platform``. This table is not part of the platform files in
``emit``, because the standalone tools file contains neither those files nor a YAML parser.
"""

from __future__ import annotations

from dataclasses import dataclass

_SNOOPING = "show ip igmp snooping"
_CISCO_STATE = (_SNOOPING, f"{_SNOOPING} querier", f"{_SNOOPING} mrouter", f"{_SNOOPING} groups")
_COMWARE_NEIGHBOURS = "display lldp neighbor-information list"


@dataclass(frozen=True, slots=True, kw_only=True)
class ShowCommands:
    """The read-only commands of one platform. ``VLAN`` stands for the number of the cluster's VLAN."""

    paging: str = "terminal length 0"
    configuration: str = "show running-config"
    neighbours: str = "show lldp neighbors"
    state: tuple[str, ...] = ()
    """The commands whose output ``mcast diagnose`` can read."""
    events: tuple[str, ...] = ()
    """The commands that print the clock, the uptime, the state and counters of the ports, and the log."""


def _junos(*state: str) -> ShowCommands:
    return ShowCommands(
        paging="set cli screen-length 0",
        configuration="show configuration",
        state=state,
        events=("show system uptime", "show interfaces extensive", "show log messages"),
    )


def _cisco_events(interfaces: str, disabled: str, log: str) -> tuple[str, ...]:
    return ("show clock", "show version", f"{interfaces} status {disabled}", interfaces, log)


def _comware(*state: str) -> ShowCommands:
    return ShowCommands(
        paging="screen-length disable",
        configuration="display current-configuration",
        neighbours=_COMWARE_NEIGHBOURS,
        state=state,
    )


SWITCHES = {
    "aos-cx": ShowCommands(
        paging="no page",
        neighbours="show lldp neighbor-info detail",
        state=(_SNOOPING, f"{_SNOOPING} vlan VLAN"),
    ),
    "arista-eos": ShowCommands(
        # EOS 4.23 renamed the querier command, so a switch may reject either name.
        state=(*_CISCO_STATE, "show igmp snooping querier"),
        events=_cisco_events("show interfaces", "errdisabled", "show logging"),
    ),
    "cisco-ios": ShowCommands(
        neighbours="show lldp neighbors detail",
        state=_CISCO_STATE,
        events=_cisco_events("show interfaces", "err-disabled", "show logging"),
    ),
    "cisco-nxos": ShowCommands(
        neighbours="show lldp neighbors detail",
        state=_CISCO_STATE,
        events=_cisco_events("show interface", "err-disabled", "show logging logfile"),
    ),
    "cisco-sg": ShowCommands(paging="terminal datadump"),
    "comware": _comware("display igmp-snooping", "display igmp-snooping group vlan VLAN"),
    "comware-5": _comware("display igmp-snooping group vlan VLAN"),
    "dell-n": ShowCommands(
        neighbours="show lldp remote-device all", state=(f"{_SNOOPING} querier vlan VLAN",)
    ),
    "dell-os10": ShowCommands(configuration="show running-configuration"),
    "dell-os9": ShowCommands(),
    "fastiron": ShowCommands(
        paging="skip-page-display", state=("show ip multicast", "show ip multicast vlan VLAN")
    ),
    "fastpath": ShowCommands(
        neighbours="show lldp remote-device all", state=("show igmpsnooping", "show igmpsnooping querier")
    ),
    "huawei": ShowCommands(
        paging="screen-length 0 temporary",
        configuration="display current-configuration",
        neighbours="display lldp neighbor brief",
        state=tuple(
            f"display igmp-snooping {table}vlan VLAN"
            for table in ("", "querier ", "router-port ", "port-info ")
        ),
    ),
    "junos": _junos("show igmp-snooping vlans"),
    "junos-els": _junos("show igmp snooping membership"),
    "netiron": ShowCommands(neighbours="show lldp neighbors detail"),
    "procurve": ShowCommands(
        paging="no page",
        neighbours="show lldp info remote-device",
        state=("show ip igmp", "show ip igmp vlan VLAN config"),
    ),
    "routeros": ShowCommands(
        paging="",
        configuration="/export",
        neighbours="/ip neighbor print detail without-paging",
        state=("/interface bridge mdb print without-paging",),
    ),
}


def format_instructions(platform: str) -> str:
    """Return the commands to run on a switch, grouped by output file."""
    commands = SWITCHES[platform]
    steps = {
        "Turn off paging for this session": (commands.paging,),
        "Save the output as SWITCH.cfg": (commands.configuration,),
        "Save the output as SWITCH-lldp.txt": (commands.neighbours,),
        "Save the commands and their output as SWITCH-igmp.txt": commands.state,
        "Save the commands and their output as SWITCH-events.txt": commands.events,
    }
    lines = [f"{platform}: run these commands on each switch, and replace SWITCH with its host name."]
    if any("VLAN" in command for command in commands.state):
        lines.append("Replace VLAN with the number of the cluster's VLAN.")
    for heading, step in steps.items():
        if any(step):
            lines += ["", f"{heading}:", *(f"    {command}" for command in step)]
    lines += ["", "The configuration contains the switch's secrets. Remove them before you send the file."]
    if commands.events:
        lines.append("The log can contain passwords too, if the switch logs commands.")
    return "\n".join(lines) + "\n"

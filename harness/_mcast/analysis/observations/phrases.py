"""Formatting of times, table changes and names, shared by explanations and verdicts.

Times are seconds of scenario time, shown with one to three decimal places.
"""

from _mcast.plan.types.fencing import ResetCause
from .causes import format_cause, in_brackets
from .model import Mode, NodeReset, TableUpdate

_UNREGISTERED = {
    "flood": "unregistered groups are flooded",
    "router-ports": "unregistered groups are forwarded only to router ports",
    "drop": "unregistered groups are dropped",
}


def format_time(at_s: float) -> str:
    """Format a time: ``25.0 s``, ``0.125 s``."""
    whole, _, decimals = f"{at_s:.3f}".partition(".")
    return f"{whole}.{decimals[0]}{decimals[1:].rstrip('0')} s"


def names(found: tuple[str, ...], most: int = 8) -> str:
    """Format at most ``most`` names: ``n1 n2 n3 and 4 more``. Return ``none`` if there are no names."""
    if not found:
        return "none"
    rest = len(found) - most
    return " ".join(found) if rest <= 0 else f"{' '.join(found[:most])} and {rest} more"


def describe_reset(reset: NodeReset) -> str:
    """Describe a reset: ``n1 fenced n2 at 25.0 s``."""
    events = {
        ResetCause.FENCE_AGENT: f"{reset.by} fenced {reset.host}",
        ResetCause.WATCHDOG: f"the watchdog reset {reset.host}",
        ResetCause.PANIC: f"SBD reset {reset.host}",
        ResetCause.REBOOT: f"{reset.host} rebooted itself",
        ResetCause.POWER_OFF: f"{reset.host} powered itself off",
    }
    return f"{events[ResetCause(reset.cause)]} at {format_time(round(reset.at_s, 1))}"


def change(line: TableUpdate | Mode) -> str:
    """Format a table change: ``20.1 s sw1: p2 is no longer a member port for 239.192.0.1 (...)``."""
    return f"{format_time(line.at_s)} {line.switch}: {describe_change(line)}"


def describe_change(line: TableUpdate | Mode) -> str:
    """Format a table change like ``change``, but without the time and the switch name."""
    description = _line(line) if isinstance(line, TableUpdate) else _mode(line)
    return (
        description if format_cause(line.cause) in description else f"{description}{in_brackets(line.cause)}"
    )


def _line(line: TableUpdate) -> str:
    match line.table:
        case "member" if not line.port:
            state = "is now" if line.present else "is no longer"
            return f"{line.group} {state} registered without members"
        case "member":
            of = f" ({line.filter})" if line.filter else ""
            state = "became" if line.present else "is no longer"
            return f"{line.port} {state} a member port for {line.group}{of}"
        case "router-port":
            of = "an MLD" if line.protocol == "mld" else "a"
            return f"{line.port} {'became' if line.present else 'is no longer'} {of} router port"
        case _:
            of = "MLD querier" if line.protocol == "mld" else "querier"
            return f"{of} {line.address} {'was learned' if line.present else 'is no longer present'}"


def _mode(mode: Mode) -> str:
    snooping = "MLD snooping" if mode.protocol == "mld" else "snooping"
    if not mode.snooping:
        return f"{snooping} is off"
    return f"{snooping} is on, {_UNREGISTERED.get(mode.unregistered, mode.unregistered)}"


def describe_address_problem(problem: str, address: str, port: int) -> str:
    """Describe the ``problem`` of a ``ClusterAddress`` record, as a clause without its subject."""
    reasons = {
        "missing": "none of its interfaces has that address",
        "down": "its interface is down",
        "tentative": "duplicate address detection has not succeeded",
        "in-use": f"UDP port {port} was in use when corosync started",
    }
    return f"cannot use its address {address}, because {reasons.get(problem, problem)}"

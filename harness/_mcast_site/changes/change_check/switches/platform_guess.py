"""Decide whether the result of a change could depend on a platform that was not identified with certainty."""

from dataclasses import replace

from _mcast_site.ingest.configs.read import Configuration, read
from _mcast_site.model.devices import Port
from _mcast_site.model.switchports import switchports
from ..pairing import DevicePair, Pairing
from .change import is_setting
from .multicast_settings import is_multicast_change

_REMEDY = "include the header or version line that the switch prints with its configuration"


def without_platform_guesses(pairing: Pairing) -> Pairing:
    """Report the changes that depend on a guessed platform as unverified, and exclude them from the check."""
    devices = []
    findings = list(pairing.findings)
    for pair in pairing.devices:
        changes = [change for change in pair.changes if is_setting(change)]
        is_switch = bool(pair.old.platform.profile)
        doubt = _doubt(pair) if changes and is_switch else ""
        if not doubt:
            devices.append(pair)
            continue
        findings += [replace(change.unverified(doubt), needs_input=True) for change in changes]
        devices.append(DevicePair(old=pair.old, new=pair.old))
    return replace(pairing, devices=devices, findings=findings)


def _doubt(pair: DevicePair) -> str:
    """Return why a change to a switch cannot be evaluated, or "" if every possible platform agrees."""
    name = pair.old.platform.name
    if pair.old.may_be_unsupported:
        return f"the file may not be for {name}, because many of its statements are unknown; {_REMEDY}"
    changes_multicast = any(map(is_multicast_change, pair.changes))
    for candidate in pair.old.other_platforms:
        old, new = _parse_as(pair.old, candidate), _parse_as(pair.new, candidate)
        has_other_defaults = changes_multicast and old.platform.profile != pair.old.platform.profile
        if has_other_defaults or _changed_ports(old, new) != _changed_ports(pair.old, pair.new):
            return f"the file may be for {name} or {candidate}, on which this change differs; {_REMEDY}"
    return ""


def _parse_as(configuration: Configuration, platform: str) -> Configuration:
    """Parse the text of a configuration again, as that of another platform."""
    text = "\n".join(line.text for line in configuration.coverage.lines)
    parsed = read(text, platform=platform)
    assert parsed is not None
    return parsed


def _changed_ports(old: Configuration, new: Configuration) -> dict[str, list[Port]]:
    """Return both versions of each port that differs, without the MTU, which depends on the platform."""
    before, after = switchports(old.device), switchports(new.device)
    changed = {}
    for name in before | after:
        old_port, new_port = before.get(name), after.get(name)
        if old_port == new_port:
            continue
        versions = [port for port in (old_port, new_port) if port is not None]
        changed[name] = [replace(port, mtu=None) for port in versions]
    return changed

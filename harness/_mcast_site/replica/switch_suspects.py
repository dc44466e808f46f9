"""Turn the candidate changes for the imported switches into suspects."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from _mcast.plan.build import build
from _mcast.scenario.source import parse, to_data
from ..search.fix.model import CandidateChange, Place, Risk
from ..search.fix.port_candidates import port_changes_for
from ..search.fix.switch_candidates import switch_changes
from .application import QUORUM_DEVICE_LINK, Application
from .kernel_state.model import DeviceChange, StateClass, Suspect
from .switch_model import End, SwitchModel

_TABLES = {"ports": "", "vlans": "VLAN ", "acls": "the ACL "}
"""The tables of a switch, each with the words that precede the name of an entry in a message."""
_ENTRY_INDEX = 4
"""The position of the entry in a place such as ("network", "switches", SWITCH, "ports", PORT)."""


def switch_suspects(model: SwitchModel, application: Application) -> Iterator[Suspect]:
    """Yield a suspect for each change that removes a cause on the switches, the least risky first."""
    plan = build(model.variant)
    vlans = tuple(dict.fromkeys(model.cabling.vlans.values()))
    ports: set[int] = set()
    if application.cluster is not None:
        ports = {path.port for path in application.paths if path.link != QUORUM_DEVICE_LINK}
    candidates = (
        *switch_changes(model.variant.scenario.network, plan),
        *port_changes_for(model.variant, plan, vlans, tuple(sorted(ports))),
    )
    for candidate in sorted(candidates, key=lambda candidate: candidate.risk):
        if candidate.risk is Risk.MUCH:
            continue
        places = [place for place, _ in candidate.changes]
        if all(_is_real_setting(place, model) for place in places):
            yield _suspect(candidate, model, places)


def _is_real_setting(place: Place, model: SwitchModel) -> bool:
    """Return whether a place is on a switch, and not on a port that stands in for an unknown one."""
    if place[:2] != ("network", "switches"):
        return False
    port = _port_at(place)
    return port is None or model.is_configured(port)


def _port_at(place: Place) -> End | None:
    """Return the switch port to which a setting belongs, or None if it is a setting of the whole switch."""
    match place:
        case ("network", "switches", switch, "ports", port, *_):
            return str(switch), str(port)
    return None


def edits_only(suspect: Suspect, ports: Collection[tuple[str, str]]) -> bool:
    """Return whether the reset of a switch setting changes nothing but some ports."""
    assert suspect.reset.on_switch is not None
    return all(_port_at(place) in ports for place, _ in suspect.reset.on_switch.changes)


def apply_candidate(network: dict[str, Any], candidate: CandidateChange) -> None:
    """Edit the network section of a scenario."""
    for place, text in candidate.changes:
        _, *path, key = map(str, place)  # Each place starts with "network".
        section: Any = network
        for name in path:
            if not isinstance(section.get(name), dict):
                section[name] = {}
            section = section[name]
        value = to_data(parse(text, Path("a change")))
        if value is None:
            section.pop(key, None)
        else:
            section[key] = value


def _suspect(candidate: CandidateChange, model: SwitchModel, places: Sequence[Place]) -> Suspect:
    """Describe the setting that a change edits, and cite its configuration line."""
    # A place is "network", "switches", the name of the switch, and then the path within the switch.
    _, _, name, *path = map(str, places[0])
    switch = model.network["switches"][name]
    value, location = _look_up(switch, path)
    new_value = to_data(parse(candidate.changes[0][1], Path("a change")))
    unchanged = _ports_in(new_value, switch)
    subjects = [port for port in _ports_in(value, switch) if port not in unchanged]
    if len(path) == 1 and subjects:  # The switch has this setting for some of its ports.
        _, location = _look_up(switch, ["ports", subjects[0], path[0]])
    else:
        subjects = _edited_entries(path[0], places)
    text = _describe(path, value, subjects)
    if path[0] == "acls" and (users := _acl_users(switch, path[1])):
        location = next(iter(users.values()))
        text += f" on {', '.join(users)}"
    file, _, number = location.rpartition(":")
    return Suspect(
        host=name,
        state_class=StateClass.SWITCH,
        text=text,
        quote="",
        file=file,
        line=int(number) if number.isdecimal() else 0,
        reset=DeviceChange(on_switch=candidate, instruction=candidate.text),
    )


def _acl_users(switch: Mapping[str, Any], acl: str) -> dict[str, str]:
    """Return the ports that use an access list, each with the line that attaches the list."""
    users = {}
    for port in switch.get("ports", {}):
        for key in ("acl_in", "acl_out"):
            attached, location = _look_up(switch, ["ports", port, key])
            if attached == acl:
                users[port] = location
    return users


def _ports_in(value: object, switch: Mapping[str, Any]) -> list[str]:
    """Return the ports that a setting of a switch has as its keys, or lists for each of its keys."""
    if not isinstance(value, dict):
        return []
    names = set(value)
    for item in value.values():
        names.update(map(str, item if isinstance(item, list | tuple) else [item]))
    return [port for port in switch.get("ports", {}) if port in names]


def _edited_entries(table: str, places: Sequence[Place]) -> list[str]:
    """Name each port, VLAN or ACL that a change edits once. Return an empty list for other settings."""
    if table not in _TABLES:
        return []
    entries = (place[_ENTRY_INDEX] for place in places if len(place) > _ENTRY_INDEX)
    return list(dict.fromkeys(f"{_TABLES[table]}{entry}" for entry in entries))


def _describe(path: Sequence[str], value: object, subjects: Sequence[str]) -> str:
    """Return a noun phrase for the setting at a path within a switch, which applies to the ``subjects``."""
    names = ", ".join(subjects)
    is_whole_entry = path[0] in _TABLES and len(path) == 2
    if is_whole_entry:  # The change adds or removes a port, a VLAN or an ACL.
        return names if value else f"the missing {names}"
    text = _describe_setting(path[-1], value)
    return f"{text} of {names}" if names else text


def _look_up(switch: Mapping[str, Any], path: Sequence[str]) -> tuple[Any, str]:
    """Return the value of a setting or None, and the nearest known configuration line as "file:line"."""
    value: Any = switch
    location = ""
    for key in path:
        if not isinstance(value, dict):
            return None, location
        lines = value.get("lines", {})
        location = lines.get(key) or lines.get("port") or location
        value = value.get(key)
    return value, location


def _describe_setting(key: str, value: object) -> str:
    if key == "refused_groups":
        return "the IGMP filter"
    setting = key.replace("_", " ")
    if value is None:
        return f"the default {setting} setting"
    if isinstance(value, dict | list):
        return f"the {setting} setting"
    if isinstance(value, bool):
        value = "on" if value else "off"
    return f'the {setting} setting "{value}"'

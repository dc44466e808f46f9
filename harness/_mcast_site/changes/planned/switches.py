"""Test the commands of a fix on the original configuration of their switch."""

import re
from collections.abc import Collection, Mapping
from dataclasses import replace
from ipaddress import IPv4Interface, IPv4Network
from itertools import chain

from pydantic import ValidationError

from _mcast.scenario.profiles import load
from _mcast.scenario.sections.switches import Switch
from _mcast_site.emit.changes import profile_defaults
from _mcast_site.emit.comparison import ALLOWED, changed_values, comparable_settings
from _mcast_site.emit.differences.verification import apply_commands, verify_commands
from _mcast_site.emit.differences.versions import parse_text, supports
from _mcast_site.emit.differences.writer import write_change
from _mcast_site.emit.ios_releases import has_unified_mtu
from _mcast_site.emit.substitution import is_safe_name
from _mcast_site.emit.text_edits import access_list_edits, text_edits, with_appended_commands
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.cluster_networks import parse_ipv4
from _mcast_site.ingest.draft.hosts.uplinks import ipv4_addresses
from _mcast_site.ingest.draft.progress import named_switches
from _mcast_site.ingest.draft.switches.entries import SwitchTranscriber
from _mcast_site.ingest.load import Site
from _mcast_site.model.changes import CommandStatus, SettingKey, SwitchCommands
from _mcast_site.model.port_index import PortIndex, member_vlans
from _mcast_site.model.port_trees import port_tree
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from ..change_check.inputs.written_fix import with_commit
from .files import PlannedFiles, unknown_lines

_USUAL_PREFIX = 24
_TIMERS = frozenset({"membership_interval", "querier.query_interval"})


def check_commands(edit: SwitchCommands, files: PlannedFiles) -> SwitchCommands:
    """Return the commands with the result of their test. Commands that fail the test are removed.

    If a platform has no editor, the commands stay untested, and the configuration is patched instead.
    """
    if edit.status is CommandStatus.TESTED:
        return edit
    old = named_switches(files.site.switches).get(edit.device)
    if old is None:
        return replace(edit, reason=f"the input has no configuration of {edit.device}")
    edit = replace(edit, intended=tuple((_in_default_vlan(key, old), value) for key, value in edit.intended))
    edit = _with_bridge_name(_with_querier_address(edit, old, files.site), old)
    if has_unified_mtu(old.device):
        edit = replace(edit, commands=_without_jumbo(edit.commands), undo=_without_jumbo(edit.undo))
    if edit.placeholders:
        return replace(edit, reason=f"the input does not show the value of {edit.placeholders[0]}")
    if not edit.intended:
        return replace(edit, reason="the input does not show the ports that they change")
    return _replay(edit, old) if supports(old) else _patch(edit, old, files)


def _in_default_vlan(key: SettingKey, old: Configuration) -> SettingKey:
    """Assign a multicast setting to the default VLAN, because a scenario without VLANs specifies none."""
    is_of_switch = key.name in {"stp", "mtu"} or key.name.startswith("acl ")
    has_vlans = bool(old.device.vlans.keys() - {DEFAULT_VLAN})
    if key.vlan or key.port or is_of_switch or (key.name == "snooping" and has_vlans):
        return key
    return key._replace(vlan=DEFAULT_VLAN)


def _without_jumbo(commands: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(command.replace("system mtu jumbo", "system mtu") for command in commands)


def _replay(edit: SwitchCommands, old: Configuration) -> SwitchCommands:
    commands = with_commit(old, edit.commands)
    text = apply_commands(old, commands).text
    problem = _find_wrong_setting(edit, old, parse_text(text, old))
    tested = replace(edit, status=CommandStatus.TESTED, reason="", file=old.coverage.source, manual=())
    if not problem and not verify_commands(old, commands, with_commit(old, edit.undo)).problems:
        return tested
    # A template may be missing, or may not know a previous value or a sequence number. The writer of runbooks
    # derives the commands from the intended configuration instead.
    planned = _edit_text(edit, old, apply_commands(old, with_commit(old, ())).text) if problem else text
    if planned is not None:
        written = write_change(old, parse_text(planned, old))
        if not (written.withheld or written.commands.manual or written.undo.manual):
            # As with a template, the report tells the user how to enter and leave configuration mode.
            return replace(tested, commands=written.commands.settings, undo=written.undo.settings)
        problem = written.withheld or "they would contain a secret"
    return replace(edit, commands=(), undo=(), status=CommandStatus.WITHHELD, reason=problem)


def _patch(edit: SwitchCommands, old: Configuration, files: PlannedFiles) -> SwitchCommands:
    edit = replace(edit, reason=f"commands cannot be applied to {old.platform.title}")
    for file in files.site.files:
        if file.member.name != old.coverage.source or len(file.configurations) != 1:
            continue
        appended = with_appended_commands(file.text, edit.commands)
        planned = _edit_text(edit, old, file.text)
        if planned is None and not _find_wrong_setting(edit, old, parse_text(appended, old)):
            planned = appended
        if planned is not None:
            files.update(file.member, planned, edit.device)
            return replace(edit, manual=())
    return edit


def _edit_text(edit: SwitchCommands, old: Configuration, text: str) -> str | None:
    """Return a version of a configuration that has the intended settings, or None if no edit leads to it."""
    current = parse_text(text, old)
    for key, value in edit.intended:
        of_lists = access_list_edits(current, text, key, edit.commands)
        for proposal in chain([text], of_lists, text_edits(current, text, key, value)):
            parsed = parse_text(proposal, old)
            if not _find_wrong_setting(edit, old, parsed, required={key}):
                text, current = proposal, parsed
                break
        else:
            return None
    return None if _find_wrong_setting(edit, old, current) else text


def _find_wrong_setting(
    edit: SwitchCommands, old: Configuration, new: Configuration, required: Collection[SettingKey] = ()
) -> str:
    """Describe an intended setting that ``new`` lacks, or an unintended change. Return "" if there is none.

    If ``required`` is given, the other intended settings may be missing.
    """
    intended = dict(edit.intended)
    vlans = {*old.device.vlans, *new.device.vlans, *(key.vlan for key in intended if key.vlan)}
    try:
        before, after = (_settings(each, vlans) for each in (old, new))
    except ValidationError:
        return "the resulting settings cannot be evaluated"
    defaults = profile_defaults(load(old.platform.profile))
    for key in required or intended:
        default = defaults[key.name].value if key.name in defaults else None
        wanted = default if intended[key] is None else intended[key]
        # If a querier only needs a source address, any address will do.
        is_free = key.name == "querier.address" and intended[key] is None
        actual = after.get(key, default)
        # A limit of 0 equals False in Python, but it drops all multicast.
        keeps_limit = key.name == "storm_control" and wanted is False and actual is not False
        if (actual != wanted or keeps_limit) and not is_free:
            return f"they would not lead to the intended value of {key}"
    ports = {key.port for key in intended}
    for name in ports & old.device.lags.keys():
        ports.update(old.device.lags[name].members)
    for key, value in changed_values(before, after):
        if key in before and not _is_expected(key, value, intended, ports):
            return f"they would also change {key}"
    if unknown_lines(new) > unknown_lines(old):
        return "a resulting line is not understood"
    return ""


def _is_expected(key: SettingKey, value: object, intended: Collection[SettingKey], ports: set[str]) -> bool:
    """Return whether a changed setting is intended, or follows from an intended one."""
    if key in intended:
        return True
    if key.name == "mtu":  # Some switches have one MTU for all ports.
        return any(other.name == "mtu" for other in intended)
    if key.name == "storm_control" and any(other._replace(vlan=key.vlan) == key for other in intended):
        return True  # The limit of a port applies to all VLANs.
    if (timer := key.name.removeprefix("mld.")) in _TIMERS:  # Some switches have one timer for all VLANs.
        return any(other.name == timer or (other.vlan == key.vlan and not other.port) for other in intended)
    if key.port:
        # The members of a LAG follow it, and a port that becomes a trunk gains VLANs.
        is_implied = key.name in {"state", "lacp_rate", "portfast"} or (key.name == ALLOWED and bool(value))
        return key.port in ports and (is_implied or key.port not in {other.port for other in intended})
    return any(other.vlan == key.vlan and not other.port for other in intended)


def _settings(configuration: Configuration, vlans: Collection[int]) -> dict[SettingKey, object]:
    """Return the settings that an import would find in a configuration. Raises ValidationError."""
    device, index = configuration.device, PortIndex({"": configuration.device})
    ports = [name for name, port in index.ports("").items() if not port.lag]
    bridged = [name for name in ports if "separate_bridge" not in index.port("", name).settings]
    transcriber = SwitchTranscriber(
        name="", configuration=configuration, index=index, connected=bridged, addresses=(), cluster_vlan=None
    )
    existing = [vlan for vlan in vlans if device.has_vlan(vlan) is not False]
    entry = transcriber.entry(existing, ports, device.max_packet_size())
    settings = comparable_settings(Switch.model_validate(entry), vlans, None)
    for name in ports:
        port = index.group("", name)
        tree = port_tree(device, port, member_vlans(port).intersection(existing))
        settings[SettingKey("portfast", port=name)] = not tree.blocks
    return settings


def _with_bridge_name(edit: SwitchCommands, old: Configuration) -> SwitchCommands:
    """Replace the placeholder for a switch's bridge. As in an import, the largest bridge is the switch."""
    bridge = max(old.device.bridges.values(), key=lambda each: len(each.ports), default=None)
    if bridge is None or "BRIDGE" not in edit.placeholders or not is_safe_name(bridge.name):
        return edit
    return _filled(edit, {"BRIDGE": bridge.name})


def _with_querier_address(edit: SwitchCommands, old: Configuration, site: Site) -> SwitchCommands:
    """Replace the placeholders for a querier's address with an address in the cluster's subnet."""
    subnet = _cluster_subnet(site)
    if subnet is None or "ADDRESS" not in edit.placeholders:
        return edit
    own = [address.ip for address in _routed_addresses(old) if address.ip in subnet]
    used: set[object] = {parse_ipv4(node.address) for node in site.cluster.nodes} if site.cluster else set()
    for found in site.devices:
        used.update(address.ip for address in _routed_addresses(found))
        used.update(address.ip for _, address in ipv4_addresses(found.device))
        used.update(route.gateway for route in found.device.routes)
    # A high address loses the querier election against a router. The last address is often the router's.
    free = (subnet[index] for index in range(-3, -subnet.num_addresses, -1) if subnet[index] not in used)
    address = own[0] if own else next(free, None)
    if address is None:
        return edit
    values = {"ADDRESS": str(address), "MASK": str(subnet.netmask), "LENGTH": str(subnet.prefixlen)}
    note = "" if own else f"no device in the input has the address {address}; check that it is unused"
    return replace(_filled(edit, values), note=note)


def _filled(edit: SwitchCommands, values: Mapping[str, str]) -> SwitchCommands:
    """Return some commands with values in place of their placeholders."""
    pattern = re.compile(rf"\b(?:{'|'.join(values)})\b")

    def fill(line: str) -> str:
        return pattern.sub(lambda match: values[match[0]], line)

    return replace(
        edit,
        commands=tuple(map(fill, edit.commands)),
        undo=tuple(map(fill, edit.undo)),
        placeholders=tuple(name for name in edit.placeholders if name not in values),
    )


def _routed_addresses(configuration: Configuration) -> list[IPv4Interface]:
    addresses: list[IPv4Interface] = []
    for interface in (*configuration.device.routed.values(), *configuration.device.management.values()):
        addresses += (IPv4Interface(text) for text in interface.addresses if parse_ipv4(text.split("/")[0]))
    return addresses


def _cluster_subnet(site: Site) -> IPv4Network | None:
    """Return the subnet of the cluster's first link, or None if the input does not show it."""
    nodes = site.cluster.nodes if site.cluster else ()
    addresses = [parse_ipv4(node.address) for node in nodes]
    if site.cluster and site.cluster.rings:
        addresses.append(parse_ipv4(site.cluster.rings[0].net))
    first = next(filter(None, addresses), None)
    if first is None:
        return None
    for host in site.hosts:
        for _, own in ipv4_addresses(host.device):
            if first in own.network:
                return own.network
    return IPv4Network((first, _USUAL_PREFIX), strict=False)

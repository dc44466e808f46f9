"""Make ``firewall-cmd`` commands permanent in the zone files of firewalld."""

import re
import shlex

from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.service_files import firewalld_item
from _mcast_site.ingest.configs.linux import firewalld_names as stock
from _mcast_site.ingest.configs.linux.firewalld_files import MAIN_FILE, ConfigFile, parse_file
from _mcast_site.ingest.host_inputs import network_files
from .files import NoPatchError, PlannedFiles
from .network_settings import Argv


def patch_zone(files: PlannedFiles, host: str, argv: Argv) -> None:
    """Apply a command that adds a port, protocol, rich rule or interface to a zone. Raises NoPatchError."""
    options = dict(word.removeprefix("--").partition("=")[::2] for word in argv[1:])
    if "reload" in options:
        return
    own = {
        firewalld_item(member.name): member for member in files.of_host(host) if firewalld_item(member.name)
    }
    if not own:
        raise NoPatchError(f"the input has no files of firewalld for {host}; run mcast collect again")
    zone = options.pop("zone", "") or _default_zone(files, own.get(MAIN_FILE))
    options.pop("permanent", None)
    ((option, value),) = options.items()
    if option == "change-interface":
        for member in own.values():
            text = re.sub(rf'(?m)^\s*<interface name="{re.escape(value)}" ?/>\n', "", files.text(member))
            files.update(member, text, host)
        if _set_zone_of_profile(files, host, value, zone):
            return
    member = own.get(f"zones/{zone}.xml") or _add_stock_zone(files, host, next(iter(own.values())), zone)
    before, end, after = files.text(member).rpartition("</zone>")
    element = _element(option, value)
    if not end:
        raise NoPatchError(f"{member.name} is not a zone file")
    if element not in before:
        files.update(member, f"{before}  {element}\n{end}{after}", host)


def _default_zone(files: PlannedFiles, main: Member | None) -> str:
    if main is not None:
        for setting in parse_file(ConfigFile(MAIN_FILE, main.name, files.text(main))).all("DefaultZone"):
            return setting.text
    return stock.DEFAULT_ZONE


def _set_zone_of_profile(files: PlannedFiles, host: str, interface: str, zone: str) -> bool:
    """Correct the zone in the connection profile of an interface. Return False if no profile names a zone."""
    names_interface = re.compile(rf'(?m)^(?:interface-name|DEVICE)="?{re.escape(interface)}"?$')
    for member in network_files(files.of_host(host)):
        text, count = re.subn(r"(?m)^(zone|ZONE)=.*", rf"\1={zone}", files.text(member))
        if count and names_interface.search(text):
            files.update(member, text, host)
            return True
    return False


def _add_stock_zone(files: PlannedFiles, host: str, sibling: Member, zone: str) -> Member:
    """Add the file that overrides a stock zone, with the zone's default settings."""
    if zone not in stock.ZONES or not sibling.device_path:
        raise NoPatchError(f"the input has no file for the firewalld zone {zone} of {host}")
    target, services = stock.ZONES[zone]
    lines = ['<?xml version="1.0" encoding="utf-8"?>']
    lines.append("<zone>" if target == "default" else f'<zone target="{target}">')
    lines += (f'  <service name="{name}"/>' for name in services)
    # Versions before 0.9 reject <forward/>, so the other zones of the host decide.
    if any("<forward/>" in files.text(each) for each in files.of_host(host) if firewalld_item(each.name)):
        lines.append("  <forward/>")
    member = files.add(sibling, f"/etc/firewalld/zones/{zone}.xml")
    files.update(member, "\n".join((*lines, "</zone>", "")), host)
    return member


def _element(option: str, value: str) -> str:
    """Return the XML for an option of ``firewall-cmd``."""
    if option in {"add-port", "add-source-port"}:
        port, _, protocol = value.partition("/")
        return f'<{option.removeprefix("add-")} port="{port}" protocol="{protocol}"/>'
    if option == "add-protocol":
        return f'<protocol value="{value}"/>'
    if option == "change-interface":
        return f'<interface name="{value}"/>'
    if option != "add-rich-rule":
        raise NoPatchError(f"no file setting is known for `firewall-cmd --{option}`")
    # A rich rule is a list of elements, each of which is followed by its attributes.
    tags: list[str] = []
    for word in shlex.split(value):
        name, is_attribute, text = word.partition("=")
        if is_attribute:
            tags[-1] += f' {name}="{text}"'
        else:
            tags.append(name)
    children = "".join(f"<{tag}/>" for tag in tags[1:])
    return f"<{tags[0]}>{children}</rule>"

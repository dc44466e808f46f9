"""Find the firewall rules of Proxmox VE that may select a network card by an alternative name.

pve-firewall translates such a name since release 6.0.2, but the files do not show to which card it belongs.
"""

from collections.abc import Iterator

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.changes.needs.end_state.subnets import configured_nodes
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.configs.linux.proxmox.files import FirewallScope, parse_firewall_file

_CARD_PREFIXES = ("en", "ib")
"""The prefixes of the names that udev derives for Ethernet and InfiniBand cards."""


def alternative_name_assumptions(state: SiteState) -> Iterator[Assumption]:
    """Yield an assumption for each rule that names a card which the files of its node do not mention."""
    for host in configured_nodes(state):
        interfaces = host.device.network.interfaces
        # The rules see the name of a bond, a bridge or a VLAN interface in place of the card below it.
        if all(interfaces[address.interface].kind for address in host.addresses):
            continue
        for files, scope in (
            (state.shared_firewall, FirewallScope.CLUSTER),
            (state.firewalls.get(host.name), FirewallScope.HOST),
        ):
            if files is None or files.proxmox is None:
                continue
            parsed = parse_firewall_file(files.proxmox.name, files.proxmox.text.split("\n"), scope)
            for rule, source in parsed.rules:
                if rule.interface.startswith(_CARD_PREFIXES) and rule.interface not in interfaces:
                    reason = f"{rule.interface} is assumed not to be an alternative name of a card in use"
                    yield AssumptionCode.FIREWALL_INPUT.assumption(
                        file=source.file, line=source.line, reason=reason
                    )

"""Extended IPv4 access lists of the Cisco family, with sequence numbers."""

import ipaddress
import re

from benchmarks.agreement.runbook_lab.switches.model import CommandError

_ADDRESS = r"(any|host [\d.]+|[\d.]+/\d+|[\d.]+ [\d.]+)"
_PORTS = r"(?: (eq \d+|range \d+ \d+))?"
_ENTRY = re.compile(rf"(permit|deny) (ip|udp|tcp|icmp|igmp) {_ADDRESS}{_PORTS} {_ADDRESS}{_PORTS}")


class AccessList:
    def __init__(self) -> None:
        self.entries: dict[int, str] = {}

    def enter(self, line: str) -> bool:
        """Add or remove an entry. Return False if the line is not a command of an access list."""
        negation, number, entry = re.fullmatch(r"(no )?(\d+\b)? ?(.*)", line).groups("")
        if not (_ENTRY.fullmatch(entry) or (negation and number and not entry)):
            return False
        if negation:
            matching = [key for key, known in self.entries.items() if known == entry or str(key) == number]
            if not matching:
                raise CommandError("the access list has no such entry")
            del self.entries[matching[0]]
        elif number and int(number) in self.entries:
            raise CommandError("duplicate sequence number")
        elif entry not in self.entries.values():  # the switches silently ignore a duplicate entry
            self.entries[int(number or max(self.entries, default=0) + 10)] = entry
        return True

    def ordered(self) -> list[str]:
        return [self.entries[number] for number in sorted(self.entries)]

    def resequence(self, start: int, step: int) -> None:
        self.entries = {start + index * step: entry for index, entry in enumerate(self.ordered())}

    def as_nftables(self) -> tuple[str, ...]:
        """Return the rules with the implicit denial. An empty list permits everything."""
        if not self.entries:
            return ()
        return (*map(_translate, self.ordered()), "meta protocol ip drop")


def _translate(entry: str) -> str:
    action, protocol, source, source_ports, target, target_ports = _ENTRY.fullmatch(entry).groups("")
    matches = ["meta protocol ip"]
    if protocol != "ip":
        matches.append(f"ip protocol {protocol}")
    for side, address, ports in (("s", source, source_ports), ("d", target, target_ports)):
        if address != "any":
            network = ipaddress.ip_network(address.removeprefix("host ").replace(" ", "/"))
            matches.append(f"ip {side}addr {network}")
        if ports:
            matches.append(f"{protocol} {side}port {'-'.join(ports.split()[1:])}")
    return f"{' '.join(matches)} {'accept' if action == 'permit' else 'drop'}"

"""Explicit host tracking, which a Linux bridge performs on a port with fast leave in IGMPv3 and MLDv2.

The bridge removes a source or a membership immediately only if no other host on the port has reported it
(net/bridge/br_multicast_eht.c). It does not track the hosts that send older reports.
"""

from __future__ import annotations

from collections.abc import Iterable

from ..wire.membership import EXCLUDE_RECORDS, Address, GroupRecord, RecordType
from .membership import Entry

MAX_TRACKED_HOSTS = 512
"""The default of ``mcast_eht_hosts_limit``. A host counts once for each of its groups on the port."""

_Listed = dict[Address | None, float]
"""The expiry time of each source in a host's filter. The key None marks a filter in EXCLUDE mode."""


class TrackedHosts:
    """The source filter of each host, by port and group."""

    def __init__(self) -> None:
        self._ports: dict[str, dict[Address, dict[Address, _Listed]]] = {}

    def has_hosts(self, entry: Entry) -> bool:
        """Return whether a membership had any tracked host after its last record."""
        return bool(self._hosts_of(entry))

    def record(
        self,
        entry: Entry,
        host: Address,
        record: GroupRecord,
        held: Iterable[Address],
        times: tuple[float, float],
    ) -> list[Address]:
        """Apply a host's record, and return the sources that the bridge deletes from the membership.

        ``held`` lists the sources of the membership. ``times`` is the current time and the record's expiry.
        """
        now, until_s = times
        self._expire(entry, now)
        hosts = self._hosts_of(entry)
        listed = hosts.pop(host, {})
        excludes = record.type in EXCLUDE_RECORDS
        named: tuple[Address | None, ...] = (None, *record.sources) if excludes else record.sources
        dropped: Iterable[Address] = ()
        if record.type in {RecordType.ALLOW, RecordType.BLOCK}:
            if (record.type is RecordType.ALLOW) == (None in listed):  # the record shortens the host's list
                dropped = [source for source in record.sources if listed.pop(source, None) is not None]
                named = ()
        elif record.type in {RecordType.TO_IN, RecordType.TO_EX} or excludes != (None in listed):
            listed, dropped = {}, held
        listed.update(dict.fromkeys(named, until_s))
        if listed and sum(map(len, self._ports[entry[1]].values())) < MAX_TRACKED_HOSTS:
            hosts[host] = listed
        return [source for source in dropped if not any(source in other for other in hosts.values())]

    def forget(self, entry: Entry) -> None:
        """Forget the hosts of a membership that has ended."""
        self._ports.get(entry[1], {}).pop(entry[0], None)

    def _hosts_of(self, entry: Entry) -> dict[Address, _Listed]:
        group, port = entry
        return self._ports.setdefault(port, {}).setdefault(group, {})

    def _expire(self, entry: Entry, now: float) -> None:
        hosts = self._hosts_of(entry)
        for host, listed in tuple(hosts.items()):
            if min(listed.values()) <= now:
                hosts[host] = {source: until_s for source, until_s in listed.items() if until_s > now}
                if not hosts[host]:
                    del hosts[host]

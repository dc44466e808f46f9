"""The data path to one peer: the choice of links, duplicate detection and reassembly."""

from __future__ import annotations

from multicast_harness._internal.net.protocols.knet.config import LinkPolicy
from multicast_harness._internal.net.protocols.knet.link import Link
from multicast_harness._internal.net.wire.knet import Data

_REMEMBERED_MESSAGES = 256
_REASSEMBLY_BUFFERS = 32


class Peer:
    """A remote node. ``usable`` lists the links that carry data, and is empty if the peer is unreachable."""

    __slots__ = ("_fragments", "_policy", "_seen", "_seen_before", "addresses", "links", "usable")

    def __init__(self, links: tuple[Link, ...], policy: LinkPolicy) -> None:
        self.links = {link.config.number: link for link in links}
        self.addresses = frozenset(int(link.endpoint.address) for link in links)
        """The peer's addresses as integers, for faster lookup."""
        self.usable: list[Link] = []
        self._policy = policy
        self._seen: set[int] = set()
        self._seen_before: set[int] = set()
        self._fragments: dict[int, dict[int, bytes]] = {}

    def select_links(self) -> None:
        """Update the usable links after the state of a link has changed."""
        self.usable = [link for link in self.links.values() if link.is_up and link.has_valid_mtu]
        if not self.usable:
            self.forget_messages()
        elif self._policy is LinkPolicy.PASSIVE:
            self.usable = [max(self.usable, key=lambda link: (link.config.priority, -link.config.number))]

    def links_for_message(self) -> list[Link]:
        """Return the links on which to send the next message, with all of its fragments."""
        usable = self.usable
        if len(usable) > 1 and self._policy is LinkPolicy.ROUND_ROBIN:
            usable.append(usable.pop(0))
            return usable[-1:]
        return usable

    def forget_messages(self) -> None:
        """Discard all sequence numbers and incomplete messages."""
        self._seen, self._seen_before, self._fragments = set(), set(), {}

    def receive(self, data: Data) -> bytes | None:
        """Return the message that a packet completes. Return None for duplicates and incomplete messages."""
        sequence = data.sequence
        if sequence in self._seen or sequence in self._seen_before:
            return None
        payload = self._reassemble(data) if data.fragments > 1 else data.payload
        if payload is not None:
            if len(self._seen) >= _REMEMBERED_MESSAGES:
                self._seen_before, self._seen = self._seen, set()
            self._seen.add(sequence)
        return payload

    def _reassemble(self, data: Data) -> bytes | None:
        if data.sequence not in self._fragments and len(self._fragments) >= _REASSEMBLY_BUFFERS:
            del self._fragments[next(iter(self._fragments))]
        parts = self._fragments.setdefault(data.sequence, {})
        parts[data.fragment] = data.payload
        if len(parts) < data.fragments:
            return None
        del self._fragments[data.sequence]
        return b"".join(part for _, part in sorted(parts.items()))

"""Join the two halves of relayed links in the kernel, so that the links behave like direct links."""

from collections.abc import Mapping
from socket import if_nameindex

from _mcast.net.sockets.loop import Loop
from ..linux import error_hints, nft
from ..linux.change_watcher import ChangeWatcher
from ..linux.interfaces import LINK_CHANGES, carriers
from ..linux.messages import set_link
from ..linux.namespaces import inside
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket

_TABLE = (nft.NFPROTO_NETDEV, "bypass")


def connect_interfaces(socket: NetlinkSocket, sinks: Mapping[str, int]) -> None:
    """Send all frames that arrive on each named interface out of the interface with the given index."""
    messages = [nft.new_table(*_TABLE)]
    for source, sink in sinks.items():
        messages.append(nft.new_chain(*_TABLE, source, nft.Hook.NETDEV_INGRESS, 0, source))
        messages.append(nft.new_rule(*_TABLE, source, nft.send_by(sink)))
    for portion in socket.portions(messages):
        socket.transaction(portion, "connect two interfaces", needs=error_hints.FORWARDING)


class Bypass:
    """Forwards frames and carrier changes from each of the relay's interfaces to its ``peers`` entry."""

    def __init__(self, namespace: int, peers: Mapping[str, str], loop: Loop) -> None:
        with inside(namespace):
            indexes = {name: index for index, name in if_nameindex()}
            self._rules = NetlinkSocket(NETLINK_NETFILTER)
            self._links = NetlinkSocket()
        self._peers = {indexes[source]: indexes[sink] for source, sink in peers.items()}
        connect_interfaces(self._rules, {source: indexes[sink] for source, sink in peers.items()})
        with inside(namespace):
            self._watcher = ChangeWatcher(loop, [LINK_CHANGES], self._forward_carriers)

    def stop_forwarding(self, source: str) -> None:
        """Leave the frames that arrive on an interface to the relay."""
        self._rules.transaction([nft.flush_chain(*_TABLE, source)], "stop bypassing the relay")

    def close(self) -> None:
        """Close all sockets."""
        for socket in (self._rules, self._links, self._watcher):
            socket.close()

    def _forward_carriers(self) -> None:
        """Let the far end of a link notice that a program has set its own interface down or up."""
        up = carriers(self._links)
        for source, sink in self._peers.items():
            if source in up and up[source] != (sink in up):
                self._links.request([set_link(sink, up=up[source])], "set the carrier of a relayed link")
                up.pop(sink, None)  # one interface of each link must stay up to detect the carrier's return

"""Values derived from the kronosnet settings of a planned cluster."""

from _mcast.config.cluster import KnetLink, KnetSettings, Transport
from _mcast.net.protocols.knet.config import TICK_S, first_tick_from, ping_timers
lazy from .corosync import PlanCorosync

_MERGE_S = 2.0
"""An allowance for starting corosync and for merging the rings once the links are up."""


def link_timers(cluster: PlanCorosync, link: KnetLink) -> tuple[float, float]:
    """Return the ping interval and the ping timeout of a link, in seconds."""
    interval_s, timeout_s = ping_timers(cluster.token_s, link.pong_count)
    return link.ping_interval_s or interval_s, link.ping_timeout_s or timeout_s


def startup_s(cluster: PlanCorosync) -> float:
    """Return the time that a node needs after its start to join the ring in a healthy network.

    The result is 0 unless the transport is kronosnet, whose links carry data only after several pings.
    """
    if cluster.transport is not Transport.KNET:
        return 0.0
    nodes = (cluster, *(node for _, node in cluster.differing))
    return max(joining_s(node.knet, node.token_s) for node in nodes)


def joining_s(settings: KnetSettings, token_s: float) -> float:
    """Return the time that a node needs to bring up all of its links and to join the ring."""
    ticks = 0
    for link in settings.links:
        interval_s = link.ping_interval_s or ping_timers(token_s, link.pong_count)[0]
        ticks = max(ticks, 1 + link.pong_count * first_tick_from(interval_s))
    return ticks * TICK_S + _MERGE_S


def describe_mismatch(cluster: PlanCorosync, sender: str, receiver: str, link: KnetLink) -> str:
    """Describe the setting that makes ``receiver`` ignore the packets of ``sender`` on one of its links.

    The text is a verb phrase whose subject is the receiver. Return an empty string if the settings are
    compatible.
    """
    here, there = cluster.on(receiver), cluster.on(sender)
    if here.transport is not there.transport:
        transport = here.transport.value
        return f"runs corosync with the {transport} transport, but {sender} uses {there.transport.value}"
    own = next((known for known in here.knet.links if known.number == link.number), None)
    if own is None:
        return f"has no link {link.number} in its configuration"
    if (port := here.port_of(own)) != there.port_of(link):
        return f"runs link {link.number} on port {port}, but {sender} sends to port {there.port_of(link)}"
    if (crypto := _crypto(here.knet)) != _crypto(there.knet):
        return f"uses {crypto} and discards the packets from {sender}, which uses {_crypto(there.knet)}"
    if here.knet.hash != "none" and here.knet.key_number != there.knet.key_number:
        return f"discards the packets from {sender} because the two nodes have different keys"
    return cluster.describe_wrong_name(sender, receiver, link)


def _crypto(settings: KnetSettings) -> str:
    if settings.cipher == settings.hash == "none":
        return "no encryption"
    return f"crypto_cipher {settings.cipher} with crypto_hash {settings.hash}"

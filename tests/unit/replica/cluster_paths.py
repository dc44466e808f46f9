"""The addresses and paths of a replicated cluster."""

from ipaddress import ip_address
from itertools import permutations

from _mcast.engine.netns.replica.vrrp_states import KeepalivedCheck
from _mcast.engine.netns.workloads.paths import Path
from _mcast_site.replica.application import Application

ADDRESSES = {f"n{number}": ip_address(f"10.0.0.{number}") for number in (1, 2, 3)}
PATHS = {
    (sender, receiver): Path(
        sender=sender,
        receiver=receiver,
        source=ADDRESSES[sender],
        destination=ADDRESSES[receiver],
        receiver_address=ADDRESSES[receiver],
    )
    for sender, receiver in permutations(ADDRESSES, 2)
}
APPLICATION = Application(
    name="keepalived",
    addresses={name: {0: address} for name, address in ADDRESSES.items()},
    paths=tuple(PATHS.values()),
    keepalived=KeepalivedCheck(routers={}, stable_s=1.0),
    daemon_hosts=tuple(ADDRESSES),
)

"""The size limit for multicast on IP over InfiniBand (IPoIB).

Connected mode raises an interface's MTU, but multicast still uses datagram mode. Its MTU is 4 bytes less than
that of the fabric (Linux, Documentation/infiniband/ipoib.rst).
"""

from __future__ import annotations

import re

USUAL_MULTICAST_MTU = 2044
MAX_MULTICAST_MTU = 4092
MULTICAST_LIMIT = (
    f"IP over InfiniBand limits multicast packets to {USUAL_MULTICAST_MTU} bytes ({MAX_MULTICAST_MTU} on a "
    "fabric with a 4K MTU), even in connected mode"
)
_CONNECTED_MTU = 65520
_NAME = re.compile(r"(?:\w+_)?ib[opsP]?\d")


def looks_like_infiniband(name: str, mtu: int | None) -> bool:
    """Return whether an interface has an IPoIB name, or is a bond with the MTU of connected mode."""
    return _NAME.match(name) is not None or ("bond" in name and mtu == _CONNECTED_MTU)

"""The standard names of differentiated services code points (RFC 2474)."""

from __future__ import annotations

from itertools import product

MAX_DSCP = 63
DSCP_NAMES = {
    **{f"cs{precedence}": precedence << 3 for precedence in range(8)},
    **{
        f"af{rank}{drop}": rank << 3 | drop << 1 for rank, drop in product((1, 2, 3, 4), (1, 2, 3))
    },  # RFC 2597
    "ef": 46,  # RFC 3246
}


def format_dscp(dscp: int) -> str:
    """Return the standard name of a DSCP, or its number if it has no name."""
    return next((name for name, value in DSCP_NAMES.items() if value == dscp), str(dscp))

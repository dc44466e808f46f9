# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Kernel patches that make a virtual link behave like a cable."""

from .patching import SourcePatch

CHANGES = (
    # A packet keeps its socket when it enters another namespace, so each further veth on its path would send
    # that socket another transmit timestamp. ptp4l treats the surplus as a fault of its interface.
    SourcePatch(
        file="drivers/net/veth.c",
        old=r"^\tskb_tx_timestamp\(skb\);\n",
        new=r"""\g<0>	if (!net_eq(dev_net(dev), dev_net(rcv)))
		skb_shinfo(skb)->tx_flags &= ~SKBTX_ANY_TSTAMP;
""",
    ),
)

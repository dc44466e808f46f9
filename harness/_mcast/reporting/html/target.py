"""The output type of an HTML report. An existing file is replaced only if it is an earlier report."""

from __future__ import annotations

from _mcast.output import OutputKind

PAGE = OutputKind(
    name="report written by mcast", mark='<meta name="generator" content="multicast-harness">', starts=(b"<",)
)

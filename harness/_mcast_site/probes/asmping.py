"""``asmping``: the equivalent of ``ssmping`` for any-source multicast."""

from __future__ import annotations

from .ssmping import main_asmping as main

__all__ = ["main"]

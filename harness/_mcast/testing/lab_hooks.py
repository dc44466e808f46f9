"""The hook through which pytest takes part in the labs that a test opens with ``open_lab``.

The plugin is loaded into every pytest run, so this module imports nothing.
"""

from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Any

lazy from .fixture import Lab

Opener = Callable[..., "AbstractContextManager[Lab]"]
"""A function that opens a lab of a given scenario, and takes the keyword arguments of ``open_lab``."""
LAB_HOOKS: list[Callable[[Opener, dict[str, Any]], AbstractContextManager[Lab]]] = []
"""The hook of each running test, innermost last. It opens a lab with the arguments that the test gave."""

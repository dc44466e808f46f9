"""Keep the garbage collector away from imported modules, which live until the process exits."""

import gc
import sys
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def long_lived_objects() -> Iterator[None]:
    """Pause the garbage collector in a block that creates many objects and little garbage.

    If the block imports a module, all existing objects are frozen. The collector then skips them, both in
    this process and in its forks. Nothing is frozen beside Hypothesis, which warns if the collector cannot
    find the owner of its random number generator.
    """
    was_enabled, module_count = gc.isenabled(), len(sys.modules)
    gc.disable()
    try:
        yield
    finally:
        if len(sys.modules) > module_count and "hypothesis" not in sys.modules:
            gc.freeze()
        if was_enabled:
            gc.enable()

"""Import submodules of pyroute2 without the whole package, which would dominate a lab's import time.

A lab needs only the message classes, but ``pyroute2/__init__.py`` imports all of the package's sockets and
databases. This module registers the package in ``sys.modules`` without executing that file. The file is
executed on the first access to a top-level attribute, so other users of pyroute2 in the same process are not
affected.
"""

from __future__ import annotations

import sys
from importlib import import_module
from importlib.util import find_spec, module_from_spec


def allow() -> None:
    """Allow ``pyroute2.netlink`` to be imported without loading the rest of pyroute2.

    Do nothing if pyroute2 is already loaded or is not installed.
    """
    if (
        "pyroute2" in sys.modules
        or (spec := find_spec("pyroute2")) is None
        or (loader := spec.loader) is None
    ):
        return
    package = module_from_spec(spec)

    def ask(name: str) -> object:
        if find_spec(f"pyroute2.{name}") is not None:
            return import_module(f"pyroute2.{name}")
        if package.__dict__.pop("__getattr__", None) is not None:
            loader.exec_module(package)
        return getattr(package, name)

    package.__dict__["__getattr__"] = ask  # PEP 562
    sys.modules["pyroute2"] = package

"""Makes the harness see the standard library of macOS or Windows. Call ``simulate`` in a new process.

The lists of missing names come from typeshed, which mypy bundles. They are hidden only from the modules of
the harness, because the standard library and other packages select their own code for each system. This does
not simulate paths, drives or file sharing rules.
"""

import ast
import builtins
import errno
import fcntl
import os
import sys
import warnings
from collections.abc import Iterator
from functools import cache
from importlib.util import find_spec
from pathlib import Path
from types import ModuleType, SimpleNamespace

from multicast_harness.shipped import PACKAGES

SYSTEMS = {"linux": "Linux", "darwin": "Darwin", "win32": "Windows"}
_STUBS = Path(find_spec("mypy").origin).parent / "typeshed" / "stdlib"


def _declared(body: list[ast.stmt], platform: str) -> Iterator[str]:
    """Yield the names that a stub declares for a platform."""
    for node in body:
        match node:
            case ast.If():
                system = SimpleNamespace(platform=platform, version_info=sys.version_info)
                holds = eval(ast.unparse(node.test), {"sys": system})
                yield from _declared(node.body if holds else node.orelse, platform)
            case ast.FunctionDef() | ast.ClassDef():
                yield node.name
            case ast.AnnAssign(target=ast.Name(id=name)) | ast.Assign(targets=[ast.Name(id=name)]):
                yield name
            case ast.ImportFrom():
                yield from (alias.asname for alias in node.names if alias.asname == alias.name)


@cache
def missing_names(module: str, platform: str) -> frozenset[str] | None:
    """Return the names that a module has on Linux but not on a platform; None if the module is missing."""
    stubs = [path for path in (_STUBS / f"{module}.pyi", _STUBS / module / "__init__.pyi") if path.exists()]
    if not stubs or "sys.platform" not in (text := stubs[0].read_text(encoding="utf-8")):
        return frozenset()
    body = ast.parse(text).body
    on_linux, there = (
        {name for name in _declared(body, system) if not name.startswith("_")}
        for system in ("linux", platform)
    )
    return frozenset(on_linux - there) if there or not on_linux else None


class _View:
    """A module without some of its names, and with others replaced."""

    def __init__(self, module: ModuleType, hidden: frozenset[str], replaced: dict[str, object]) -> None:
        vars(self).update(replaced, _module=module, _hidden=hidden)

    def __getattr__(self, name: str) -> object:
        if name in self._hidden:
            raise AttributeError(f"module {self._module.__name__!r} has no attribute {name!r}")
        return getattr(self._module, name)

    def __setattr__(self, name: str, value: object) -> None:
        setattr(self._module, name, value)


def _locking(descriptor: int, mode: int, size: int) -> None:
    """Behave like ``msvcrt.locking`` with LK_NBLCK."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        raise PermissionError(errno.EACCES, "Permission denied") from None


def _forbidden(*arguments: object, **options: object) -> None:
    raise AssertionError("this call works only on Linux")


def _hide_linux_files(event: str, arguments: tuple[object, ...]) -> None:
    if event in {"open", "os.scandir", "os.listdir"} and str(arguments[0]).startswith(("/proc/", "/sys/")):
        raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), arguments[0])


def simulate(platform: str) -> None:
    """Simulate a value of ``sys.platform`` for the modules of the harness that are imported from now on."""
    warnings.filterwarnings("error", category=EncodingWarning, module="|".join(PACKAGES))
    if platform == "linux":
        return
    replaced = {
        "sys": {"platform": platform},
        "platform": {"system": lambda: SYSTEMS[platform]},
        "ctypes": {"CDLL": _forbidden},
        "multiprocessing": {"get_context": _forbidden},
    }
    real_import = builtins.__import__

    def simulated_import(name, namespace=None, local_names=None, fromlist=(), level=0):
        importer = (namespace or {}).get("__name__", "")
        package = name.partition(".")[0]
        if importer.partition(".")[0] not in PACKAGES or package in PACKAGES:
            return real_import(name, namespace, local_names, fromlist, level)
        if (name, platform) == ("msvcrt", "win32"):
            return SimpleNamespace(locking=_locking, LK_NBLCK=2)
        hidden = missing_names(package, platform)
        if hidden is None or package == "pyroute2":
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        module = real_import(name, namespace, local_names, fromlist, level)
        if module.__name__ == package and (hidden or package in replaced):
            return _View(module, hidden, replaced.get(package, {}))
        return module

    builtins.__import__ = simulated_import
    sys.addaudithook(_hide_linux_files)

"""Backend registry. Backends are imported on first use, so that inspecting a plan stays cheap."""

import gc
import re
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from importlib import import_module
from typing import cast

from _mcast.errors import HarnessError, HostError
from _mcast.net.sockets.platform import is_linux, require_linux
lazy from _mcast.plan.types.model import Plan
from ..kernels.support import is_supported_host
from ..long_lived import long_lived_objects
lazy from ..common.base import Backend, Emit, Options
lazy from ..kernels import cache
lazy from ..virtual import VirtualBackend
lazy from ..virtual.idle_kernels import booting_ahead
lazy from . import trial

Factory = Callable[..., "Backend"]

NETNS = "netns"
AUTO = "auto"
"""The name that selects a lab for each plan. ``engine.lab_choice`` resolves it before a run is submitted."""
MODEL = "model"
VIRTUAL = "virtual"
"""The name of the virtual-time backend.

A kernel version may be appended after a colon, as in ``virtual:6.12``.
"""
_FACTORIES: dict[str, str | Factory] = {
    MODEL: "_mcast.engine.model:ModelBackend",
    NETNS: "_mcast.engine.netns:NetnsBackend",
    "mininet": "_mcast.engine.mininet:MininetBackend",
    VIRTUAL: "_mcast.engine.virtual:VirtualBackend",
}
_LINUX_ONLY = frozenset({NETNS, "mininet", VIRTUAL})

_VIRTUAL_ADVICE = re.compile(
    r"use --backend virtual(?:, or --harness-backend=virtual with pytest)?"
    r"|use speed 1, with --backend virtual|run the scenario in virtual time \(mcast run --backend virtual\)"
)

_PRELOADED_MODULES: dict[str, str] = {
    NETNS: "_mcast.engine.netns.lab",
    "mininet": "_mcast.engine.netns.lab",
    MODEL: "_mcast.engine.model.simulation",
}
"""Maps each backend to a module that its runs need and that is slow to import.

For labs, the import takes a large part of a second because of pyroute2.
"""


class UnknownBackendError(HarnessError):
    """Raised when no backend has the requested name."""

    def __init__(self, name: str) -> None:
        super().__init__(f"unknown backend {name!r}; available backends: {', '.join((AUTO, *names()))}")


def names() -> tuple[str, ...]:
    """Return the names of all backends, sorted."""
    return tuple(sorted(_FACTORIES))


def register(name: str, factory: str | Factory) -> None:
    """Register a backend factory.

    The factory is a callable without arguments, or a ``"module:attribute"`` string that is imported on first
    use.
    """
    _FACTORIES[name] = factory


def is_known(name: str) -> bool:
    """Return whether a backend with the given name exists."""
    kind, colon, _ = name.partition(":")
    return kind in _FACTORIES and (not colon or kind == VIRTUAL)


def is_selectable(name: str) -> bool:
    """Return whether a user may specify a name as the backend."""
    return name == AUTO or is_known(name)


def requested(option: str | None, plan: Plan, default: str = AUTO) -> str:
    """Return the backend that an option specifies, or else the scenario's backend, or else ``default``."""
    return option or plan.backend or default


def label(option: str | None, plan: Plan) -> str:
    """Return the backend's name in the ID of a test, which does not depend on the lab that runs the test.

    Selections, shards and CI histories refer to these IDs.
    """
    return requested(option, plan, NETNS)


def is_simulated(name: str) -> bool:
    """Return whether a selectable backend builds no lab."""
    return name != AUTO and create(name).virtual


def create(name: str) -> Backend:
    """Return a new backend. Raises UnknownBackendError."""
    if not is_known(name):
        raise UnknownBackendError(name)
    kind, _, kernel = name.partition(":")
    factory = _FACTORIES[kind]
    if kind in _LINUX_ONLY and not is_linux():
        return _UnavailableBackend(name)
    if isinstance(factory, str):
        module, _, attribute = factory.partition(":")
        factory = cast("Factory", getattr(import_module(module), attribute))
    return factory(kernel) if kernel else factory()


def check_available(name: str, *, is_test: bool = False) -> None:
    """Raise HostError unless the harness may select a backend that the user has not specified.

    Virtual time must pass a trial, and ``is_test`` specifies that a test will control the next lab.
    """
    backend = create(name)
    backend.check_host()
    if isinstance(backend, VirtualBackend):
        trial.check_virtual_time(backend, is_test=is_test)


def first_available(names: Iterable[str] = (NETNS, VIRTUAL), *, is_test: bool = False) -> str:
    """Return the first of the named backends that can run on this host.

    If no backend can run, raise a HostError that contains the suggested fix for each backend.
    """
    refused = []
    for name in names:
        try:
            check_available(name, is_test=is_test)
        except HostError as error:
            refused.append(error)
        else:
            return name
    problems = dict.fromkeys(error.missing for error in refused)
    remedies = dict.fromkeys(error.cure for error in refused)
    raise HostError("; ".join(problems), "; or ".join(remedies))


def booting_for_test(option: str | None) -> AbstractContextManager[None]:
    """Return a context in which a kernel boots, if a test with a backend option is likely to need it."""
    if (option or AUTO) not in {AUTO, VIRTUAL} or not is_supported_host():
        return nullcontext()
    return booting_ahead()


def default_for_replicas() -> str:
    """Return the virtual backend if it can run, and otherwise the real-time backend. Raises HostError."""
    try:
        return first_available((VIRTUAL, NETNS))
    except HostError:
        if is_supported_host():
            raise
    # No kernel can be built here, so only the remedy for the real-time backend is useful.
    return first_available((NETNS,))


def describe_missing_kernel(consequence: str) -> str:
    """Return a note that states why there is no virtual time, the consequence and the remedy.

    Return an empty string if virtual time can start.
    """
    try:
        check_available(VIRTUAL)
    except HostError as error:
        remedy = f"; fix: {error.cure}" if is_supported_host() else ""
        return f"note: {error.missing}, so {consequence}{remedy}"
    return ""


def without_backend_option(message: str) -> str:
    """Adapt the error of a real-time lab to a command that has no ``--backend``.

    Such a command uses virtual time by itself as soon as the kernel is installed.
    """
    return _VIRTUAL_ADVICE.sub(cache.REMEDY, message)


def preload(name: str, *, with_tools: bool = True) -> None:
    """Import the modules that a backend's runs need, so that forked processes inherit the modules.

    If ``with_tools`` is false, the code that runs clusters and probe tools in a lab is omitted. The garbage
    collector is enabled afterwards.
    """
    if name in _PRELOADED_MODULES:
        with long_lived_objects():
            import_module(_PRELOADED_MODULES[name])
            if with_tools and name != MODEL:
                import_module("_mcast.engine.netns.workloads.probes")
    gc.enable()


# A placeholder for lab backends on macOS and Windows, where the real backends cannot be imported.


@dataclass
class _UnavailableBackend:
    """A placeholder backend that reports that labs require Linux.

    The error is reported in the same way as any other missing host requirement.
    """

    name: str
    virtual: bool = False

    def refusals(self, plan: Plan) -> tuple[str, ...]:
        """Return the reasons why this backend cannot run a plan.

        The result is always empty, because the obstacle is the host's operating system and not the plan.
        """
        del plan
        return ()

    def check_host(self) -> None:
        """Raise HostError because labs require Linux."""
        require_linux()

    def check_tools(self, plan: Plan) -> None:
        """Raise HostError because labs require Linux."""
        del plan
        require_linux()

    def run(self, plan: Plan, options: Options, emit: Emit) -> None:
        """Raise HostError because labs require Linux."""
        del plan, options, emit
        require_linux()

"""Find out whether a backend works on this host by starting a tiny lab.

No list of checks covers every reason why a lab cannot start. The kernel of a trial in virtual time stays
booted for the next lab, so the trial costs little.
"""

import os
import tempfile
from contextlib import closing
from pathlib import Path

from _mcast.errors import HarnessError, HostError
from _mcast.plan.build import build_all
from ..common.base import Backend, Options
from ..common.programs import default_settings
from ..kernels import cache
from ..virtual import VirtualBackend, memory

_SCENARIO = """\
scenario: trial
speed: 1
duration: 0.1s
network: {switches: {sw1: {profile: unmanaged}}, nodes: {n1: {on: sw1}}}
"""
_BOOT_VARIABLES = ("PATH", "TMPDIR", memory.SIZE_VARIABLE)
_LAST_LINES = 3
_results: dict[tuple[object, ...], HostError | None] = {}
"""The result of each trial in virtual time, keyed by the kernel and the values of the boot variables."""


def check_virtual_time(backend: VirtualBackend, *, is_test: bool = False) -> None:
    """Raise HostError unless a lab starts in virtual time.

    ``is_test`` specifies that a test will control the next lab, which needs a separate kind of kernel.
    """
    key = (cache.find(), *map(os.environ.get, _BOOT_VARIABLES))
    if key not in _results:
        _results[key] = try_lab(backend, is_test=is_test)
    if (failure := _results[key]) is not None:
        raise HostError(failure.missing, failure.cure)


def try_lab(backend: Backend, *, is_test: bool = False) -> HostError | None:
    """Start and stop a tiny lab. Return the reason if that fails.

    A backend in real time leaves the calling process in the lab's namespaces.
    """
    try:
        with tempfile.TemporaryDirectory(prefix="mcast-trial-") as name:
            folder = Path(name)
            (plan,) = build_all(folder / "trial.scenario.yaml", text=_SCENARIO)
            if is_test and isinstance(backend, VirtualBackend):
                options = Options(folder=folder, programs=default_settings(folder))
                with closing(backend.connect(plan, options, lambda _: None)) as connection:
                    connection.exchange(None)
            else:
                backend.run(plan, Options(folder=folder), lambda _: None)
    except (HarnessError, OSError) as error:
        return _as_host_error(error, backend.name)
    return None


def _as_host_error(error: Exception, backend: str) -> HostError:
    """Return an error whose problem fits on one line, although ``error`` may quote a kernel's console."""
    if isinstance(error, HostError):
        return HostError(error.missing, error.cure)
    problem, *details = str(error).splitlines()
    if details:  # the first line can refer to a log in the trial's folder, which no longer exists
        problem = f"{problem.partition(' (see ')[0].removesuffix(':')}: {' '.join(details[-_LAST_LINES:])}"
    return HostError(
        f"the {backend} backend cannot start ({problem})",
        f"run a scenario with mcast run --backend {backend}, and correct the error that it reports",
    )

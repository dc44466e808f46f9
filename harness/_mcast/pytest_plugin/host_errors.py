"""Decide whether a problem of this host skips a test or fails it."""

import pytest

from ..errors import FOLDER_OPTION, HarnessError, HostError, WriteError
from .shared import tell

_ALTERNATIVES = (
    "this host cannot run some tests; apply the fix that their errors name, simulate scenario files with "
    "--harness-backend=model, or skip such tests with --harness-allow-skips"
)


def may_skip(config: pytest.Config, error: HarnessError | None) -> bool:
    """Return whether an error only shows that this host lacks a feature, and the user permits a skip.

    If only the permission is missing, the terminal summary names the option.
    """
    if not (isinstance(error, HostError) and error.is_skippable):
        return False
    if config.getoption("--harness-require"):
        tell(config, _ALTERNATIVES)
        return False
    return True


def reject_expected_failure(item: pytest.Item, report: pytest.TestReport, error: BaseException) -> None:
    """Fail a test that ``xfail`` has excused although it could not run, unless ``raises`` names its error."""
    cause = error.__context__ if isinstance(error, pytest.fail.Exception) else error  # see reporting_errors
    markers = item.iter_markers("xfail")
    if isinstance(cause, HostError) and any("raises" not in marker.kwargs for marker in markers):
        report.outcome = "failed"
        del report.wasxfail


def with_pytest_remedy(error: HarnessError | None) -> HarnessError | None:
    """Return an error whose remedy names pytest's option for the run folders instead of mcast's."""
    if isinstance(error, WriteError):
        return WriteError(error.missing, error.cure.replace(FOLDER_OPTION, "--harness-folder=DIR"))
    return error


def correct_remedies(error: BaseException | None) -> None:
    """Apply ``with_pytest_remedy`` to the messages of a test's exception and of the exceptions before it."""
    while error is not None:
        if isinstance(error, WriteError):
            error.args = (str(with_pytest_remedy(error)),)
        error = error.__context__

"""Open a lab for the user's own test code."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import partial, wraps

from ..testing import fixture
from ..testing.fixture import Lab
from ..testing.lab_hooks import LAB_HOOKS
from .inspecting import DeferredInspector


def _for_users[**Parameters](
    opener: Callable[Parameters, AbstractContextManager[Lab]],
) -> Callable[Parameters, AbstractContextManager[Lab]]:
    """Add the diagnosis of hosts and the hook of pytest to a function that opens a lab."""

    @wraps(opener)
    @contextmanager
    def open_for_user(*args: Parameters.args, **kwargs: Parameters.kwargs) -> Iterator[Lab]:
        __tracebackhide__ = True
        with LAB_HOOKS[-1](partial(opener, *args), kwargs) if LAB_HOOKS else opener(*args, **kwargs) as lab:
            lab._session.inspector = DeferredInspector()
            yield lab

    return open_for_user


open_lab = _for_users(fixture.open_lab)

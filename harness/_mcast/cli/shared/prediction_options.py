"""Shared options for commands that make many predictions: parallelism and caching."""

import functools
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from typing import Any

import click

from _mcast.engine.batch.cache import Cache
from _mcast.engine.batch.coordinator import Batch
from _mcast.engine.runner import backends
lazy from _mcast.engine.batch.dask_cluster import Cluster
from .assumption_options import no_cache_option


@dataclass(frozen=True, slots=True, kw_only=True)
class PredictionOptions:
    """The values of the ``--jobs``, ``--dask`` and ``--no-cache`` options that :func:`prediction_options`
    adds.
    """

    jobs: int | None
    dask: str | None
    no_cache: bool

    @contextmanager
    def campaign(self) -> Iterator[Batch]:
        """Provide an executor for a batch of predictions.

        If the batch is aborted, tell the user whether a rerun can resume from the cache.

        Raises HostError if the Dask cluster does not respond.
        """
        backends.preload(backends.MODEL)
        cache = None if self.no_cache else Cache()
        with Cluster(self.dask) if self.dask is not None else nullcontext() as cluster:
            campaign = Batch(jobs=self.jobs, cluster=cluster, cache=cache)
            try:
                yield campaign
            finally:
                if campaign.is_broken and cache is not None:
                    _report_cache(cache)


def prediction_options(command: Callable[..., object]) -> Callable[..., object]:
    """Add ``--jobs``, ``--dask`` and ``--no-cache``, which are passed to the command as ``predicting``."""

    @click.option(
        "--jobs", type=click.IntRange(1), help="Maximum number of processes. Defaults to one per core."
    )
    @click.option(
        "--dask",
        metavar="ADDRESS",
        help="Run predictions on the Dask cluster with this scheduler address, such as tcp://HOST:8786.",
    )
    @no_cache_option
    @functools.wraps(command)
    def with_options(*given: Any, jobs: int | None, dask: str | None, no_cache: bool, **more: Any) -> object:
        if jobs is not None and dask is not None:
            raise click.UsageError(
                "--jobs cannot be combined with --dask, because --jobs applies only to this host"
            )
        return command(*given, predicting=PredictionOptions(jobs=jobs, dask=dask, no_cache=no_cache), **more)

    return with_options


def _report_cache(cache: Cache) -> None:
    if cache.trouble:
        click.echo(f"the completed predictions could not be cached: {cache.trouble}", err=True)
    elif cache.has_kept:
        click.echo("the completed predictions are cached; run the same command again to resume", err=True)

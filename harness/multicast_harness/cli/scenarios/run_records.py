"""Optional bookkeeping for ``mcast run``: run durations, or the record of a shard.

A shard reads the durations but does not update them, so that shards that run one after another are
partitioned identically. ``mcast report merge`` stores their durations instead. Runs that use neither feature
do not import the sharding code.
"""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

import click

from multicast_harness.engine.runner.events import Event, Finished
from multicast_harness.plan.types.model import Plan

if TYPE_CHECKING:
    from multicast_harness.workflows.sharding.durations import DurationRecorder
    from multicast_harness.workflows.sharding.local_shard import LocalShard
    from multicast_harness.workflows.sharding.partition import Shard


def parse_shard_option(_context: click.Context, _option: click.Parameter, text: str | None) -> Shard | None:
    """Parse the ``--shard`` option. Raises BadParameter."""
    if text is None:
        return None
    from multicast_harness.workflows.sharding.partition import parse_shard  # noqa: PLC0415  needed only with --shard

    try:
        return parse_shard(text)
    except ValueError as error:
        raise click.BadParameter(str(error)) from error


class RunBookkeeper:
    """Records the runs of one command as they finish. ``folder`` is the parent of their run folders."""

    def __init__(
        self,
        folder: Path,
        file: Path | None,
        chosen: Shard | None,
        *,
        compare: str = "",
        strict: bool = False,
    ) -> None:
        """Set up recording. Raises HostError if the shard's record cannot be written.

        ``file`` is the durations file. ``compare`` and ``strict`` are the command-line options of the same
        names.
        """
        self.folder = folder
        self._file = file
        self._strict = strict
        self._names: dict[str, str] = {}
        """The names of the recorded runs, by key."""
        self._measured: DurationRecorder | None = None
        self._part: LocalShard | None = None
        if chosen is not None:
            from multicast_harness.workflows.sharding.local_shard import LocalShard  # noqa: PLC0415  needed only with --shard

            self._part = LocalShard(chosen, folder, compare=compare, strict=strict)
            self._part.recorder.mark_pending()
            self.folder = self._part.folder
        elif file is not None:
            from multicast_harness.workflows.sharding.durations import DurationRecorder  # noqa: PLC0415  rarely needed

            self._measured = DurationRecorder(file)

    def select_for_shard(self, selection: dict[str, Plan], backend: str) -> dict[str, Plan]:
        """Return the part of the selection that this shard runs, by key, and print a summary of it."""
        if self._part is None and self._measured is None:
            return selection
        from multicast_harness.workflows.sharding import durations  # noqa: PLC0415  rarely needed

        self._names = {key: durations.name_of(plan, backend) for key, plan in selection.items()}
        if self._part is None:
            return selection
        runs = {name: (selection[key], backend) for key, name in self._names.items()}
        self._part.assign(runs, durations.read(self._file))
        click.echo(self._part.told, err=True)
        return {key: plan for key, plan in selection.items() if self._names[key] in self._part.own}

    def listen(self, event: Event) -> None:
        """Record a run when its ``Finished`` event arrives."""
        if not isinstance(event, Finished):
            return
        if self._part is not None:
            self._part.recorder.add(self._names[event.key], replace(event.outcome, strict=self._strict))
        elif self._measured is not None:
            self._measured.add(self._names[event.key], event.outcome)

    def close(self) -> None:
        """Store the durations of an unsharded run, and report any failure to write."""
        problem = ""
        if self._part is not None:
            problem = self._part.recorder.problem
        elif self._measured is not None:
            problem = self._measured.close()
        if problem:
            click.echo(problem, err=True)

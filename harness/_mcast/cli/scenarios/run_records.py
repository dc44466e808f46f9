"""Optional bookkeeping for ``mcast run``, which stores either the run durations or a shard's results.

A shard reads the stored durations but does not update them, so that shards that run sequentially all divide
the runs in the same way. ``mcast report merge`` stores the new durations instead. The sharding code is
imported only if durations or shards are used.
"""

from dataclasses import replace
from pathlib import Path

import click

from _mcast.engine.runner.backends import label, requested
from _mcast.engine.runner.events import Event, Finished
from _mcast.plan.types.model import Plan
lazy from _mcast.testing.sharding import durations
lazy from _mcast.testing.sharding.durations import DurationRecorder
lazy from _mcast.testing.sharding.local_shard import LocalShard
lazy from _mcast.testing.sharding.partition import Shard, parse_shard


def parse_shard_option(_context: click.Context, _option: click.Parameter, text: str | None) -> Shard | None:
    """Parse the ``--shard`` option. Raises BadParameter."""
    if text is None:
        return None
    try:
        return parse_shard(text)
    except ValueError as error:
        raise click.BadParameter(str(error)) from error


class RunBookkeeper:
    """Records the results and durations of a command's runs as the runs finish.

    ``folder`` is the directory that contains the run folders.
    """

    def __init__(
        self,
        folder: Path,
        file: Path | None,
        chosen: Shard | None,
        *,
        compare: str = "",
        strict: bool = False,
    ) -> None:
        """Prepare to record runs. Raises HostError if the shard's results file cannot be written.

        ``file`` is the file that stores run durations. ``compare`` and ``strict`` are the command-line
        options of the same names.
        """
        self.folder = folder
        self._file = file
        self._strict = strict
        self._names: dict[str, str] = {}
        """Maps the key of each recorded run to the run's name."""
        self._measured: DurationRecorder | None = None
        self._part: LocalShard | None = None
        if chosen is not None:
            self._part = LocalShard(chosen, folder, compare=compare, strict=strict)
            self._part.recorder.mark_pending()
            self.folder = self._part.folder
        elif file is not None:
            self._measured = DurationRecorder(file)

    def select_for_shard(self, selection: dict[str, Plan], backend: str | None) -> dict[str, Plan]:
        """Return the plans in ``selection`` that belong to this shard, and print a summary of the shard.

        The result has the same keys as ``selection``.
        """
        if self._part is None and self._measured is None:
            return selection
        runs = {}
        for key, plan in selection.items():
            self._names[key] = durations.name_of(plan, label(backend, plan))
            runs[self._names[key]] = plan, requested(backend, plan)
        if self._part is None:
            return selection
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
        """Save the run durations if the command is not sharded, and report any write error."""
        problem = ""
        if self._part is not None:
            problem = self._part.recorder.problem
        elif self._measured is not None:
            problem = self._measured.close()
        if problem:
            click.echo(problem, err=True)

"""A command group that suggests a command for a mistyped name."""

lazy from difflib import get_close_matches

import click


class SuggestingGroup(click.Group):
    """A command group whose error for an unknown command names the most similar commands.

    Older versions of click make no suggestion, and newer versions do not consider lazily loaded commands.
    """

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """Return the name, the command and the remaining arguments. Raises UsageError for an unknown name."""
        name = args[0]
        if not (ctx.resilient_parsing or name.startswith("-")) and self.get_command(ctx, name) is None:
            similar = " or ".join(map(repr, self.suggest_commands(ctx, name)))
            suggestion = f" Did you mean {similar}?" if similar else ""
            ctx.fail(f"No such command {name!r}.{suggestion}")
        return super().resolve_command(ctx, args)

    def suggest_commands(self, ctx: click.Context, name: str) -> list[str]:
        """Return the commands that the user may have meant by an unknown name."""
        return _similar_commands(name, self.list_commands(ctx))


def _similar_commands(name: str, commands: list[str]) -> list[str]:
    """Return the commands that ``name`` abbreviates, or else the command with the closest spelling."""
    name = name.casefold()
    abbreviated = [command for command in commands if name and command.startswith(name)]
    # Swapped letters are a common error, but they make a short name look unrelated to difflib.
    transposed = [command for command in commands if sorted(command) == sorted(name)]
    return transposed or abbreviated or get_close_matches(name, commands, n=1, cutoff=0.7)

"""Display a run in the terminal, either live or replayed from its folder."""

"""The backends that execute a plan, and the code that schedules and controls their runs."""

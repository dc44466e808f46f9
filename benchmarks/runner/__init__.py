"""The benchmark index, and the runner behind ``make bench``."""

"""Reduce a regression scenario to the settings that its fault and its fix need."""

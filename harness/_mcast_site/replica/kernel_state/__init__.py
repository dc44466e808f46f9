"""Translate the collected state of a Linux host into commands that restore it, and into suspects."""

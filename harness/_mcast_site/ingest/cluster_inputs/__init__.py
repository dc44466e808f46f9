"""Combines the files of several nodes into one cluster, and reports where those files disagree."""

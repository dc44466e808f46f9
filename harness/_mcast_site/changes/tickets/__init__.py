"""Checks a change that is given as commands, including its intermediate steps and its rollback."""

"""Causes in Pacemaker and its resources."""

"""The scenario language, its value types, and a loader that reports every error with its position.

This package does not deal with ports, addresses or labs. Names are resolved later, during planning.
"""

"""The settings and commands of real switches, hosts and clusters that the harness interprets.

This package uses only the standard library, because the site tools also use it on cluster nodes.
"""

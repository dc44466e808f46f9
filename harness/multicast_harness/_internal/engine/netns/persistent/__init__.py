"""The lab daemon, which keeps a lab running and serves the user's commands."""

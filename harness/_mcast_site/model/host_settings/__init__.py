"""The settings that a host runs: those in its files, with the defaults of its network tool and its kernel."""

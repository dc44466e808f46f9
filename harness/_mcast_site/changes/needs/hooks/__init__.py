"""The effects of the hooks and boot scripts of a host on the needs."""

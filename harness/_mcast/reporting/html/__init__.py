"""Self-contained HTML reports. Each is a single file without external scripts or images."""

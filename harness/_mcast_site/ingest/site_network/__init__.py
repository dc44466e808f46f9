"""The hosts, switches and cables of a site, and their transcription into the network of a scenario."""

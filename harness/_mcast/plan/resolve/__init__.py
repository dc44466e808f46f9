"""Resolution of names, addresses, times and reachability."""

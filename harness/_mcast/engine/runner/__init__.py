"""Plan execution, either in the current process or concurrently in a pool of child processes."""

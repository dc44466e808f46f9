"""Build and cache User Mode Linux kernels, which run as ordinary processes."""

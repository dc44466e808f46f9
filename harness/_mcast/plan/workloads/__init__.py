"""Planning of traffic streams, probe tools and cluster software."""

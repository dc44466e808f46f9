"""Live labs, whose steps and traffic a user or a test controls while they run."""

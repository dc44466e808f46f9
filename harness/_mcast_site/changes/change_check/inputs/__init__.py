"""Load the OLD and NEW versions of a site from folders, archives and written fixes."""

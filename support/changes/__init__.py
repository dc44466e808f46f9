"""Changes to a site, most of them labelled with their expected result."""

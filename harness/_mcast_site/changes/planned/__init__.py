"""Apply a fix to the files of a site: test its switch commands, patch the hosts' files, and write them."""

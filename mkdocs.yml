site_name: multicast-harness
site_description: A network simulator and pytest harness for multicast and cluster faults.
site_dir: build/site
use_directory_urls: false # The pages also work when opened from disk.
strict: true
hooks: [docs/tools/site_hooks.py]
theme: {name: readthedocs, highlightjs: false, navigation_depth: 2}
extra_css: [docs/tools/site.css]
validation: {omitted_files: warn, absolute_links: warn, unrecognized_links: warn, anchors: warn}

# The hooks build the navigation from the index of the manual, docs/README.md.

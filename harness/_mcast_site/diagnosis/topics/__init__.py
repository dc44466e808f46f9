"""The causes that can be diagnosed, by topic. Each cause is defined together with its weighted evidence."""

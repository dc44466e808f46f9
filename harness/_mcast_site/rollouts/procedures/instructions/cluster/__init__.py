"""The instructions for the steps that change, start or stop the cluster software."""

"""Run batches of predictions, locally or on a cluster.

The caller supplies plans and a function that extracts the result from each prediction. A ``Batch`` runs the
plans in the current process, in worker processes, or on a Dask cluster. The results are returned in plan
order and do not depend on where they were computed. The ``Cache`` stores the results for later runs, together
with the ``identity`` of the harness version that computed them.
"""

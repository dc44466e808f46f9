"""Run batches of predictions, locally or on a cluster.

The caller supplies plans and a function that extracts the result from each prediction. A ``Batch`` runs the
plans in the current process, in worker processes, or on a Dask cluster. The results are returned in plan
order and do not depend on where they were computed. The ``Cache`` stores the results for later runs, together
with the ``identity`` of the harness version that computed them.

Dask was chosen because it reassigns lost tasks and runs over SSH, Slurm or Kubernetes. It does not speed up
predictions of a few milliseconds. The cache uses one disk block for each result instead of SQLite, which
needs locks that NFS often lacks.
"""

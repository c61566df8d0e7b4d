//! A sweep as a job array of Slurm.

use super::Job;

impl Job {
    /// A script that submits an array and the job that merges it.
    pub(super) fn slurm(&self, program: &str) -> String {
        let Self { sweep, name, shards, .. } = self;
        let file = self.write_file();
        format!(
            r#"#!/bin/sh
# Submits a sweep to Slurm: {shards} shards as a job array, and a job that merges them when they are over.
#     orrery sweep {sweep}
# `sh FILE` submits both; arguments go to the merging job, so that `sh FILE --wait` ends with it and as it does.
# The report is in {name}/report.txt then. Submitted again, it goes on where it was: shards that are done take a moment.
# Partition, account and time come from SBATCH_PARTITION, SBATCH_ACCOUNT and SBATCH_TIMELIMIT.
set -eu
mkdir -p {name}
{file}array=$(sbatch --parsable --job-name={name} --array=1-{shards} --requeue --open-mode=append --output={name}/%a.log <<'END'
#!/bin/sh
export ORRERY_SHARDS={shards}
exec {program} sweep {sweep} --shard auto \
  --jobs "${{SLURM_CPUS_PER_TASK:-1}}" --progress "{name}/$SLURM_ARRAY_TASK_ID.sweep"
END
)
sbatch --job-name={name}-merge --dependency="afterany:${{array%%;*}}" \
  --output={name}/report.txt --error={name}/merge.log "$@" <<'END'
#!/bin/sh
exec {program} merge {name}/*.sweep
END
"#
        )
    }
}

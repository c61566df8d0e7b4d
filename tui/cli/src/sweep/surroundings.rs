//! `--shard auto`: determines the shard of a process from the environment variables of a batch system or a CI service.

use orrery_search::sweep::Shard;

/// Returns the value of an environment variable.
type Variable<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The number of shards, for systems that do not report it, or that only count the tasks of the last submission.
const SHARDS: &str = "ORRERY_SHARDS";

/// Systems whose task numbers may have any start and step. The variables contain the task's own number, the first one,
/// the last one and the step.
const ARRAYS: [[&str; 4]; 2] = [
    [
        "SLURM_ARRAY_TASK_ID",
        "SLURM_ARRAY_TASK_MIN",
        "SLURM_ARRAY_TASK_MAX",
        "SLURM_ARRAY_TASK_STEP",
    ],
    ["SGE_TASK_ID", "SGE_TASK_FIRST", "SGE_TASK_LAST", "SGE_TASK_STEPSIZE"],
];

/// Systems that report a task number with a known start and the number of tasks: Kubernetes, PBS, Torque; GitLab, Azure
/// Pipelines, Buildkite, `CircleCI`.
const COUNTED: [(&str, u64, &str); 7] = [
    ("JOB_COMPLETION_INDEX", 0, SHARDS),
    ("PBS_ARRAY_INDEX", 1, SHARDS),
    ("PBS_ARRAYID", 1, SHARDS),
    ("CI_NODE_INDEX", 1, "CI_NODE_TOTAL"),
    ("SYSTEM_JOBPOSITIONINPHASE", 1, "SYSTEM_TOTALJOBSINPHASE"),
    ("BUILDKITE_PARALLEL_JOB", 0, "BUILDKITE_PARALLEL_JOB_COUNT"),
    ("CIRCLE_NODE_INDEX", 0, "CIRCLE_NODE_TOTAL"),
];

/// The shard of this process, and the variables that determine it.
///
/// # Errors
/// If the environment does not determine a shard: a message that says what is needed.
pub(super) fn shard(variable: Variable<'_>) -> Result<(Shard, String), String> {
    // Grid Engine writes `undefined` if a job is not an array.
    let of = |name: &str| variable(name).filter(|text| !text.is_empty() && text != "undefined");
    if let Some(text) = of("ORRERY_SHARD") {
        let shard = text.parse().map_err(|problem| format!("ORRERY_SHARD={text}: {problem}"))?;
        return Ok((shard, format!("ORRERY_SHARD={text}")));
    }
    for names in ARRAYS {
        if let Some(number) = of(names[0]) {
            return match of(SHARDS) {
                Some(count) => counted((names[0], &number), 1, (SHARDS, &count)),
                None => in_array(names, &of),
            };
        }
    }
    for (name, first, total) in COUNTED {
        let Some(number) = of(name) else { continue };
        let Some(count) = of(total) else {
            return Err(format!(
                "{name}={number} names this shard, but the number of shards is unknown: set {total} too, as in \
                 {total}=8, or write `--shard I/N`"
            ));
        };
        return counted((name, &number), first, (total, &count));
    }
    Err(String::from(
        "`--shard auto` finds no variable of Slurm, PBS, Grid Engine, a Kubernetes Indexed Job or a CI matrix: write \
         `--shard I/N`, or set ORRERY_SHARD=I/N",
    ))
}

fn number((name, text): (&str, &str)) -> Result<u64, String> {
    text.parse().map_err(|_| format!("{name}={text} is not a number"))
}

/// The shard of a number that counts from `first` on.
fn counted(
    index: (&str, &str),
    first: u64,
    total: (&str, &str),
) -> Result<(Shard, String), String> {
    let (place, count) = (number(index)?, number(total)?);
    let shard = (place + 1).checked_sub(first).and_then(|number| Shard::new(number, count));
    let read = format!("{}={}, {}={}", index.0, index.1, total.0, total.1);
    let last = (count + first).saturating_sub(1);
    let shard =
        shard.ok_or_else(|| format!("{read}: the tasks must be numbered {first} to {last}"));
    Ok((shard?, read))
}

/// The shard of a task in an array that tells its first and last number.
fn in_array(
    names: [&str; 4],
    of: &dyn Fn(&str) -> Option<String>,
) -> Result<(Shard, String), String> {
    let mut numbers = [0; 4];
    let mut read = Vec::new();
    for (place, name) in names.into_iter().enumerate() {
        let text = of(name).ok_or_else(|| {
            format!("{} is set, and {name} is not: write `--shard I/N`", names[0])
        })?;
        numbers[place] = number((name, &text))?;
        read.push(format!("{name}={text}"));
    }
    let read = read.join(", ");
    let [task, first, last, step] = numbers;
    if first == last {
        return Err(format!(
            "{read}: the array has one task. If it is one of several that is repeated alone, say how many there are, as in \
             {SHARDS}=8, and number them from 1"
        ));
    }
    let place = task.checked_sub(first).filter(|_| 0 < step && task <= last);
    let shard = place
        .filter(|place| place % step == 0)
        .and_then(|place| Shard::new(place / step + 1, (last - first) / step + 1));
    // A list of numbers such as 1,2,7 has no step. The count reveals this.
    let listed = of("SLURM_ARRAY_TASK_COUNT").filter(|_| names[0].starts_with("SLURM"));
    let is_even =
        |shard: &Shard| listed.as_ref().is_none_or(|count| *count == shard.count().to_string());
    let shard = shard.filter(is_even).ok_or_else(|| {
        format!(
            "{read}: the numbers of the tasks have gaps. Number all from 1 and say how many there are, as in {SHARDS}=8"
        )
    })?;
    Ok((shard, read))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The result for variables written as `NAME=value NAME=value`.
    fn read(variables: &str) -> Result<String, String> {
        let of = |name: &str| {
            let mut pairs = variables.split(' ').filter_map(|pair| pair.split_once('='));
            pairs.find(|(key, _)| *key == name).map(|(_, value)| value.to_string())
        };
        shard(&of).map(|(shard, _)| shard.to_string())
    }

    #[test]
    fn each_system_says_which_shard_it_is() {
        for (variables, wanted) in [
            ("ORRERY_SHARD=2/5 SLURM_ARRAY_TASK_ID=1", "2/5"),
            (
                "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_MIN=0 SLURM_ARRAY_TASK_MAX=7 SLURM_ARRAY_TASK_STEP=1 SLURM_ARRAY_TASK_COUNT=8",
                "4/8",
            ),
            (
                "SLURM_ARRAY_TASK_ID=30 SLURM_ARRAY_TASK_MIN=10 SLURM_ARRAY_TASK_MAX=40 SLURM_ARRAY_TASK_STEP=10 SLURM_ARRAY_TASK_COUNT=4",
                "3/4",
            ),
            // One of eight tasks, submitted again alone.
            (
                "ORRERY_SHARDS=8 SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_MIN=3 SLURM_ARRAY_TASK_MAX=3 SLURM_ARRAY_TASK_STEP=1",
                "3/8",
            ),
            ("SGE_TASK_ID=2 SGE_TASK_FIRST=1 SGE_TASK_LAST=6 SGE_TASK_STEPSIZE=1", "2/6"),
            ("JOB_COMPLETION_INDEX=0 ORRERY_SHARDS=4", "1/4"),
            ("PBS_ARRAY_INDEX=4 ORRERY_SHARDS=4", "4/4"),
            ("PBS_ARRAYID=1 ORRERY_SHARDS=4", "1/4"),
            ("CI_NODE_INDEX=1 CI_NODE_TOTAL=3", "1/3"),
            ("SYSTEM_JOBPOSITIONINPHASE=3 SYSTEM_TOTALJOBSINPHASE=3", "3/3"),
            ("BUILDKITE_PARALLEL_JOB=2 BUILDKITE_PARALLEL_JOB_COUNT=3", "3/3"),
            ("CIRCLE_NODE_INDEX=0 CIRCLE_NODE_TOTAL=3", "1/3"),
            ("SGE_TASK_ID=undefined CIRCLE_NODE_INDEX=1 CIRCLE_NODE_TOTAL=3", "2/3"),
        ] {
            assert_eq!(read(variables).as_deref(), Ok(wanted), "{variables}");
        }
    }

    #[test]
    fn what_is_missing_is_said() {
        for (variables, part) in [
            ("", "ORRERY_SHARD=I/N"),
            ("ORRERY_SHARD=5", "1/4"),
            ("JOB_COMPLETION_INDEX=0", "ORRERY_SHARDS=8"),
            ("PBS_ARRAY_INDEX=0 ORRERY_SHARDS=4", "numbered 1 to 4"),
            ("JOB_COMPLETION_INDEX=4 ORRERY_SHARDS=4", "numbered 0 to 3"),
            ("CI_NODE_INDEX=x CI_NODE_TOTAL=3", "not a number"),
            (
                "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_MIN=3 SLURM_ARRAY_TASK_MAX=3 SLURM_ARRAY_TASK_STEP=1",
                "one task",
            ),
            (
                "SLURM_ARRAY_TASK_ID=3 SLURM_ARRAY_TASK_MIN=1 SLURM_ARRAY_TASK_MAX=7 SLURM_ARRAY_TASK_STEP=1 SLURM_ARRAY_TASK_COUNT=3",
                "gaps",
            ),
            ("SLURM_ARRAY_TASK_ID=3", "SLURM_ARRAY_TASK_MIN is not"),
        ] {
            let problem = read(variables).unwrap_err();
            assert!(problem.contains(part), "{variables}: {problem}");
        }
    }
}

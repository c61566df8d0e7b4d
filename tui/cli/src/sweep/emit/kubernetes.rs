//! A sweep as an Indexed Job of Kubernetes.

use orrery_run::text::{is_hidden, shown_json};

use super::{Job, indented};

/// How often a failed shard is restarted.
const RETRIES: u32 = 3;

/// A text as a YAML value, with `blanks` blanks before each line. It is written as a block if possible.
fn yaml(text: &str, blanks: usize) -> String {
    let lines = text.strip_suffix('\n').filter(|lines| {
        !lines.ends_with('\n') && !lines.starts_with([' ', '\n']) && !lines.contains(is_hidden)
    });
    match lines {
        Some(lines) if !lines.is_empty() => format!("|\n{}", indented(lines, blanks)),
        // A JSON string is also a valid YAML string.
        Some(_) | None => shown_json(&serde_json::Value::from(text).to_string()).into_owned(),
    }
}

impl Job {
    /// An Indexed Job, a job that merges its shards, the volume that they share, and the scenario's file.
    pub(super) fn kubernetes(&self, image: &str) -> String {
        let Self { sweep, name, shards, .. } = self;
        let image = serde_json::Value::from(image).to_string();
        let volume = format!("{{ name: sweep, persistentVolumeClaim: {{ claimName: {name} }} }}");
        let (map, folder, mount, source) = self.config_map();
        // Kubernetes reads `$$` as `$`, and replaces `$(..)`.
        let typed = sweep.replace('$', "$$");
        format!(
            r#"# A sweep as a Kubernetes Indexed Job of {shards} shards, and a job that merges them when all are there.
#     orrery sweep {sweep}
# `kubectl apply -f FILE`, then `kubectl logs -f job/{name}-merge` for the report. The merging job fails if the sweep does.
# A pod that is evicted goes on where it was. `kubectl delete -f FILE` removes everything, the volume too.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {name}
spec:
  accessModes: [ReadWriteMany]
  resources: {{ requests: {{ storage: 10Gi }} }}
---
{map}apiVersion: batch/v1
kind: Job
metadata:
  name: {name}
spec:
  completionMode: Indexed
  completions: {shards}
  parallelism: {shards}
  backoffLimitPerIndex: {RETRIES}
  podFailurePolicy:
    rules: [{{ action: Ignore, onPodConditions: [{{ type: DisruptionTarget }}] }}]
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: sweep
          image: {image}
{folder}          env:
            - {{ name: ORRERY_SHARDS, value: "{shards}" }}
            - name: FAILURES
              valueFrom: {{ fieldRef: {{ fieldPath: "metadata.annotations['batch.kubernetes.io/job-index-failure-count']" }} }}
          command: [sh, -c]
          args:
            - |
              orrery sweep {typed} --shard auto --progress "/sweep/$JOB_COMPLETION_INDEX.sweep"
              code=$?
              # 1 and 3 tell what the runs came to: nothing that another attempt would change.
              case $code in 0 | 1 | 3) exit 0 ;; esac
              # After the last attempt nobody need wait for this shard.
              [ "${{FAILURES:-0}}" -lt {RETRIES} ] || echo "shard $JOB_COMPLETION_INDEX cannot succeed: see the logs of job/{name}" >>/sweep/failed
              exit $code
          volumeMounts: [{{ name: sweep, mountPath: /sweep }}{mount}]
      volumes: [{volume}{source}]
---
{}"#,
            self.merging_job(&image, &volume)
        )
    }

    /// The job that waits for the shards and merges them.
    fn merging_job(&self, image: &str, volume: &str) -> String {
        let name = &self.name;
        format!(
            r"apiVersion: batch/v1
kind: Job
metadata:
  name: {name}-merge
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: merge
          image: {image}
          command: [sh, -c]
          args:
            - |
              # As long as runs are missing, it ends with 2. They never come where a shard gave up, or none wrote for an hour.
              while orrery merge /sweep/*.sweep 2>/tmp/missing; code=$?; [ $code -eq 2 ]; do
                if [ -e /sweep/failed ] || ! find /sweep -mmin -60 | grep -q .; then
                  cat /tmp/missing /sweep/failed 2>/dev/null
                  break
                fi
                sleep 20
              done
              exit $code
          volumeMounts: [{{ name: sweep, mountPath: /sweep }}]
      volumes: [{volume}]
"
        )
    }

    /// Makes the scenario's file available in a pod, if there is one: the config map, the working folder, the mount and
    /// the volume.
    fn config_map(&self) -> (String, &'static str, String, String) {
        let Self { name, .. } = self;
        let Some((file, text)) = &self.file else { return Default::default() };
        let text = yaml(text, 4);
        (
            format!(
                "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\ndata:\n  {file}: {text}\n---\n"
            ),
            "          workingDir: /\n",
            format!(", {{ name: scenario, mountPath: /{name} }}"),
            format!(", {{ name: scenario, configMap: {{ name: {name} }} }}"),
        )
    }
}

//! The simulated `kubectl describe`, `get -o yaml` and `get -o json` of pods and workloads.

use serde_json::{Value, json};

use super::releases::{Release, Variables};
use super::workload_kind;
use crate::logs::processes::Exit;
use crate::shell::filters::unlines;
use crate::shell::host::{Phase, exit_code, table};
use crate::shell::machine::{Machine, Status};
use crate::shell::options::Options;
use crate::sim::fact::log_event::Process;
use crate::text::strings::append;

const DATE: &str = "%a, %d %b %Y %T +0000";

type Fields = Vec<(&'static str, String)>;

pub(super) fn environment(variables: &Variables) -> String {
    let lines = variables.iter().map(|it| format!("  {}: {}", it.0, it.1));
    format!("Environment:\n{}", unlines(lines))
}

/// Appends a mapping in block style. `first` replaces the indentation of its first line.
fn yaml(text: &mut String, mapping: &Value, first: &str) {
    let indent = " ".repeat(first.len());
    for (index, (key, value)) in mapping.as_object().into_iter().flatten().enumerate() {
        let start = if index == 0 { first } else { &indent };
        append(text, format_args!("{start}{key}:"));
        match value {
            Value::Object(_) => {
                text.push('\n');
                yaml(text, value, &format!("{indent}  "));
            }
            Value::Array(items) if !items.is_empty() => {
                text.push('\n');
                for item in items {
                    yaml(text, item, &format!("{indent}- "));
                }
            }
            Value::String(it) if is_plain(it) => append(text, format_args!(" {it}\n")),
            _ => append(text, format_args!(" {value}\n")),
        }
    }
}

/// Whether YAML reads a text as a string without quotes.
fn is_plain(text: &str) -> bool {
    let is_safe = |it: char| it.is_ascii_alphanumeric() || "-_./:".contains(it);
    text.starts_with(char::is_alphabetic)
        && text.chars().all(is_safe)
        && !text.ends_with(':')
        && !crate::text::pattern::is_in(&text.to_lowercase(), "true false yes no on off null y n")
}

impl Machine<'_> {
    /// The named pods or workloads, each with its name and processes.
    fn objects(&self, is_workload: bool, processes: &[Process]) -> Vec<(String, Vec<Process>)> {
        if is_workload {
            return self.workloads(processes);
        }
        let pods = self.pods(processes).into_iter();
        pods.map(|it| (self.host_name(it), vec![it])).collect()
    }

    /// The image of some pods, and their latest revision unless they are brokers.
    pub(super) fn image(&self, pods: &[Process]) -> (String, Option<Release>) {
        let release = self.releases(pods).pop();
        let broker = || format!("apache/kafka:{}", self.backend.simulation().config().kafka);
        (
            release.as_ref().map_or_else(broker, |it| it.image.clone()),
            release,
        )
    }

    pub(super) fn describe(&mut self, options: &mut Options) -> Status {
        let (is_workload, processes) = self.resources(options)?;
        self.inspected_pods(options, &processes);
        let events = self.events()?;
        let mut parts = Vec::new();
        for (name, pods) in self.objects(is_workload, &processes) {
            let (image, release) = self.image(&pods);
            let mut fields = vec![
                ("Name:", name.clone()),
                ("Labels:", format!("app={}", self.service_name(pods[0]))),
                ("Image:", image),
            ];
            fields.extend(release.iter().flat_map(|it| {
                let cause = ("Change Cause:", it.cause.clone());
                [("Revision:", it.number.to_string()), cause]
            }));
            let kind = if is_workload {
                let (ready, desired) = self.replicas(&pods);
                fields.push((
                    "Replicas:",
                    format!("{desired} desired | {ready} available"),
                ));
                workload_kind(pods[0])
            } else {
                fields.extend(self.pod_fields(pods[0]));
                "pod"
            };
            let fields = unlines(fields.iter().map(|it| format!("{:<20}{}", it.0, it.1)));
            let events = self.event_rows(events.iter().filter(|it| it.is_about(kind, &name)));
            let events = match events.len() {
                1 => "  <none>\n".to_owned(),
                _ => unlines(table(&events).lines().map(|it| format!("  {it}"))),
            };
            let variables = environment(&self.usual_variables(&pods));
            parts.push(format!("{fields}{variables}Events:\n{events}"));
        }
        self.print(&parts.join("\n"))
    }

    fn pod_fields(&self, process: Process) -> Fields {
        let seen = self.pod(process);
        let [ip, node, zone] = self.placement(process);
        let mut fields = vec![("Node:", node), ("Zone:", zone), ("IP:", ip)];
        let mut line = |name, value: &str| fields.push((name, value.to_owned()));
        line("Start Time:", &self.time_of(seen.life.created, DATE));
        let is_ended = matches!(seen.phase, Phase::Ended(_));
        if seen.is_up() && !seen.life.is_down {
            line("State:", "Running");
            line("  Started:", &self.time_of(seen.since, DATE));
        } else if !is_ended {
            line("State:", "Waiting");
        }
        if let Some((at, exit)) = seen.life.last_exit {
            let state = if is_ended { "State:" } else { "Last State:" };
            let is_clean = exit == Exit::Stopped;
            line(state, "Terminated");
            line("  Reason:", if is_clean { "Completed" } else { "Error" });
            line("  Exit Code:", &exit_code(exit).to_string());
            line("  Finished:", &self.time_of(at, DATE));
        }
        let is_ready = seen.phase == Phase::Running;
        line("Ready:", if is_ready { "True" } else { "False" });
        line("Restart Count:", &seen.life.restarts.to_string());
        fields
    }

    /// `get` with `-o yaml` or `-o json`.
    pub(super) fn manifests(
        &self,
        is_workload: bool,
        all: &[Process],
        options: &Options,
    ) -> String {
        let objects = self.objects(is_workload, all).into_iter();
        let items = objects.map(|(name, pods)| self.manifest(is_workload, &name, &pods));
        let mut items: Vec<_> = items.collect();
        let document = match (items.len(), options.operands.len()) {
            (1, 1) => items.remove(0),
            _ => json!({"apiVersion": "v1", "kind": "List", "items": items}),
        };
        if options.value("o") == Some("json") {
            return format!("{document:#}\n");
        }
        let mut text = String::new();
        yaml(&mut text, &document, "");
        text
    }

    fn manifest(&self, is_workload: bool, name: &str, pods: &[Process]) -> Value {
        let app = self.service_name(pods[0]);
        let (image, release) = self.image(pods);
        let variables = self.usual_variables(pods).into_iter();
        let env: Value = variables
            .map(|it| json!({"name": it.0, "value": it.1}))
            .collect();
        let mut metadata = json!({"name": name, "labels": {"app": app}});
        let containers = json!([{"name": app, "image": image, "env": env}]);
        if !is_workload {
            let seen = self.pod(pods[0]);
            let [ip, node, _] = self.placement(pods[0]);
            let is_ready = seen.phase == Phase::Running;
            let restarts = seen.life.restarts;
            let status = json!({"name": app, "ready": is_ready, "restartCount": restarts});
            return json!({
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": metadata,
                "spec": {"containers": containers, "nodeName": node},
                "status": {"containerStatuses": [status], "podIP": ip},
            });
        }
        if let Some(release) = &release {
            metadata["annotations"] = json!({
                "deployment.kubernetes.io/revision": release.number.to_string(),
                "kubernetes.io/change-cause": release.cause,
            });
        }
        let (ready, desired) = self.replicas(pods);
        json!({
            "apiVersion": "apps/v1",
            "kind": if release.is_some() { "Deployment" } else { "StatefulSet" },
            "metadata": metadata,
            "spec": {"replicas": desired, "template": {"spec": {"containers": containers}}},
            "status": {"readyReplicas": ready, "replicas": desired},
        })
    }
}

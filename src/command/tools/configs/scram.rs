//! SCRAM users in `kafka-configs.sh`: describing them, and setting a password, which renews it.

use super::KafkaConfigs;
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::Problem;
use crate::compact::SortedSet;
use crate::kafka::acl;
use crate::kafka::quota::{QuotaEntity, QuotaName};
use crate::kafka::transport::Mechanism;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::command::operation::{Credential, Operation, Validity};
use crate::sim::config::host::ClientIndex;
use crate::text::strings::escaped;

fn mechanism(key: &str) -> Option<Mechanism> {
    let is_scram = |it: &_| matches!(it, Mechanism::ScramSha256 | Mechanism::ScramSha512);
    key.parse().ok().filter(is_scram)
}

impl Resolver<'_> {
    /// `None` if no key is a SCRAM mechanism.
    pub(super) fn scram(
        &self,
        tool: &KafkaConfigs,
        entity: &QuotaEntity,
        changes: &[(String, Option<String>)],
    ) -> Result<Option<Parsed>, Problem> {
        let mechanisms: Vec<_> = changes.iter().filter_map(|it| mechanism(&it.0)).collect();
        let whole = 0..self.place.end;
        let user = match (&entity.user, &entity.client_id) {
            _ if mechanisms.is_empty() => return Ok(None),
            (Some(QuotaName::Of(user)), None) if mechanisms.len() == changes.len() => user.clone(),
            _ => return Err(self.misused("SCRAM credentials need one named user, and no quota")),
        };
        if tool.delete_config.is_some() {
            let message = "deleting a SCRAM credential is not simulated; use `kafka-acls.sh`";
            return Err(Problem::unsupported(message, whole));
        }
        if !tool.add_config.iter().any(|it| it.contains("password=")) {
            return Err(Problem::new("expected a value with a password", whole));
        }
        let principal = acl::principal(&user);
        let credential = Credential::Sasl(Some(principal.clone()));
        // The typed line contains the password, so an equivalent command is stored instead.
        let operation = Operation {
            line: format!("credentials renew {}", shell_words::quote(&principal)),
            commands: vec![Command::Credential(credential, Validity::Valid)],
            duration: None,
        };
        let output = move |simulation: &Simulation| {
            let is_used = |it: &_| simulation.has_login(&principal, *it);
            let user = escaped(&user);
            if !mechanisms.iter().any(is_used) {
                let used = mechanisms[0];
                return Err(format!(
                    "no client logs in as {user} with {used}; new credentials are not simulated"
                ));
            }
            Ok(format!("Completed updating config for user {user}.\n").into())
        };
        Ok(Some(Parsed::Operation(operation, Some(Box::new(output)))))
    }
}

/// The lines of `--describe` for the selected users whose clients log in with SCRAM.
pub(super) fn describe(selects: impl Fn(&QuotaEntity) -> bool, simulation: &Simulation) -> String {
    let principals: SortedSet<_> = ClientIndex::all(simulation.config())
        .filter_map(|it| simulation.principal_of(it))
        .collect();
    let lines = principals.into_iter().filter_map(|principal| {
        let user = principal.strip_prefix("User:")?;
        let used = [Mechanism::ScramSha256, Mechanism::ScramSha512]
            .into_iter()
            .filter(|&it| simulation.has_login(principal, it));
        // Kafka's default number of iterations.
        let credentials: Vec<_> = used.map(|it| format!("{it}=iterations=4096")).collect();
        let entity = QuotaEntity {
            user: Some(QuotaName::Of(user.to_owned())),
            client_id: None,
        };
        (!credentials.is_empty() && selects(&entity)).then(|| {
            format!(
                "SCRAM credential configs for user-principal '{}' are {}\n",
                escaped(user),
                credentials.join(", ")
            )
        })
    });
    lines.collect()
}

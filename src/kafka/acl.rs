//! Kafka's access control lists, and the broker's authorization decisions (`StandardAuthorizer`).
//!
//! Simplification: simulated clients have no IP address, so every ACL applies to all hosts.

use super::transport::text;
use crate::compact::SortedSet;

/// The name of the only resource of type `Cluster`.
pub(crate) const CLUSTER: &str = "kafka-cluster";
const WILDCARD: &str = "*";
pub(crate) const ANY_USER: &str = "User:*";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display, Hash)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum ResourceType {
    Topic,
    Group,
    Cluster,
    TransactionalId,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display, Hash)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum PatternType {
    Literal,
    Prefixed,
}

#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display, strum::VariantArray, Hash,
)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum AclOperation {
    All,
    Read,
    Write,
    Create,
    Delete,
    Alter,
    Describe,
    ClusterAction,
    DescribeConfigs,
    AlterConfigs,
    IdempotentWrite,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::Display, Hash)]
#[strum(serialize_all = "SCREAMING_SNAKE_CASE")]
pub(crate) enum Permission {
    Allow,
    Deny,
}

/// The resources that an ACL applies to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Pattern {
    pub(crate) resource: ResourceType,
    pub(crate) name: String,
    pub(crate) kind: PatternType,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Acl {
    pub(crate) pattern: Pattern,
    /// With its type: `User:app`.
    pub(crate) principal: String,
    pub(crate) operation: AclOperation,
    pub(crate) permission: Permission,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Authorizer {
    pub(crate) acls: SortedSet<Acl>,
    super_users: Vec<String>,
    /// `allow.everyone.if.no.acl.found`.
    allows_by_default: bool,
}

/// The super user that client tools connect as.
pub(crate) const TOOL_PRINCIPAL: &str = "User:kdrill-tool";

/// `app` and `User:app` both mean `User:app`.
pub(crate) fn principal(name: &str) -> String {
    format!("User:{}", name.strip_prefix("User:").unwrap_or(name))
}

impl AclOperation {
    /// Reads `IdempotentWrite` or `IDEMPOTENT_WRITE`, in any case.
    fn from_name(name: &str) -> Option<Self> {
        let plain = |text: &str| text.replace('_', "").to_ascii_uppercase();
        let mut all = <Self as strum::VariantArray>::VARIANTS.iter().copied();
        all.find(|operation| plain(&operation.to_string()) == plain(name))
    }

    /// Whether allowing this operation also allows `wanted`.
    fn implies(self, wanted: Self) -> bool {
        wanted == Self::Describe
            && matches!(self, Self::Read | Self::Write | Self::Delete | Self::Alter)
    }
}

impl ResourceType {
    /// The operation with this name, or the error message of `kafka-acls.sh`.
    pub(crate) fn operation(self, name: &str) -> Result<AclOperation, String> {
        let supported = self.operations().iter().chain(&[AclOperation::All]);
        let found = AclOperation::from_name(name.trim())
            .filter(|it| supported.clone().any(|known| known == it));
        found.ok_or_else(|| {
            let names: Vec<String> = supported.map(ToString::to_string).collect();
            format!(
                "ResourceType {self} only supports operations [{}]",
                names.join(", ")
            )
        })
    }

    /// The operations that ACLs on this type can name, besides `All`.
    pub(crate) const fn operations(self) -> &'static [AclOperation] {
        use AclOperation::{
            Alter, AlterConfigs, ClusterAction, Create, Delete, Describe, DescribeConfigs,
            IdempotentWrite, Read, Write,
        };
        match self {
            Self::Topic => &[
                Read,
                Write,
                Create,
                Describe,
                Delete,
                Alter,
                DescribeConfigs,
                AlterConfigs,
            ],
            Self::Group => &[Read, Describe, Delete, DescribeConfigs, AlterConfigs],
            Self::Cluster => &[
                Create,
                ClusterAction,
                DescribeConfigs,
                AlterConfigs,
                IdempotentWrite,
                Alter,
                Describe,
            ],
            Self::TransactionalId => &[Describe, Write],
        }
    }
}

impl Pattern {
    pub(crate) fn literal(resource: ResourceType, name: &str) -> Self {
        Self {
            resource,
            name: name.to_owned(),
            kind: PatternType::Literal,
        }
    }

    #[inline]
    pub(crate) fn covers(&self, resource: ResourceType, name: &str) -> bool {
        self.resource == resource
            && match self.kind {
                PatternType::Literal => self.name == name || self.name == WILDCARD,
                PatternType::Prefixed => name.starts_with(&self.name),
            }
    }
}

impl Acl {
    /// ACLs that let every user do everything.
    pub(crate) fn allow_all() -> Vec<Self> {
        use ResourceType::{Cluster, Group, Topic, TransactionalId};
        let resources = [
            (Topic, WILDCARD),
            (Group, WILDCARD),
            (Cluster, CLUSTER),
            (TransactionalId, WILDCARD),
        ];
        let allow = |(resource, name)| Self {
            pattern: Pattern::literal(resource, name),
            principal: ANY_USER.to_owned(),
            operation: AclOperation::All,
            permission: Permission::Allow,
        };
        resources.map(allow).into()
    }

    #[inline]
    fn applies(&self, principal: &str, wanted: AclOperation) -> bool {
        let is_implied = self.permission == Permission::Allow && self.operation.implies(wanted);
        (self.operation == wanted || self.operation == AclOperation::All || is_implied)
            && (self.principal == principal || self.principal == ANY_USER)
    }
}

impl Authorizer {
    /// An authorizer with these ACLs and a broker's configuration.
    pub(crate) fn new(acls: &[Acl], broker: &[(String, String)]) -> Self {
        let users = text(broker, "super.users").unwrap_or_default().split(';');
        let default = text(broker, "allow.everyone.if.no.acl.found");
        Self {
            acls: acls.iter().cloned().collect(),
            super_users: users.map(|user| user.trim().to_owned()).collect(),
            allows_by_default: default.is_some_and(|it| it.eq_ignore_ascii_case("true")),
        }
    }

    /// Deny wins over allow. A resource without any ACL follows the broker's default.
    pub(crate) fn allows(
        &self,
        principal: &str,
        operation: AclOperation,
        (resource, name): (ResourceType, &str),
    ) -> bool {
        if principal == TOOL_PRINCIPAL || self.super_users.iter().any(|user| user == principal) {
            return true;
        }
        let covers = |acl: &Acl| acl.pattern.covers(resource, name);
        // Most ACLs are for another operation, which is quicker to see than another name.
        let acls = self.acls.iter();
        let strictest = acls.filter(|acl| acl.applies(principal, operation) && covers(acl));
        match strictest.map(|acl| acl.permission).max() {
            Some(permission) => permission == Permission::Allow,
            None => self.allows_by_default && !self.acls.iter().any(covers),
        }
    }

    /// The ACL that explicitly denies an operation.
    pub(crate) fn denying(
        &self,
        principal: &str,
        operation: AclOperation,
        (resource, name): (ResourceType, &str),
    ) -> Option<&Acl> {
        let mut denials = self
            .acls
            .iter()
            .filter(|acl| acl.permission == Permission::Deny);
        denials.find(|acl| acl.pattern.covers(resource, name) && acl.applies(principal, operation))
    }

    /// `InitProducerId` without a transactional id needs `IdempotentWrite` on the cluster, or
    /// `Write` on any topic.
    pub(crate) fn allows_idempotence(&self, principal: &str) -> bool {
        let writes =
            |name| self.allows(principal, AclOperation::Write, (ResourceType::Topic, name));
        let mut topics = self
            .acls
            .iter()
            .filter(|acl| acl.pattern.resource == ResourceType::Topic);
        self.allows(
            principal,
            AclOperation::IdempotentWrite,
            (ResourceType::Cluster, CLUSTER),
        ) || writes(WILDCARD)
            || topics.any(|acl| writes(&acl.pattern.name))
    }
}

/// Selects ACLs to list or remove (`AclBindingFilter`). An empty list selects everything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct AclFilter {
    pub(crate) patterns: Vec<PatternFilter>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct PatternFilter {
    pub(crate) resource: ResourceType,
    pub(crate) name: String,
    pub(crate) matching: Matching,
    /// Principals, operations and permissions; an empty list selects all of the pattern's ACLs.
    pub(crate) entries: Vec<(String, AclOperation, Permission)>,
}

/// `--resource-pattern-type`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display, strum::EnumString, Hash)]
#[strum(serialize_all = "UPPERCASE", ascii_case_insensitive)]
pub(crate) enum Matching {
    Literal,
    Prefixed,
    /// Patterns of either type with exactly this name.
    Any,
    /// Every pattern that covers a resource of this name.
    Match,
}

impl AclFilter {
    pub(crate) fn selects(&self, acl: &Acl) -> bool {
        self.patterns.is_empty() || self.patterns.iter().any(|filter| filter.selects(acl))
    }
}

impl PatternFilter {
    fn selects(&self, acl: &Acl) -> bool {
        let pattern = &acl.pattern;
        let is_named = pattern.resource == self.resource && pattern.name == self.name;
        let is_entry = |(principal, operation, permission): &(String, _, _)| {
            (&acl.principal, acl.operation, acl.permission) == (principal, *operation, *permission)
        };
        let is_pattern = match self.matching {
            Matching::Literal => is_named && pattern.kind == PatternType::Literal,
            Matching::Prefixed => is_named && pattern.kind == PatternType::Prefixed,
            Matching::Any => is_named,
            Matching::Match => pattern.covers(self.resource, &self.name),
        };
        is_pattern && (self.entries.is_empty() || self.entries.iter().any(is_entry))
    }
}

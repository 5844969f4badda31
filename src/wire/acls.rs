//! Handles the `CreateAcls`, `DescribeAcls` and `DeleteAcls` requests of real clients, with the
//! operations of the prompt's `kafka-acls.sh`.

use kafka_protocol::ResponseError;
use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::messages::create_acls_response::AclCreationResult;
use kafka_protocol::messages::delete_acls_request::DeleteAclsFilter;
use kafka_protocol::messages::delete_acls_response::{
    DeleteAclsFilterResult, DeleteAclsMatchingAcl,
};
use kafka_protocol::messages::describe_acls_response::{AclDescription, DescribeAclsResource};
use kafka_protocol::messages::{
    CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest, DeleteAclsResponse,
    DescribeAclsRequest, DescribeAclsResponse,
};
use kafka_protocol::protocol::StrBytes;
use strum::VariantArray;

use super::admin::{Refusal, check_controller, refusal, status};
use super::context::{Context, Plan, text};
use crate::command::tools::acls::{addition, removal};
use crate::kafka::acl::{
    Acl, AclOperation, Authorizer, CLUSTER, Pattern, PatternType, Permission, ResourceType,
};
use crate::sim::simulation::health::NO_AUTHORIZER;

/// The only host of an ACL.
const ALL_HOSTS: &str = "*";
/// In a filter, the code that selects every value of a field.
const ANY: i8 = 1;
/// In a filter, the pattern type that selects every pattern that covers a name.
const MATCH: i8 = 2;

/// The values of a field, which have consecutive wire codes from the first.
struct Codes<T: 'static>(i8, &'static [T]);

const RESOURCES: Codes<ResourceType> = Codes(
    2,
    &[
        ResourceType::Topic,
        ResourceType::Group,
        ResourceType::Cluster,
        ResourceType::TransactionalId,
    ],
);
const PATTERNS: Codes<PatternType> = Codes(3, &[PatternType::Literal, PatternType::Prefixed]);
const OPERATIONS: Codes<AclOperation> = Codes(2, AclOperation::VARIANTS);
const PERMISSIONS: Codes<Permission> = Codes(2, &[Permission::Deny, Permission::Allow]);

impl<T: Copy + PartialEq> Codes<T> {
    fn code(&self, value: T) -> i8 {
        let place = self.1.iter().position(|it| *it == value);
        place.map_or(0, |it| self.0 + it as i8)
    }

    fn value(&self, code: i8) -> Result<T, Refusal> {
        let found = self.1.iter().copied().find(|it| self.code(*it) == code);
        found.ok_or_else(|| invalid("kdrill does not know a type or operation of this ACL."))
    }

    fn selects(&self, filter: i8, value: T) -> bool {
        filter == ANY || filter == self.code(value)
    }
}

fn invalid(why: &str) -> Refusal {
    refusal(ResponseError::InvalidRequest, why)
}

/// One bit for each operation that the clients may perform on a resource, by its code.
pub(super) fn authorized_operations(context: &Context<'_>, resource: (ResourceType, &str)) -> i32 {
    let all = resource.0.operations().iter();
    let allowed = all.filter(|it| context.simulation().allows_real_clients(**it, resource));
    allowed.fold(0, |bits, operation| bits | 1 << OPERATIONS.code(*operation))
}

fn authorizer<'a>(context: &'a Context<'_>) -> Result<&'a Authorizer, Refusal> {
    let authorizer = context.simulation().authorizer();
    authorizer.ok_or_else(|| refusal(ResponseError::SecurityDisabled, NO_AUTHORIZER))
}

fn create_acl(context: &mut Context<'_>, wanted: &AclCreation) -> Result<(), Refusal> {
    authorizer(context)?;
    check_controller(context)?;
    let acl = Acl {
        pattern: Pattern {
            resource: RESOURCES.value(wanted.resource_type)?,
            name: wanted.resource_name.to_string(),
            kind: PATTERNS.value(wanted.resource_pattern_type)?,
        },
        principal: wanted.principal.to_string(),
        operation: OPERATIONS.value(wanted.operation)?,
        permission: PERMISSIONS.value(wanted.permission_type)?,
    };
    let Pattern { resource, name, .. } = &acl.pattern;
    if name.is_empty()
        || [name, &acl.principal]
            .iter()
            .any(|it| it.contains(char::is_control))
    {
        return Err(invalid(
            "Names cannot be empty or contain control characters.",
        ));
    }
    if *resource == ResourceType::Cluster && name != CLUSTER {
        return Err(invalid(
            "The only valid name for the CLUSTER resource is kafka-cluster",
        ));
    }
    if !acl.principal.contains(':') {
        return Err(invalid("A principal has the form User:NAME."));
    }
    if wanted.host.as_str() != ALL_HOSTS {
        return Err(invalid("kdrill has no ACLs for single hosts; use *."));
    }
    context.session.apply_live(addition(acl));
    Ok(())
}

pub(super) fn create(_: &mut Context<'_>, request: CreateAclsRequest) -> Plan<CreateAclsResponse> {
    Plan::read(move |context| {
        let results = request.creations.iter().map(|wanted| {
            let mut result = AclCreationResult::default();
            (result.error_code, result.error_message) = status(&create_acl(context, wanted));
            result
        });
        CreateAclsResponse::default().with_results(results.collect())
    })
}

/// The ACLs that pass a filter, in the order of their patterns.
fn selected(context: &Context<'_>, filter: &DeleteAclsFilter) -> Result<Vec<Acl>, Refusal> {
    let is =
        |wanted: &Option<StrBytes>, value: &str| wanted.as_deref().is_none_or(|it| it == value);
    let name = &filter.resource_name_filter;
    let passes = |acl: &&Acl| {
        let pattern = &acl.pattern;
        let is_pattern = match filter.pattern_type_filter {
            MATCH => name
                .as_ref()
                .is_none_or(|it| pattern.covers(pattern.resource, it)),
            kind => PATTERNS.selects(kind, pattern.kind) && is(name, &pattern.name),
        };
        is_pattern
            && RESOURCES.selects(filter.resource_type_filter, pattern.resource)
            && is(&filter.principal_filter, &acl.principal)
            && is(&filter.host_filter, ALL_HOSTS)
            && OPERATIONS.selects(filter.operation, acl.operation)
            && PERMISSIONS.selects(filter.permission_type, acl.permission)
    };
    Ok(authorizer(context)?
        .acls
        .iter()
        .filter(passes)
        .cloned()
        .collect())
}

pub(super) fn describe(
    _: &mut Context<'_>,
    request: DescribeAclsRequest,
) -> Plan<DescribeAclsResponse> {
    let filter = DeleteAclsFilter::default()
        .with_resource_type_filter(request.resource_type_filter)
        .with_resource_name_filter(request.resource_name_filter)
        .with_pattern_type_filter(request.pattern_type_filter)
        .with_principal_filter(request.principal_filter)
        .with_host_filter(request.host_filter)
        .with_operation(request.operation)
        .with_permission_type(request.permission_type);
    Plan::read(move |context| {
        let acls = selected(context, &filter);
        let mut response = DescribeAclsResponse::default();
        (response.error_code, response.error_message) = status(&acls);
        let entry = |acl: &Acl| {
            AclDescription::default()
                .with_principal(text(&acl.principal))
                .with_host(text(ALL_HOSTS))
                .with_operation(OPERATIONS.code(acl.operation))
                .with_permission_type(PERMISSIONS.code(acl.permission))
        };
        let acls = acls.unwrap_or_default();
        let resources = acls.chunk_by(|a, b| a.pattern == b.pattern).map(|own| {
            let pattern = &own[0].pattern;
            DescribeAclsResource::default()
                .with_resource_type(RESOURCES.code(pattern.resource))
                .with_resource_name(text(&pattern.name))
                .with_pattern_type(PATTERNS.code(pattern.kind))
                .with_acls(own.iter().map(entry).collect())
        });
        response.with_resources(resources.collect())
    })
}

pub(super) fn delete(_: &mut Context<'_>, request: DeleteAclsRequest) -> Plan<DeleteAclsResponse> {
    Plan::read(move |context| {
        let results = request.filters.iter().map(|filter| {
            let acls = check_controller(context).and_then(|()| selected(context, filter));
            let mut result = DeleteAclsFilterResult::default();
            (result.error_code, result.error_message) = status(&acls);
            for acl in acls.unwrap_or_default() {
                let matching = DeleteAclsMatchingAcl::default()
                    .with_error_message(None)
                    .with_resource_type(RESOURCES.code(acl.pattern.resource))
                    .with_resource_name(text(&acl.pattern.name))
                    .with_pattern_type(PATTERNS.code(acl.pattern.kind))
                    .with_principal(text(&acl.principal))
                    .with_host(text(ALL_HOSTS))
                    .with_operation(OPERATIONS.code(acl.operation))
                    .with_permission_type(PERMISSIONS.code(acl.permission));
                result.matching_acls.push(matching);
                context.session.apply_live(removal(acl));
            }
            result
        });
        DeleteAclsResponse::default().with_filter_results(results.collect())
    })
}

//! The simulated cluster's addresses, credentials and ACLs: whether a client can reach a broker,
//! log in and use a resource.
//!
//! Only commands change this state, and no producer runs past a command, so clients may read it
//! while they run ahead.

mod connect;
mod handshake;

use std::sync::Arc;

pub(crate) use handshake::{Handshake, Progress};

use crate::compact::{Sort, SortedMap};
use crate::kafka::acl::{self, AclOperation, Authorizer, ResourceType};
use crate::kafka::listeners::Mismatch;
use crate::kafka::quota::ANONYMOUS;
use crate::kafka::settings::JavaProducerSettings;
use crate::kafka::transport::{ClientTransport, Mechanism};
use crate::kafka::version::KafkaVersion;
use crate::sim::command::operation::{Address, AddressFault, Credential, Validity};
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{Config, Peer};
use crate::sim::ids::{BrokerIndex, ConsumerIndex};
use crate::sim::time::SimTime;

#[derive(Clone, Debug)]
pub(crate) struct Access {
    clients: SortedMap<ClientIndex, Identity>,
    /// By consumer; every fetch response needs it.
    receive_windows: Arc<Vec<u32>>,
    broker_certificates: Vec<Validity>,
    /// In command order; the last rule that matches applies.
    addresses: Vec<(Address, Peer, Option<AddressFault>)>,
    /// The last expiry or renewal of each credential, oldest first.
    changes: Vec<(Credential, Validity, SimTime)>,
    pub(crate) authorizer: Option<Authorizer>,
}

#[derive(Clone, Debug)]
struct Identity {
    principal: Arc<str>,
    /// At the start of the run, or since the last deploy.
    transport: ClientTransport,
    credentials: Validity,
    certificate: Validity,
    /// A tool has whichever security protocol the listener requires.
    is_tool: bool,
}

impl Access {
    pub(crate) fn new(config: &Config) -> Self {
        let identity = |client| {
            let name = config.principal(client);
            let identity = Identity {
                principal: acl::principal(name.as_deref().unwrap_or(ANONYMOUS)).into(),
                transport: config.transport(client),
                credentials: Validity::Valid,
                certificate: Validity::Valid,
                is_tool: false,
            };
            (client, identity)
        };
        let broker = config.brokers.first().map_or(&[][..], |first| &first.given);
        let clients: SortedMap<_, _> = ClientIndex::all(config).map(identity).collect();
        let consumers = (0..config.consumers.len() as u16).map(ConsumerIndex);
        let transports = consumers.map(|it| clients[&ClientIndex::Consumer(it)].transport);
        Self {
            receive_windows: Arc::new(transports.map(|it| it.buffers.receive_window).collect()),
            clients,
            broker_certificates: vec![Validity::Valid; config.brokers.len()],
            addresses: Vec::new(),
            changes: Vec::new(),
            authorizer: config
                .acls
                .as_ref()
                .map(|acls| Authorizer::new(acls, broker)),
        }
    }

    /// A clone has the principal and credentials of its original.
    pub(crate) fn copy_identity(&mut self, original: ClientIndex, clone: ClientIndex) {
        self.clients.insert(clone, self.clients[&original].clone());
    }

    /// A tool connects without authentication delay, as a super user.
    pub(crate) fn add_tool(&mut self, client: ClientIndex) {
        let identity = Identity {
            principal: acl::TOOL_PRINCIPAL.into(),
            transport: JavaProducerSettings::defaults(KafkaVersion::DEFAULT).transport,
            credentials: Validity::Valid,
            certificate: Validity::Valid,
            is_tool: true,
        };
        self.clients.insert(client, identity);
    }

    /// With its type: `User:app`.
    pub(crate) fn principal(&self, client: ClientIndex) -> &Arc<str> {
        &self.clients[&client].principal
    }

    /// `None` for a clone or a tool that has not started.
    pub(crate) fn known_principal(&self, client: ClientIndex) -> Option<&Arc<str>> {
        Some(&self.clients.get(&client)?.principal)
    }

    /// Whether a client logs in as this principal with this mechanism.
    pub(crate) fn has_login(&self, principal: &str, mechanism: Mechanism) -> bool {
        let mut clients = self.clients.values();
        clients.any(|it| *it.principal == *principal && it.transport.sasl == Some(mechanism))
    }

    /// The principal of each client whose password or certificate has expired.
    pub(crate) fn expired_principals(&self) -> impl Iterator<Item = &str> {
        let clients = self.clients.values().filter(|it| !it.is_tool);
        let expired =
            clients.filter(|it| [it.credentials, it.certificate].contains(&Validity::Expired));
        expired.map(|it| &*it.principal)
    }

    /// When one of these credentials last expired or was renewed.
    pub(crate) fn last_change(&self, of: &[Credential]) -> Option<(Validity, SimTime)> {
        let (_, validity, at) = self.changes.iter().rfind(|it| of.contains(&it.0))?;
        Some((*validity, *at))
    }

    /// Whether the ACLs allow an operation. Without an authorizer, everything is allowed.
    #[inline]
    pub(crate) fn allows(
        &self,
        client: ClientIndex,
        operation: AclOperation,
        resource: (ResourceType, &str),
    ) -> bool {
        let authorizer = self.authorizer.as_ref();
        authorizer.is_none_or(|it| it.allows(self.principal(client), operation, resource))
    }

    pub(crate) fn set_transport(&mut self, client: ClientIndex, transport: ClientTransport) {
        if let Some(identity) = self.clients.get_mut(&client) {
            identity.transport = transport;
        }
        if let ClientIndex::Consumer(consumer) = client {
            let windows = Arc::make_mut(&mut self.receive_windows);
            windows.resize(windows.len().max(consumer.index() + 1), 0);
            windows[consumer.index()] = transport.buffers.receive_window;
        }
    }

    /// A client's transport at the start of the run, or since the last deploy.
    pub(crate) fn transport(&self, client: ClientIndex) -> ClientTransport {
        self.clients[&client].transport
    }

    pub(crate) fn receive_window(&self, consumer: ConsumerIndex) -> u32 {
        self.receive_windows[consumer.index()]
    }

    pub(crate) fn address_fault(&self, client: Peer, address: Address) -> Option<AddressFault> {
        let mut rules = self.addresses.iter().rev();
        rules
            .find(|(it, clients, _)| *it == address && clients.includes(client))?
            .2
    }

    pub(crate) fn set_address(
        &mut self,
        address: Address,
        clients: Peer,
        fault: Option<AddressFault>,
    ) {
        self.addresses
            .retain(|(it, known, _)| *it != address || !clients.includes(*known));
        self.addresses.push((address, clients, fault));
    }

    /// Fails if no client presents or checks this credential, because changing it would do nothing.
    pub(crate) fn check(&self, credential: &Credential) -> Result<(), String> {
        if self.clients.values().any(|it| it.depends_on(credential)) {
            return Ok(());
        }
        let (method, principal) = match credential {
            Credential::Sasl(principal) => ("SASL", principal),
            Credential::ClientCertificate(principal) => ("TLS", principal),
            Credential::BrokerCertificate(_) => ("TLS", &None),
        };
        let users = self
            .clients
            .values()
            .filter(|it| &*it.principal != "User:ANONYMOUS");
        let mut known: Vec<&str> = users.map(|it| &*it.principal).collect();
        known.stable_sort();
        known.dedup();
        known.truncate(12);
        Err(match principal {
            Some(name) if !known.is_empty() && !known.contains(&name.as_str()) => {
                format!(
                    "no client uses {method} as {name}; principals: {}",
                    known.join(", ")
                )
            }
            Some(name) => format!("no client uses {method} as {name}; set `security.protocol`"),
            None => format!("no client uses {method}; set `security.protocol`"),
        })
    }

    pub(crate) fn set_credential(
        &mut self,
        credential: &Credential,
        validity: Validity,
        at: SimTime,
    ) {
        self.changes.retain(|it| it.0 != *credential);
        self.changes.push((credential.clone(), validity, at));
        let affected = self
            .clients
            .values_mut()
            .filter(|it| it.depends_on(credential));
        match *credential {
            Credential::Sasl(_) => affected.for_each(|it| it.credentials = validity),
            Credential::ClientCertificate(_) => affected.for_each(|it| it.certificate = validity),
            Credential::BrokerCertificate(broker) => {
                self.broker_certificates[broker.index()] = validity;
            }
        }
    }

    fn mismatch(
        &self,
        config: &Config,
        (client, broker): (ClientIndex, BrokerIndex),
        transport: ClientTransport,
    ) -> Option<Mismatch> {
        let listeners = &config.brokers[broker.index()].settings.listeners;
        let mismatch = listeners.mismatch(transport);
        mismatch.filter(|_| !self.clients[&client].is_tool)
    }

    fn is_broker_certificate_expired(&self, broker: BrokerIndex) -> bool {
        self.broker_certificates[broker.index()] == Validity::Expired
    }
}

impl Identity {
    fn depends_on(&self, credential: &Credential) -> bool {
        let is = |name: &Option<String>| name.as_deref().is_none_or(|it| *it == *self.principal);
        match credential {
            Credential::Sasl(name) => self.transport.sasl.is_some() && is(name),
            Credential::ClientCertificate(name) => {
                self.transport.tls.is_some() && &*self.principal != "User:ANONYMOUS" && is(name)
            }
            Credential::BrokerCertificate(_) => self.transport.tls.is_some(),
        }
    }
}

//! Address faults that a simulated client's connection attempt meets before it reaches a broker,
//! such as an unresolvable host name or a wrong advertised address.

use crate::kafka::exception::ExceptionClass;
use crate::sim::command::operation::{Address, AddressFault, Validity};
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::Exception;
use crate::sim::fact::symptom::{Detail, SymptomKind};
use crate::sim::ids::BrokerIndex;
use crate::sim::runtime::context::Context;
use std::sync::Arc;

impl Context<'_> {
    pub(crate) fn address_fault(
        &self,
        client: ClientIndex,
        address: Address,
    ) -> Option<AddressFault> {
        self.access.address_fault(client.peer(self.config), address)
    }

    /// Whether a new connection would reach the broker and complete its handshake.
    pub(crate) fn can_connect(&self, client: ClientIndex, broker: BrokerIndex) -> bool {
        let access = &self.access;
        let identity = &self.access.clients[&client];
        self.address_fault(client, Address::Advertised(broker))
            .is_none()
            && access
                .mismatch(self.config, (client, broker), identity.transport)
                .is_none()
            && (identity.credentials, identity.certificate) == (Validity::Valid, Validity::Valid)
            && (identity.transport.tls.is_none() || !access.is_broker_certificate_expired(broker))
    }

    /// Like [`Context::address_fault`], and reports the fault as the client would log it.
    pub(crate) fn try_address(
        &mut self,
        ends: (ClientIndex, BrokerIndex),
        address: Address,
    ) -> Option<AddressFault> {
        let Some(fault) = self.address_fault(ends.0, address) else {
            let symptoms = &mut self.outbox.symptoms;
            symptoms.resolve(
                SymptomKind::ConnectFailed,
                ends,
                |detail| matches!(detail, Detail::ConnectFailed(failed, _) if *failed == address),
            );
            return None;
        };
        self.symptom(ends, Detail::ConnectFailed(address, fault));
        Some(fault)
    }

    /// Fails as a Java client's constructor does if no bootstrap name resolves.
    pub(crate) fn construct_java_client(
        &mut self,
        client: ClientIndex,
    ) -> Result<(), Arc<Exception>> {
        if self.address_fault(client, Address::Bootstrap) != Some(AddressFault::Unresolvable) {
            return Ok(());
        }
        self.try_address((client, BrokerIndex(0)), Address::Bootstrap);
        let kind = match client {
            ClientIndex::Producer(_) => "producer",
            ClientIndex::Consumer(_) => "consumer",
        };
        let text = format!(
            "Failed to construct kafka {kind}: No resolvable bootstrap urls given in bootstrap.servers"
        );
        Err(Exception::shared(ExceptionClass::Kafka, text))
    }
}

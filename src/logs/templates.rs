//! The wording of every log line, by logger. `tests/conformance/log_lines.rs` includes this file.
//!
//! `%d` and `%s` take the next argument, a number or a text. `%n` is the node id, `%l` the log
//! directory, `%c` a Java client's context and `%b` the name of a librdkafka broker thread.

pub(crate) struct Template {
    /// A Java logger, or a librdkafka facility.
    pub(crate) logger: &'static str,
    /// A Java level, or a syslog number.
    pub(crate) level: &'static str,
    pub(crate) text: &'static str,
}

macro_rules! templates {
    ($($logger:literal $prefix:literal { $($name:ident $level:tt $text:literal)+ })+) => {
        $($(pub(crate) const $name: &Template = &Template {
            logger: $logger,
            level: stringify!($level),
            text: concat!($prefix, $text),
        };)+)+

        #[cfg(test)]
        pub(crate) const ALL: &[(&str, &Template)] = &[$($((stringify!($name), $name),)+)+];
    };
}

templates! {
    // The controller
    "org.apache.kafka.controller.QuorumController" "[QuorumController id=%n] " {
        ELECTED INFO "Becoming the active controller at epoch %d, next write offset %d."
        RENOUNCING WARN "Renouncing the leadership due to a metadata log event. We were the leader at epoch %d, but in the new epoch %d, the leader is (none). Reverting to last stable offset %d."
    }
    "org.apache.kafka.raft.LeaderState" "[RaftManager id=%n] " {
        NO_MAJORITY INFO "Did not receive fetch request from the majority of the voters within %dms. Current fetched voters are [], and voters are [%s]"
    }
    "org.apache.kafka.controller.BrokerHeartbeatManager" "[QuorumController id=%n] " {
        UNFENCING INFO "The request from broker %d to unfence has been granted because it has caught up with the offset of its register broker record %d."
        SHUTDOWN_GRANTED INFO "Unfenced broker %d has requested and been granted a controlled shutdown."
    }
    "org.apache.kafka.controller.ReplicationControlManager" "[QuorumController id=%n] " {
        FENCING INFO "Fencing broker %d at epoch %d because its session has timed out."
        CHANGING_FENCED INFO "handleBrokerFenced: changing %d partition(s)"
        CHANGING_UNFENCED INFO "handleBrokerUnfenced: changing %d partition(s)"
        CHANGING_CRASHED INFO "handleBrokerUncleanShutdown: changing %d partition(s)"
        CHANGING_SHUTDOWN INFO "enterControlledShutdown[%d]: changing %d partition(s)"
        UNCLEAN INFO "UNCLEAN partition change for %s with topic ID %s: isr: [%s] -> [%s], leader: %d -> %d, leaderRecoveryState: RECOVERED -> RECOVERING, leaderEpoch: %d -> %d, %spartitionEpoch: %d -> %d"
    }
    "org.apache.kafka.controller.EventPerformanceMonitor" "[QuorumController id=%n] " {
        PERFORMANCE INFO "In the last %d ms period, %d controller events were completed, which took an average of %s ms each. The slowest event was writeNoOpRecord, which took %s ms."
    }

    // Brokers
    "kafka.network.Processor" "" {
        CLIENT_GONE WARN "Attempting to send response via channel for which there is no open connection, connection id %s"
    }
    "org.apache.kafka.server.FetchContext$IncrementalFetchContext" "" {
        REPEATED_FETCH INFO "Incremental fetch session %d expected epoch %d, but got %d. Possible duplicate request."
    }
    "org.apache.kafka.clients.NetworkClient" "[TransactionCoordinator id=%n] " {
        IDLE_PEER INFO "Node %d disconnected."
    }
    "kafka.server.BrokerServer" "[BrokerServer id=%n] " {
        STARTING INFO "Transition from SHUTDOWN to STARTING"
        STOPPING INFO "Transition from STARTED to SHUTTING_DOWN"
        STOPPED INFO "shut down completed"
    }
    "kafka.server.KafkaRaftServer" "[KafkaRaftServer nodeId=%n] " {
        STARTED INFO "Kafka Server started"
    }
    "kafka.Kafka$" "" {
        START_FAILED ERROR "Exiting Kafka due to fatal exception during startup.\njava.lang.InternalError: a fault occurred in a recent unsafe memory access operation in compiled Java code"
    }
    "org.apache.kafka.server.BrokerLifecycleManager" "[BrokerLifecycleManager id=%n] " {
        UNFENCED INFO "The broker has been unfenced. Transitioning from RECOVERY to RUNNING."
        CONTROLLED_SHUTDOWN INFO "Beginning controlled shutdown."
        NO_HEARTBEAT INFO "Unable to send a heartbeat because the RPC got timed out before it could be sent."
    }
    "kafka.log.LogManager" "" {
        RECOVERING INFO "Recovering %d logs from %l since no clean shutdown file was found"
        SKIPPING_RECOVERY INFO "Skipping recovery of %d logs from %l since clean shutdown file was found"
        STOPPING_LOGS WARN "Stopping serving logs in dir %l"
        HALTING ERROR "Shutdown broker because all log dirs in %l have failed"
    }
    "org.apache.kafka.storage.internals.log.LogDirFailureChannel" "" {
        NO_SPACE ERROR "Error while appending records to %s in dir %l\njava.io.IOException: No space left on device"
    }
    "org.apache.kafka.storage.internals.log.UnifiedLog" "[UnifiedLog partition=%s, dir=%l] " {
        TRUNCATING INFO "Truncating to offset %d"
        LOG_START INFO "Incremented log start offset to %d due to segment deletion"
    }
    "kafka.server.KafkaRequestHandler" "[Kafka Request Handler 0 on Broker %n] " {
        OUT_OF_MEMORY ERROR "Exception when handling request\njava.lang.OutOfMemoryError: Java heap space"
    }
    "state.change.logger" "[Broker id=%n] " {
        LEADER INFO "Leader %s with topic id Some(%s) starts at leader epoch %d from offset %d with partition epoch %d, high watermark %d, ISR [%s], adding replicas [] and removing replicas [] %s. Previous leader %s and previous leader epoch was %d."
        FOLLOWER INFO "Follower %s starts at leader epoch %d from offset %d with partition epoch %d and high watermark %d. Current leader is %d. Previous leader %s and previous leader epoch was %d."
    }
    "kafka.cluster.Partition" "[Partition %s broker=%n] " {
        SHRINKING INFO "Shrinking ISR from %s to %s. Leader: (highWatermark: %d, endOffset: %d). Out of sync replicas: %s."
        ISR_UPDATED INFO "ISR updated to %s %s and version updated to %d"
    }
    "kafka.server.ReplicaManager" "[ReplicaManager broker=%n] " {
        NOT_ENOUGH_REPLICAS ERROR "Error processing append operation on partition %s:%s\norg.apache.kafka.common.errors.NotEnoughReplicasException: The size of the current ISR : %d is insufficient to satisfy the min.isr requirement of %d for partition %s, live replica(s) broker.id are : Set(%s)"
    }
    "kafka.server.ReplicaFetcherThread" "[ReplicaFetcher replicaId=%n, leaderId=%d, fetcherId=0] " {
        LEADER_LOST WARN "Error in response for fetch request (type=FetchRequest, replicaId=%n, maxWait=500, minBytes=1, maxBytes=10485760, fetchData={}, isolationLevel=read_uncommitted, removed=, replaced=, metadata=(sessionId=%d, epoch=%d), rackId=)\njava.io.IOException: Connection to %d was disconnected before the response was read"
    }
    "kafka.coordinator.transaction.TransactionCoordinator" "[TransactionCoordinator id=%n] " {
        INITIALIZED INFO "Initialized transactionalId %s with producerId %d and producer epoch %d on partition __transaction_state-%d"
        ROLLED_BACK INFO "Completed rollback of ongoing transaction for transactionalId %s due to timeout"
    }
    "org.apache.kafka.common.network.Selector" "[SocketServer listenerType=BROKER, nodeId=%n] " {
        CLIENT_REJECTED INFO "Failed authentication with /%s (channelId=%s) (%s)"
        UNEXPECTED_REQUEST WARN "Unexpected error from /%s (channelId=%s); closing connection\n%s"
    }
    "kafka.authorizer.logger" "Principal = %s is Denied operation = %s from host = %s on resource = %s:LITERAL:%s for request = %s with resourceRefCount = 1 based on rule " {
        DENIED INFO "DefaultDeny"
        DENIED_BY_ACL INFO "MatchingAcl(acl=StandardAcl[resourceType=%s, resourceName=%s, patternType=%s, principal=%s, host=*, operation=%s, permissionType=DENY])"
    }
    "org.apache.kafka.coordinator.group.GroupMetadataManager" "[GroupCoordinator id=%n topic=__consumer_offsets partition=%d] " {
        MEMBER_ADDED INFO "Preparing to rebalance group %s in state PreparingRebalance with old generation %d (reason: Adding new member %s with group instance id %s; client reason: %s)."
        LEADER_REJOINED INFO "Preparing to rebalance group %s in state PreparingRebalance with old generation %d (reason: Leader %s re-joining group during Stable; client reason: %s)."
        MEMBER_UPDATED INFO "Preparing to rebalance group %s in state PreparingRebalance with old generation %d (reason: Updating metadata for member %s during Stable; client reason: %s)."
        AFTER_LEAVING INFO "Preparing to rebalance group %s in state PreparingRebalance with old generation %d (reason: explicit `LeaveGroup` request for (%s) members.)."
        AFTER_EXPIRY INFO "Preparing to rebalance group %s in state PreparingRebalance with old generation %d (reason: removing member %s on heartbeat expiration.)."
        MEMBER_LEFT INFO "[Group %s] Member %s has left group through explicit `LeaveGroup` request; client reason: %s"
        MEMBER_FAILED INFO "Member %s in group %s has failed, removing it from the group."
        MEMBERS_LATE INFO "Group %s removed dynamic members who haven't joined: [%s]"
        STABILIZED INFO "Stabilized group %s generation %d with %d members."
        GROUP_EMPTY INFO "Group %s with generation %d is now empty."
        STATIC_REJOIN INFO "Static member which joins during Stable stage and doesn't affect the selected protocol will not trigger a rebalance."
    }

    // Java clients
    "org.apache.kafka.common.config.AbstractConfig" "" {
        CONFIG_VALUES INFO "%sConfig values: "
    }
    "org.apache.kafka.clients.NetworkClient" "[%c] " {
        DISCONNECTED INFO "Node %d disconnected."
        NOT_ESTABLISHED WARN "Connection to node %d (%s) could not be established. Node may not be available."
        BOOTSTRAP_DISCONNECTED WARN "Bootstrap broker %s disconnected"
        SETUP_TIMEOUT INFO "Disconnecting from node %d due to socket connection setup timeout. The timeout value is %d ms."
        REQUEST_TIMEOUT INFO "Disconnecting from node %d due to request timeout."
        CANCELLED INFO "Cancelled in-flight PRODUCE request with correlation id %d due to node %d being disconnected (elapsed time since creation: %dms, elapsed time since send: %dms, throttle time: 0ms, request timeout: %dms)"
        UNKNOWN_HOST WARN "Error connecting to node %s\njava.net.UnknownHostException: %s"
        CLOSED_IN_HANDSHAKE WARN "Connection to node %d (%s) terminated during authentication. This may happen due to any of the following reasons: (1) Firewall blocking Kafka TLS traffic (eg it may only allow HTTPS traffic), (2) Transient network issue."
        REJECTED ERROR "Connection to node %d (%s) failed authentication due to: %s"
        TOPIC_ERROR WARN "The metadata response from the cluster reported a recoverable issue with correlation id %d : {%s=%s}"
    }
    "org.apache.kafka.clients.Metadata" "[%c] " {
        REBOOTSTRAPPING INFO "Rebootstrapping with [%s]"
        TOPIC_DENIED ERROR "Topic authorization failed for topics [%s]"
    }
    "org.apache.kafka.clients.ClientUtils" "" {
        UNRESOLVABLE WARN "Couldn't resolve server %s:9092 from bootstrap.servers as DNS resolution failed for %s"
    }
    "org.apache.kafka.common.utils.AppInfoParser" "" {
        VERSION INFO "Kafka version: %s"
    }
    "org.apache.kafka.clients.producer.KafkaProducer" "[%c] " {
        IDEMPOTENT INFO "Instantiated an idempotent producer."
        TRANSACTIONAL INFO "Instantiated a transactional producer."
        CLOSING INFO "Closing the Kafka producer with timeoutMillis = %d ms."
    }
    "org.apache.kafka.clients.producer.internals.Sender" "[%c] " {
        RETRYING WARN "Got error produce response with correlation id %d on topic-partition %s, retrying (%d attempts left). Error: %s"
        RETRYING_LOST WARN "Got error produce response with correlation id %d on topic-partition %s, retrying (%d attempts left). Error: %s. Error Message: %s"
        SPLITTING WARN "Got error produce response in correlation id %d on topic-partition %s, splitting and retrying (%d attempts left). Error: %s"
        INVALID_METADATA WARN "Received invalid metadata error in produce request on partition %s due to %s: %s Going to request metadata update now"
    }
    "org.apache.kafka.clients.producer.internals.TransactionManager" "[%c] " {
        PRODUCER_ID INFO "ProducerId set to %d with epoch %d"
        ABORTABLE INFO "Transiting to abortable error state due to %s: %s"
        FATAL INFO "Transiting to fatal error state due to %s: %s"
    }
    "org.apache.kafka.clients.consumer.internals.ClassicKafkaConsumer" "[%c] " {
        SUBSCRIBED INFO "Subscribed to topic(s): %s"
    }
    "org.apache.kafka.clients.FetchSessionHandler" "[%c] " {
        SESSION_EVICTED INFO "Node %d was unable to process the fetch request with (sessionId=%d, epoch=%d): FETCH_SESSION_ID_NOT_FOUND."
        FETCH_LOST INFO "Error sending fetch request (sessionId=%s, epoch=%s) to node %d:\norg.apache.kafka.common.errors.DisconnectException"
    }
    "org.apache.kafka.clients.consumer.internals.ConsumerCoordinator" "[%c] " {
        COORDINATOR_FOUND INFO "Discovered group coordinator %s"
        COORDINATOR_LOST INFO "Group coordinator %s is unavailable or invalid due to cause: coordinator unavailable. isDisconnected: true. Rediscovery will be attempted."
        COORDINATOR_INVALID INFO "Group coordinator %s is unavailable or invalid due to cause: error response %s. isDisconnected: false. Rediscovery will be attempted."
        COORDINATOR_SILENT INFO "Group coordinator %s is unavailable or invalid due to cause: session timed out without receiving a heartbeat response. isDisconnected: false. Rediscovery will be attempted."
        ALREADY_REBALANCING INFO "Request joining group due to: group is already rebalancing"
        JOINING INFO "(Re-)joining group"
        JOINED INFO "Successfully joined group with generation Generation{generationId=%d, memberId='%s', protocol='%s'}"
        EXPELLED INFO "Request joining group due to: encountered %s from %s response"
        POLL_TIMEOUT WARN "consumer poll timeout has expired. This means the time between subsequent calls to poll() was longer than the configured max.poll.interval.ms, which typically implies that the poll loop is spending too much time processing messages. You can address this either by increasing max.poll.interval.ms or by reducing the maximum size of batches returned in poll() with max.poll.records."
        LEAVING INFO "Member %s sending LeaveGroup request to coordinator %s due to %s"
        COMMIT_RETRIABLE WARN "Offset commit failed on partition %s at offset %d: %s"
        COMMIT_FAILED ERROR "Offset commit failed on partition %s at offset %d: %s"
    }
    "org.apache.kafka.clients.consumer.internals.ConsumerRebalanceListenerInvoker" "[%c] " {
        ASSIGNED INFO "Adding newly assigned partitions: [%s]"
        REVOKED INFO "Revoke previously assigned partitions [%s]"
        LOST INFO "Lost previously assigned partitions [%s]"
    }
    "org.apache.kafka.clients.consumer.internals.FetchCollector" "[%c] " {
        OUT_OF_RANGE INFO "Fetch position FetchPosition{offset=%d, offsetEpoch=%s, currentLeader=LeaderAndEpoch{leader=Optional[%s], epoch=%d}} is out of range for partition %s, resetting offset"
    }
    "org.apache.kafka.clients.consumer.internals.SubscriptionState" "[%c] " {
        TRUNCATED INFO "Truncation detected for partition %s at offset FetchPosition{offset=%d, offsetEpoch=Optional[%d], currentLeader=LeaderAndEpoch{leader=Optional[%s], epoch=%d}}, resetting offset to the first offset known to diverge FetchPosition{offset=%d, offsetEpoch=Optional[%d], currentLeader=LeaderAndEpoch{leader=Optional[%s], epoch=%d}}"
        RESETTING INFO "Resetting offset for partition %s to position FetchPosition{offset=%d, offsetEpoch=Optional.empty, currentLeader=LeaderAndEpoch{leader=Optional[%s], epoch=%d}}."
    }

    // librdkafka. The last argument of a failure counts suppressed repeats.
    "FAIL" "[thrd:%b]: %b: " {
        RD_REFUSED 3 "Connect to ipv4#%s failed: Connection refused (after %dms in state %s%s)"
        RD_UNRESOLVABLE 3 "Failed to resolve '%s': Name or service not known (after %dms in state %s%s)"
        RD_SETUP_TIMEOUT 4 "Connection setup timed out in state %s (after %dms in state %s%s)"
        RD_API_VERSIONS 4 "ApiVersionRequest failed: Local: Timed out: probably due to broker version < 0.10 (see api.version.request configuration) (after %dms in state %s%s)"
        RD_CLOSED 6 "Disconnected: connection closed by peer: receive 0 after POLLIN (after %dms in state %s%s)"
        RD_RESET 4 "Disconnected: connection reset by peer (after %dms in state %s%s)"
        RD_NOT_TLS 3 "SSL handshake failed: Disconnected: SSL connection closed by peer: connecting to a PLAINTEXT broker listener? (after %dms in state %s%s)"
        RD_REJECTED 3 "%s (after %dms in state %s%s)"
    }
    "REQTMOUT" "[thrd:%b]: %b: " {
        RD_TIMED_OUT 5 "Timed out %sRequest in flight (after %dms, timeout #%d)"
        RD_TIMED_OUT_ALL 4 "Timed out %d in-flight, 0 retry-queued, %d out-queue, %d partially-sent requests"
    }
    "PARTCNT" "[thrd:main]: " {
        RD_PARTITION_COUNT 5 "Topic %s (id %s) partition count changed from %d to %d"
    }
    "TXNERR" "[thrd:%s]: " {
        RD_ABORTABLE 3 "Current transaction failed in state %s: %s (%s)"
        RD_FATAL_TRANSACTION 1 "Fatal transaction error: %s (%s)"
    }
    "FATAL" "[thrd:main]: " {
        RD_FATAL 0 "Fatal error: %s: %s"
    }

    // Neither client logs the errors that it hands to the application, so the application does.
    "application" "" {
        SEND_FAILED ERROR "Failed to send %d record(s) to %s\n%s: %s"
        CALL_FAILED ERROR "%s failed\n%s: %s"
        EXITING ERROR "Exiting\n%s: %s"
        ALL_BROKERS_DOWN ERROR "Error callback\n_ALL_BROKERS_DOWN: %d/%d brokers are down"
        RD_STARTED INFO "Created a producer with librdkafka version %s and configuration %s"
        POSITION INFO "Reading %s at offset %d"
        HEALTH_CHECK INFO "Answered the liveness probe in %d ms"
        FLAGS_REFRESHED INFO "Refreshed feature flags in %d ms; none changed"
        SPANS_DROPPED WARN "The trace exporter dropped %d span(s)"
    }
}

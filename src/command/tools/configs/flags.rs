//! Flags of the tool that configures, and its short form for topics.

/// Flags of `ConfigCommand`.
#[derive(Debug, clap::Args)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the actions of Kafka's tool are flags, and it counts them itself"
)]
pub(in crate::command) struct KafkaConfigs {
    /// Where the real tool finds the cluster; here there is one
    #[arg(long, value_name = "HOST:PORT")]
    pub(in crate::command) bootstrap_server: Option<String>,
    /// Change a configuration
    #[arg(long)]
    pub(in crate::command) alter: bool,
    /// Show configurations
    #[arg(long)]
    pub(in crate::command) describe: bool,
    /// `topics`, `brokers`, `clients` or `users`; the last two can stand together
    #[arg(long, value_name = "TYPE")]
    pub(in crate::command) entity_type: Vec<String>,
    /// Which one
    #[arg(long, value_name = "NAME")]
    pub(in crate::command) entity_name: Vec<String>,
    /// All that have nothing set by name
    #[arg(long)]
    pub(in crate::command) entity_default: bool,
    /// Short for `--entity-type topics --entity-name`
    #[arg(long, value_name = "TOPIC")]
    pub(in crate::command) topic: Option<String>,
    /// Short for `--entity-type brokers --entity-name`
    #[arg(long, value_name = "BROKER")]
    pub(in crate::command) broker: Option<String>,
    /// Short for `--entity-type brokers --entity-default`
    #[arg(long)]
    pub(in crate::command) broker_defaults: bool,
    /// Short for `--entity-type clients --entity-name`
    #[arg(long, value_name = "CLIENT_ID")]
    pub(in crate::command) client: Option<String>,
    /// Short for `--entity-type clients --entity-default`
    #[arg(long)]
    pub(in crate::command) client_defaults: bool,
    /// Short for `--entity-type users --entity-name`; who does not log in is `ANONYMOUS`
    #[arg(long, value_name = "USER")]
    pub(in crate::command) user: Option<String>,
    /// Short for `--entity-type users --entity-default`
    #[arg(long)]
    pub(in crate::command) user_defaults: bool,
    /// `producer_byte_rate=1048576`, or `retention.ms=3600000,max.message.bytes=2000000`
    #[arg(long, value_name = "KEY=VALUE,…")]
    pub(in crate::command) add_config: Option<String>,
    /// What shall be as if it had never been set
    #[arg(long, value_name = "KEY,…")]
    pub(in crate::command) delete_config: Option<String>,
}

#[derive(Debug, clap::Subcommand)]
pub(in crate::command) enum TopicVerb {
    /// Change a configuration, as `kafka-configs.sh` does
    Config {
        /// Which topic
        #[arg(value_name = "TOPIC")]
        topic: String,
        /// min.insync.replicas=2
        #[arg(value_name = "KEY=VALUE")]
        topic_setting: String,
    },
}

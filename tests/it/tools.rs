//! Tests of operator commands: Kafka's tools and the simulated shell.

mod client_tools;
mod configs_tool;
mod operator;
mod operator_actions;
mod replica_tools;
mod roles;
mod shell;
mod transactions_tool;

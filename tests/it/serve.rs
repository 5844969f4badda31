//! Tests of `kdrill serve`, its control endpoint and its fault suite.

mod control_endpoint;
pub mod real_clients;
pub mod suite;

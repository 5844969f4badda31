//! Tests of reading users' client configurations, clusters and data.

mod clients;
mod clusters;
mod data;
mod deployments;
mod guesses;
mod lint;
mod scaffold;

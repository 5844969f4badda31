//! Tests of rehearsals and runbooks: incidents, games, grading and the handover.

mod debrief;
mod drills;
mod games;
mod handover;
mod harm;
mod incident_evidence;
mod incidents;
mod masking;
mod on_call_panes;
mod operator_mode;
mod own_cluster;
mod rehearse;
mod runbook;
mod soundness;
mod timeline;
mod verdicts;
mod verify;

//! The log view of pane 4, compared with the dumped logs and the ledger.

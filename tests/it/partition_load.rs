//! The bars and the key map of pane 3, and the controls that change keys and partitions.

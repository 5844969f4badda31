//! Scenario file schema of a generated load's record key distribution and value sizes.

use super::{Kind, TableSpec, default, optional, required};
use crate::sim::config::KEYS_MAX;

/// The largest value of a record, in bytes.
pub(crate) const VALUE_BYTES_MAX: u32 = 256 << 20;

const KEY_COUNT: Kind = Kind::Whole(1, KEYS_MAX as i128);
const VALUE_BYTES: Kind = Kind::Bytes(VALUE_BYTES_MAX);

pub(crate) static KEY: TableSpec = TableSpec {
    name: "key = { … }",
    help: "Key distribution. Set exactly one of `uniform`, `zipf`, `cycle`, `weighted` and `file`",
    fields: &[
        optional(
            "uniform",
            KEY_COUNT,
            "number of keys, chosen uniformly at random",
        ),
        optional(
            "zipf",
            Kind::Number(0.0, 20.0),
            "Zipf exponent s: key n has weight n^-s; requires `count`",
        ),
        optional("cycle", KEY_COUNT, "number of keys, used round robin"),
        optional(
            "weighted",
            Kind::List(&WEIGHTED_KEY),
            "explicit keys with their weights",
        ),
        optional(
            "file",
            Kind::Path,
            "file with one key per line, optionally followed by a tab and a weight",
        ),
        optional(
            "file-format",
            Kind::Word(crate::import::keys::FORMATS),
            "format of `file`; detected by default",
        ),
        optional(
            "null-marker",
            Kind::Payload,
            "text in `file` that represents a null key",
        ),
        optional("count", KEY_COUNT, "number of keys for `zipf`"),
        default(
            "format",
            Kind::Payload,
            "key-{n}",
            "key template; {n} is the key number, starting at 1",
        ),
        default(
            "as",
            Kind::Word(&["string", "int32", "int64", "json"]),
            "string",
            "key serializer: UTF-8 text, a 4-byte or 8-byte integer, or a JSON string",
        ),
        optional(
            "salt",
            Kind::Table(&SALT),
            "salts the hottest keys: KEY#0, KEY#1, …",
        ),
        optional(
            "sub-keys",
            Kind::Table(&SUB_KEYS),
            "splits keys into composite keys: KEY/1, KEY/2, …",
        ),
    ],
};

pub(crate) static SALT: TableSpec = TableSpec {
    name: "salt = { … }",
    help: "Key salting: each record of a hot key gets a random suffix",
    fields: &[
        required(
            "hottest",
            KEY_COUNT,
            "number of keys to salt, highest weight first",
        ),
        required(
            "over",
            Kind::Whole(2, 65_536),
            "number of sub-keys per key, chosen uniformly",
        ),
        default(
            "format",
            Kind::Payload,
            "{key}#{n}",
            "salted key template; {key} is the original key and {n} the salt, starting at 0",
        ),
    ],
};

pub(crate) static SUB_KEYS: TableSpec = TableSpec {
    name: "sub-keys = { … }",
    help: "Composite keys, such as tenant and user: each key is split into sub-keys",
    fields: &[
        required(
            "count",
            KEY_COUNT,
            "number of sub-keys per key, chosen uniformly unless `zipf` is set",
        ),
        optional(
            "zipf",
            Kind::Number(0.0, 20.0),
            "Zipf exponent s: sub-key n has weight n^-s",
        ),
        optional(
            "hottest",
            KEY_COUNT,
            "number of keys to split, highest weight first; all by default",
        ),
        default(
            "format",
            Kind::Payload,
            "{key}/{n}",
            "sub-key template; {key} is the original key and {n} the sub-key number, starting \
             at 1",
        ),
    ],
};

/// One item of a weighted list: a key, or a key with its weight.
pub(crate) static WEIGHTED_KEY: Kind =
    Kind::Either(&[Kind::Payload, Kind::Table(&WEIGHTED_KEY_TABLE)]);

pub(crate) static WEIGHTED_KEY_TABLE: TableSpec = TableSpec {
    name: "{ key, weight }",
    help: "A key and its weight",
    fields: &[
        required("key", Kind::Payload, "record key"),
        default(
            "weight",
            Kind::Number(0.0, 1e15),
            "1",
            "frequency relative to the other keys",
        ),
    ],
};

pub(crate) static VALUE: TableSpec = TableSpec {
    name: "value = { … }",
    help: "Record values. Set `bytes`, both `min` and `max`, or `sample`",
    fields: &[
        optional("bytes", VALUE_BYTES, "fixed value size"),
        optional("min", VALUE_BYTES, "minimum size of a uniform distribution"),
        optional("max", VALUE_BYTES, "maximum size of a uniform distribution"),
        optional(
            "sample",
            Kind::Path,
            "file with one payload per line, sent in order",
        ),
        optional(
            "as",
            Kind::Word(&["text", "base64"]),
            "encoding of the lines in `sample`; text by default, unless the file is a JSON \
             array or indented JSON",
        ),
        optional(
            "compresses-to",
            Kind::Number(0.0, 1.0),
            "compression ratio (compressed / original size) of generated values; 1 by default",
        ),
    ],
};

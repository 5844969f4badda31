//! Secret masking: decides from a variable, flag or key name whether its value is a credential.

use crate::kafka::config::is_secret;
use crate::text::pattern::is_in;

/// Substrings that suggest a credential anywhere in a name.
const PARTS: &str = "passw passphrase secret credential token jaas";
/// Suffixes that name a credential, ignoring punctuation.
const ENDINGS: &str = "accesskey accountkey apikey authorization clientkey connectionstring \
    encryptionkey hmac keypass keystorekey licensekey masterkey passin passout privatekey \
    signingkey sshpass sslkey storepass tlskey userinfo";
/// Words that name a credential if they come last.
const WORDS: &str = "auth bearer cookie creds pass pin pw pwd";
/// A last word that describes a credential without being one, as in `PASSWORD_FILE`.
const DESCRIPTIONS: &str = "class count dir enabled endpoint file folder group length location \
    mechanism ms name path ref seconds stdin topic type";

/// A name's last word, in lower case. Words are split at punctuation and `camelCase` capitals.
fn last_word(name: &str) -> String {
    let word = name.rsplit(['_', '-', '.']).next().unwrap_or_default();
    let is_hump = |pair: &[u8]| pair[0].is_ascii_lowercase() && pair[1].is_ascii_uppercase();
    let hump = word.as_bytes().windows(2).rposition(is_hump);
    word[hump.map_or(0, |it| it + 1)..].to_ascii_lowercase()
}

/// Whether a name suggests a credential, as `DB_PASSWORD_2` does.
pub(super) fn suggests_credential(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    let is_switch = ["--no-", "--ask-"].iter().any(|it| lower.starts_with(it));
    let has_part = PARTS.split(' ').any(|it| lower.contains(it));
    (has_part && !is_in(&last_word(name), DESCRIPTIONS) || names_credential(name))
        && !is_switch
        && is_secret(name)
}

/// Whether a name ends with the word for a credential, which `password-resets` does not.
pub(super) fn names_credential(name: &str) -> bool {
    let last = last_word(name);
    let mut letters = name.to_ascii_lowercase();
    letters.retain(|c| c.is_ascii_alphanumeric());
    let mut endings = ENDINGS.split(' ').chain(["jaasconfig"]);
    is_in(&last, WORDS)
        || is_in(
            &last,
            "credential credentials passphrase passwd password secret token",
        )
        || endings.any(|it| letters.ends_with(it))
}

/// The Kafka key that an application's variable sets: `linger.ms` for `KAFKA_PRODUCER_LINGER_MS`.
pub(crate) fn key_of_variable(name: &str) -> String {
    if name.contains(char::is_lowercase) {
        return name.to_owned();
    }
    let prefixes = ["SPRING_", "KAFKA_", "PRODUCER_", "CONSUMER_", "PROPERTIES_"];
    let key = prefixes.iter().fold(name, |name, prefix| {
        name.strip_prefix(prefix).unwrap_or(name)
    });
    key.to_lowercase().replace('_', ".")
}

//! The simulated shell's network tools: `ping`, `nc`, DNS lookups and `openssl`. They print
//! simulated state, and open no socket.

use super::is_broker_service;
use crate::command::tools::properties::{self, broker_ip};
use crate::shell::machine::{Machine, Status, Stop, problem, unsupported};
use crate::shell::options::Options;
use crate::shell::{clock, expand, filters};
use crate::sim::command::operation::{Address, AddressFault, Credential, Validity, Verb};
use crate::sim::config::Peer;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::LinkState;
use crate::sim::fact::log_event::Process;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimTime;
use crate::text::pattern::is_in;

const LOOPBACK: &str = "127.0.0.1";
const UNKNOWN_NAME: &str = "Name or service not known";
const PINGS_MAX: u32 = 1_000;
const DAY_MS: i64 = 86_400_000;
/// Certificates last a year. Those of the start of the run are 90 days old.
const CERTIFICATE_LIFE_MS: i64 = 365 * DAY_MS;
const CERTIFICATE_AGE_MS: i64 = 90 * DAY_MS;
const S_CLIENT: &str = "connect= servername= CAfile= showcerts brief quiet tls1_2 tls1_3";
const X509: &str = "in= noout dates startdate enddate subject text checkend=";
const BEGIN: &str = "-----BEGIN CERTIFICATE-----";

/// A host name, resolved from the current host.
struct Destination {
    from: Option<Peer>,
    /// Empty for `localhost` on a host without a broker.
    brokers: Vec<BrokerIndex>,
    ips: Vec<String>,
    fault: Option<AddressFault>,
}

impl Destination {
    fn resolves(&self) -> bool {
        self.fault != Some(AddressFault::Unresolvable)
    }

    /// The ends of the link to a broker; `None` on the broker's own host.
    fn link(&self, broker: BrokerIndex) -> Option<(Peer, Peer)> {
        Some((self.from?, Peer::Broker(broker))).filter(|it| it.0 != it.1)
    }
}

impl Machine<'_> {
    /// Without a current host, commands run beside the first producer, as Kafka's tools do.
    fn destination(&mut self, tool: &str, name: &str) -> Result<Destination, Stop> {
        expand::check_set(&[name])?;
        let here = self.state.host.as_ref().map(|it| self.find_service(it));
        let here = here.transpose()?.and_then(|it| it.first().copied());
        let simulation = self.backend.simulation();
        let config = simulation.config();
        let from = here.map(|it| crate::logs::peer(config, it));
        let by_ip = config.broker_indices().find(|it| broker_ip(*it) == name);
        let is_local = name == LOOPBACK || name == "localhost";
        let label = name.split('.').next();
        let is_bootstrap =
            label.is_some_and(|it| it.ends_with("bootstrap") || is_broker_service(it));
        let brokers = match (by_ip, from) {
            (Some(broker), _) => vec![broker],
            (_, Some(Peer::Broker(broker))) if is_local => vec![broker],
            _ if is_local => Vec::new(),
            _ if is_bootstrap => config.broker_indices().collect(),
            _ => match self.find(name).as_deref() {
                Ok(&[Process::Broker(broker)]) => vec![broker],
                _ => {
                    return Err(unsupported(format!(
                        "{tool}: `{name}` is not simulated; name a broker, or `bootstrap`"
                    )));
                }
            },
        };
        let address = match brokers.first() {
            // Address faults concern only clients.
            _ if matches!(from, Some(Peer::Broker(_) | Peer::Controller)) => None,
            _ if is_bootstrap => Some(Address::Bootstrap),
            broker => broker.copied().map(Address::Advertised),
        };
        let fault = address.and_then(|it| {
            let fault = simulation.address_fault(from.unwrap_or(Peer::Any), it);
            let skips_dns = by_ip.is_some() && fault == Some(AddressFault::Unresolvable);
            // A broker that advertises a wrong address is still reachable at its own.
            fault.filter(|_| !it.is_wrong(fault) && !skips_dns)
        });
        let ips = if is_local {
            vec![LOOPBACK.to_owned()]
        } else {
            brokers.iter().copied().map(broker_ip).collect()
        };
        let from = from.or(config.producer_indices().next().map(Peer::Producer));
        let host = brokers.first().filter(|_| !is_bootstrap).copied();
        self.backend
            .inspected(tool, Verb::Status, host.map(Peer::Broker));
        Ok(Destination {
            from,
            brokers,
            ips,
            fault,
        })
    }

    /// The broker that accepts a connection and whether the port uses TLS, or the system's error.
    fn connect(
        &self,
        to: &Destination,
        port: &str,
    ) -> Result<Result<(BrokerIndex, bool), &'static str>, Stop> {
        use crate::sim::fact::BrokerState::{Paused, Starting};
        const REFUSED: &str = "Connection refused";
        const TIMED_OUT: &str = "Connection timed out";
        expand::check_set(&[port])?;
        let simulation = self.backend.simulation();
        let mut outcome = Err(REFUSED);
        for &broker in &to.brokers {
            let ports = properties::ports(simulation, broker);
            let Some(&(_, has_tls)) = ports.iter().find(|it| port.parse() == Ok(it.0)) else {
                let known = ports[0].0;
                return Err(unsupported(format!(
                    "port {port} is not simulated; use {known}"
                )));
            };
            let state = simulation.broker(broker).state;
            // The kernel accepts connections for a paused process.
            let listens = state == Paused || state != Starting && simulation.is_serving(broker);
            let link = to.link(broker).map(|(a, b)| simulation.link_state(a, b));
            outcome = outcome.or(match (to.fault, link) {
                (Some(AddressFault::Unresolvable), _) => Err(UNKNOWN_NAME),
                (Some(AddressFault::Dropped), _) | (_, Some(LinkState::Cut)) => Err(TIMED_OUT),
                (Some(AddressFault::Refused), _) | (_, Some(LinkState::Refusing)) => Err(REFUSED),
                _ => listens.then_some((broker, has_tls)).ok_or(REFUSED),
            });
        }
        Ok(outcome)
    }

    /// `ping`. Prints only the summary; packet loss is the expected value, not a random draw.
    pub(super) fn ping(&mut self, words: &[String]) -> Status {
        let mut options = Options::parse(words, "c= W= w= i= n q 4")?;
        let name = options.shift("a host")?;
        let count = options.number("c")?.unwrap_or(4_u32).clamp(1, PINGS_MAX);
        let to = self.destination("ping", &name)?;
        if !to.resolves() {
            self.note(&format!("ping: {name}: {UNKNOWN_NAME}"));
            return Ok(2);
        }
        let simulation = self.backend.simulation();
        let ends = to.brokers.first().and_then(|it| to.link(*it));
        let quality = ends.and_then(|(a, b)| simulation.link_quality(a, b));
        let (round_trip, loss_ppm) = quality.unwrap_or_default();
        let lost = match ends.map(|(a, b)| simulation.link_state(a, b)) {
            Some(LinkState::Cut) => count,
            _ => (count * loss_ppm + 500_000) / 1_000_000,
        };
        let ip = &to.ips[0];
        let received = count - lost;
        let share = lost * 100 / count;
        self.print(&format!(
            "PING {name} ({ip}) 56(84) bytes of data.\n\n--- {name} ping statistics ---\n\
             {count} packets transmitted, {received} received, {share}% packet loss\n"
        ))?;
        if received > 0 {
            let ms = format!("{:.3}", round_trip.as_seconds() * 1e3);
            self.print(&format!("rtt min/avg/max/mdev = {ms}/{ms}/{ms}/0.000 ms\n"))?;
        }
        Ok(u8::from(received == 0))
    }

    /// `nc` and `telnet` only test the connection.
    pub(super) fn nc(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "z v n 4 w=")?;
        let [name, port] = &options.operands[..] else {
            return Err("usage: nc -z HOST PORT".into());
        };
        let to = self.destination("nc", name)?;
        let outcome = self.connect(&to, port)?;
        self.print(&match outcome {
            Ok(_) => format!("Connection to {name} {port} port [tcp/*] succeeded!\n"),
            Err(why) => format!("nc: connect to {name} port {port} (tcp) failed: {why}\n"),
        })?;
        Ok(u8::from(outcome.is_err()))
    }

    /// `dig`, `nslookup`, `host` and `getent hosts`.
    pub(super) fn look_up(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "")?;
        let is_name = |it: &&String| !it.starts_with(['+', '@']) && !is_in(it, "hosts ahosts A");
        let name = options.operands.iter().find(is_name);
        let name = name.ok_or_else(|| format!("{} needs a host name", options.command))?;
        let to = self.destination(&options.command, name)?;
        let is_known = to.resolves();
        let ips = to.ips.iter().filter(|_| is_known);
        let lines = |line: &dyn Fn(&String) -> String| filters::unlines(ips.clone().map(line));
        let (text, failure) = match options.command.as_str() {
            "dig" if words.iter().any(|it| it == "+short") => (lines(&String::clone), 0),
            "dig" => {
                let status = if is_known { "NOERROR" } else { "NXDOMAIN" };
                let answers = lines(&|ip| format!("{name}.\t30\tIN\tA\t{ip}"));
                (
                    format!(";; ->>HEADER<<- opcode: QUERY, status: {status}\n{answers}"),
                    0,
                )
            }
            "getent" => (lines(&|ip| format!("{ip}\t{name}")), 2),
            _ if !is_known => (format!("** server can't find {name}: NXDOMAIN\n"), 1),
            _ => (lines(&|ip| format!("Name:\t{name}\nAddress: {ip}")), 1),
        };
        self.print(&text)?;
        Ok(if is_known { 0 } else { failure })
    }

    pub(super) fn openssl(&mut self, words: &[String]) -> Status {
        // Its long options have one dash.
        let long = |it: &String| {
            if it.starts_with('-') {
                format!("-{it}")
            } else {
                it.clone()
            }
        };
        let words: Vec<_> = words[1..].iter().map(long).collect();
        match words.first().map(String::as_str) {
            Some("s_client") => self.s_client(&Options::parse(&words, S_CLIENT)?),
            Some("x509") => self.x509(&Options::parse(&words, X509)?),
            _ => Err(unsupported(
                "this `openssl` command is not simulated; use `s_client -connect` or `x509`",
            )),
        }
    }

    fn s_client(&mut self, options: &Options) -> Status {
        let address = options.value("connect").and_then(|it| it.rsplit_once(':'));
        let (name, port) = address.ok_or("usage: openssl s_client -connect HOST:PORT")?;
        let to = self.destination("openssl", name)?;
        let failed = |why: &str| Stop::Failed(problem(&format!("{name}:{port}: {why}")));
        let (broker, has_tls) = self.connect(&to, port)?.map_err(failed)?;
        if !self.backend.simulation().is_serving(broker) {
            return Err(failed("the TLS handshake timed out"));
        }
        if !has_tls {
            return Err(failed(
                "no peer certificate available: the listener has no TLS",
            ));
        }
        let (subject, from, until) = self.certificate(Process::Broker(broker))?;
        let verdict = if self.expires(until, 0) {
            "10 (certificate has expired)"
        } else {
            "0 (ok)"
        };
        self.print(&format!(
            "CONNECTED(00000003)\nServer certificate\n{BEGIN}\nsimulated:{from}:{until}:{subject}\n\
             -----END CERTIFICATE-----\nsubject=CN = {subject}\n\
             Verify return code: {verdict}\n"
        ))
    }

    /// Whether a certificate that is valid `until` then has expired after so many more seconds.
    fn expires(&self, until: i64, seconds: u32) -> bool {
        until <= self.backend.simulation().epoch_ms(self.now()) + i64::from(seconds) * 1000
    }

    /// The subject of a process's certificate, and its first and last valid times.
    fn certificate(&self, owner: Process) -> Result<(String, i64, i64), Stop> {
        let simulation = self.backend.simulation();
        let of_client = |client| {
            let principal = simulation.principal_of(client)?;
            let own = Credential::ClientCertificate(Some(principal.to_owned()));
            let subject = principal.trim_start_matches("User:").to_owned();
            Some((subject, vec![own, Credential::ClientCertificate(None)]))
        };
        let found = match owner {
            Process::Broker(it) => {
                let subject = format!("broker-{}", self.grammar_name(owner));
                Some((subject, vec![Credential::BrokerCertificate(it)]))
            }
            Process::Producer(it) => of_client(ClientIndex::Producer(it)),
            Process::Consumer(it) => of_client(ClientIndex::Consumer(it)),
            Process::Controller => None,
        };
        let found = found.filter(|it| simulation.check_credential(&it.1[0]).is_ok());
        let (subject, credentials) = found.ok_or("this host uses no TLS certificate")?;
        let from = match simulation.credential_change(&credentials) {
            Some((Validity::Expired, at)) => simulation.epoch_ms(at) - CERTIFICATE_LIFE_MS,
            Some((Validity::Valid, at)) => simulation.epoch_ms(at),
            None => simulation.epoch_ms(SimTime::ZERO) - CERTIFICATE_AGE_MS,
        };
        Ok((subject, from, from + CERTIFICATE_LIFE_MS))
    }

    /// With `-in`, any path stands for the current host's own certificate.
    fn x509(&mut self, options: &Options) -> Status {
        let (subject, from, until) = if options.has("in") {
            let owner = self.current_host()?.first().copied();
            self.inspected_status(Some(owner.as_slice()));
            self.certificate(owner.ok_or("this host runs no process")?)?
        } else {
            let piped = piped_certificate(&self.read_stdin("openssl x509")?);
            piped.ok_or("openssl x509: pipe the output of `openssl s_client` into it")?
        };
        let date = |at| clock::format(at, "%b %e %T %Y GMT");
        let wants = |flags: &str| options.has("text") || flags.split(' ').any(|it| options.has(it));
        for (flags, line) in [
            ("subject", format!("subject=CN = {subject}\n")),
            ("dates startdate", format!("notBefore={}\n", date(from))),
            ("dates enddate", format!("notAfter={}\n", date(until))),
        ] {
            if wants(flags) {
                self.print(&line)?;
            }
        }
        let Some(seconds) = options.number::<u32>("checkend")? else {
            return Ok(0);
        };
        let expires = self.expires(until, seconds);
        let not = if expires { "" } else { "not " };
        self.print(&format!("Certificate will {not}expire\n"))?;
        Ok(expires.into())
    }
}

fn piped_certificate(text: &str) -> Option<(String, i64, i64)> {
    let body = text.split_once(BEGIN)?.1.trim_start().lines().next()?;
    let (from, rest) = body.strip_prefix("simulated:")?.split_once(':')?;
    let (until, subject) = rest.split_once(':')?;
    Some((subject.to_owned(), from.parse().ok()?, until.parse().ok()?))
}

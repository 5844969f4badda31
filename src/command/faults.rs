//! Resolves fault-injection commands (`broker`, `link`, `disk`, `dns` and others) into simulation
//! steps, expanding racks and roles and applying `--for`.

use crate::kafka::acl;
use crate::sim::command::deploy::Target;
use crate::sim::command::operation::{
    Address, AddressFault, Credential, Operation, RequestDelay, Validity,
};
use crate::sim::command::{BrokerFault, Command, LinkFault};
use crate::sim::config::{DURATION_MAX, Peer};
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::SimSpan;

use super::grammar::access::{
    AddressArgs, AddressVerb, CertificateArgs, CertificateVerb, CredentialsVerb, DnsVerb,
    RequestVerb, ScrapeVerb,
};
use super::grammar::{BrokerVerb, DiskVerb, Ends, Lasting, LinkVerb};
use super::parse::{Parsed, Resolver};
use super::problem::Problem;
use super::roles::is_role;

/// Marks a rack where a broker or a link endpoint is expected.
pub(super) const RACK: &str = "rack:";
/// Flags that only say how to reach a cluster. Their values are not stored.
const CONNECTION_FLAGS: [&str; 3] = [
    "--bootstrap-server",
    "--bootstrap-controller",
    "--command-config",
];

const NO_LIMIT: &str = "use `none` to remove the limit";

type Resolved = Result<Parsed, Problem>;

/// A fault without `--for`.
pub(super) const PERMANENT: Lasting = Lasting { duration: None };

impl Resolver<'_> {
    /// The operation of these commands. It keeps the typed line, unless there is a canonical one.
    pub(super) fn operation(&self, steps: Vec<Command>, Lasting { duration }: Lasting) -> Resolved {
        if let ([command], None) = (steps.as_slice(), duration)
            && command.has_own_fact()
        {
            return Ok(command.clone().into());
        }
        if duration.is_some_and(|it| it == SimSpan::ZERO || it > DURATION_MAX) {
            let message = "--for must be greater than 0 and at most 30 days";
            return Err(Problem::new(message, self.place.of("--for")));
        }
        let mut words = self.place.words.iter().map(|word| word.text.as_str());
        let mut kept = Vec::new();
        while let Some(word) = words.next() {
            match CONNECTION_FLAGS
                .iter()
                .find_map(|flag| word.strip_prefix(flag))
            {
                Some("") => drop(words.next()),
                Some(_) => {}
                None if word == "*" => kept.push(word.into()),
                None => kept.push(match self.roles.with_ids(word, self.names) {
                    Some(ids) => ids.into(),
                    None => shell_words::quote(word),
                }),
            }
        }
        let line = kept.join(" ");
        let operation = Operation {
            line,
            commands: steps,
            duration,
        };
        Ok(Parsed::Operation(operation, None))
    }

    pub(super) fn lasting(&self, command: Command, lasting: Lasting) -> Resolved {
        self.operation(vec![command], lasting)
    }

    /// Gives a command to a producer, or to each instance of one with a `count`.
    pub(super) fn on_producers(
        &self,
        name: &str,
        lasting: Lasting,
        command: impl Fn(ProducerIndex) -> Command,
    ) -> Resolved {
        let Some(Target::Producers(producers)) = super::deploy::target(name, self.names) else {
            let known = super::deploy::producer_targets(self.names);
            return Err(self.unknown("producer", name, known));
        };
        let steps = producers.into_iter().map(command);
        self.operation(steps.collect(), lasting)
    }

    fn on_brokers(
        &self,
        target: &str,
        lasting: Lasting,
        step: impl Fn(BrokerIndex) -> Command,
    ) -> Resolved {
        self.operation(
            self.brokers(target)?.into_iter().map(step).collect(),
            lasting,
        )
    }

    fn broker_fault(&self, target: &str, fault: BrokerFault, lasting: Lasting) -> Resolved {
        self.on_brokers(target, lasting, |broker| Command::Broker(broker, fault))
    }

    pub(super) fn broker_verb(&self, verb: BrokerVerb) -> Resolved {
        let (target, fault, lasting) = match verb {
            BrokerVerb::Kill {
                target,
                lose_tail,
                lasting,
            } => (
                target,
                BrokerFault::Kill {
                    lose_tail_records: lose_tail,
                },
                lasting,
            ),
            BrokerVerb::Stop(it) => (it.target, BrokerFault::Stop, it.lasting),
            BrokerVerb::Start(target) => (target, BrokerFault::Start, PERMANENT),
            BrokerVerb::Pause(it) => (it.target, BrokerFault::Pause, it.lasting),
            BrokerVerb::Resume(target) => (target, BrokerFault::Resume, PERMANENT),
            BrokerVerb::Slow {
                target,
                by,
                lasting,
            } => (target, BrokerFault::Slow(by), lasting),
            BrokerVerb::Fence(target) => (target, BrokerFault::Fence, PERMANENT),
            BrokerVerb::Restart { target, roll } => {
                let step = if roll {
                    Command::RestartInTurn
                } else {
                    Command::RestartBroker
                };
                return self.on_brokers(&target.brokers, PERMANENT, step);
            }
            BrokerVerb::Heap { target, size, roll } => {
                let steps = |it| {
                    [
                        Some(Command::ResizeHeap(it, size)),
                        roll.then_some(Command::Roll(it)),
                    ]
                };
                let brokers = self.brokers(&target.brokers)?.into_iter();
                return self.operation(brokers.flat_map(steps).flatten().collect(), PERMANENT);
            }
            BrokerVerb::Config {
                broker,
                broker_setting,
            } => return Ok(self.broker_config(&broker, &broker_setting)?.into()),
        };
        self.broker_fault(&target.brokers, fault, lasting)
    }

    pub(super) fn disk_verb(&self, verb: DiskVerb) -> Resolved {
        let (target, fault, lasting) = match verb {
            DiskVerb::Slow {
                target,
                rate,
                lasting,
            } => {
                self.above_zero(rate.0, NO_LIMIT)?;
                (target, BrokerFault::DiskRate(rate.0), lasting)
            }
            DiskVerb::Full(it) => (it.target, BrokerFault::DiskFull, it.lasting),
            DiskVerb::Heal(target) => (target, BrokerFault::DiskHeal, PERMANENT),
            DiskVerb::Resize { target, size } => {
                return self.on_brokers(&target.brokers, PERMANENT, |it| {
                    Command::ResizeDisk(it, size)
                });
            }
        };
        self.broker_fault(&target.brokers, fault, lasting)
    }

    pub(super) fn link_verb(&self, verb: LinkVerb) -> Resolved {
        let (ends, fault, lasting) = match verb {
            LinkVerb::Cut(it) => (it.target, LinkFault::Cut, it.lasting),
            LinkVerb::Heal(ends) => (ends, LinkFault::Heal, PERMANENT),
            LinkVerb::Refuse(it) => (it.target, LinkFault::Refuse, it.lasting),
            LinkVerb::Reset(ends) => (ends, LinkFault::Reset, PERMANENT),
            LinkVerb::Delay { ends, by, lasting } => (ends, LinkFault::Delay(by), lasting),
            LinkVerb::Limit {
                ends,
                rate,
                lasting,
            } => {
                self.above_zero(rate.0, NO_LIMIT)?;
                (ends, LinkFault::Limit(rate.0), lasting)
            }
            LinkVerb::Loss {
                ends,
                share,
                lasting,
            } => (ends, LinkFault::Loss(share), lasting),
            LinkVerb::IdleTimeout {
                ends,
                timeout,
                lasting,
            } => {
                return self.on_links(&ends, lasting, |(a, b)| {
                    Command::IdleTimeout(a, b, timeout.0)
                });
            }
        };
        let step = |(a, b)| Command::Link(a, b, fault);
        self.on_links(&ends, lasting, step)
    }

    fn on_links(
        &self,
        ends: &Ends,
        lasting: Lasting,
        step: impl Fn((Peer, Peer)) -> Command,
    ) -> Resolved {
        self.operation(self.links(ends)?.into_iter().map(step).collect(), lasting)
    }

    pub(super) fn request_verb(&self, verb: RequestVerb) -> Resolved {
        let RequestVerb::Delay { api, by, from, to } = verb;
        let to = match to.as_str() {
            "*" => Peer::Any,
            id => Peer::Broker(self.broker(id)?),
        };
        let from = self.peer(&from)?;
        self.operation(
            vec![Command::DelayRequest(RequestDelay { api, from, to, by })],
            PERMANENT,
        )
    }

    pub(super) fn address_verb(&self, verb: AddressVerb) -> Resolved {
        match verb {
            AddressVerb::Refuse(it) => {
                self.address(&it.target, Some(AddressFault::Refused), it.lasting)
            }
            AddressVerb::Drop(it) => {
                self.address(&it.target, Some(AddressFault::Dropped), it.lasting)
            }
            AddressVerb::Heal(args) => self.address(&args, None, PERMANENT),
        }
    }

    pub(super) fn dns_verb(&self, verb: DnsVerb) -> Resolved {
        match verb {
            DnsVerb::Fail(it) => {
                self.address(&it.target, Some(AddressFault::Unresolvable), it.lasting)
            }
            DnsVerb::Heal(args) => self.address(&args, None, PERMANENT),
        }
    }

    fn address(
        &self,
        args: &AddressArgs,
        fault: Option<AddressFault>,
        lasting: Lasting,
    ) -> Resolved {
        let clients = self.peer(&args.client)?;
        if clients != Peer::Any && !is_client(clients) {
            let message = "--client must be a producer, a consumer group or one of its members";
            return Err(Problem::new(message, self.place.of(&args.client)));
        }
        let addresses = match args.address.as_str() {
            "bootstrap" => vec![Address::Bootstrap],
            target => {
                let hint = "expected `bootstrap`, a broker id, rack:NAME or `*`";
                let brokers = match self.brokers(target) {
                    Err(problem) if !is_role(target) => return Err(problem.hint(hint)),
                    brokers => brokers?,
                };
                brokers.into_iter().map(Address::Advertised).collect()
            }
        };
        let steps = addresses
            .into_iter()
            .map(|it| Command::Address(it, clients, fault));
        self.operation(steps.collect(), lasting)
    }

    pub(super) fn scrape_verb(&self, verb: ScrapeVerb) -> Resolved {
        let (args, step, lasting): (_, fn(Peer) -> Command, _) = match verb {
            ScrapeVerb::Fail(it) => (it.target, Command::FailScrapes, it.lasting),
            ScrapeVerb::Heal(args) => (args, Command::HealScrapes, PERMANENT),
        };
        if let Some(brokers) = self.several_brokers(&args.process) {
            let steps = brokers?.into_iter().map(|it| step(Peer::Broker(it)));
            return self.operation(steps.collect(), lasting);
        }
        let Some(host @ (Peer::Broker(_) | Peer::Producer(_))) = self.names.peer(&args.process)
        else {
            let brokers = self.names.brokers().map(|id| id.to_string());
            let known = brokers.chain(self.names.producers().map(str::to_owned));
            return Err(self.unknown("broker or producer", &args.process, known));
        };
        self.operation(vec![step(host)], lasting)
    }

    pub(super) fn credentials_verb(&self, verb: CredentialsVerb) -> Resolved {
        let (name, validity, lasting) = match verb {
            CredentialsVerb::Expire { principal, lasting } => {
                (principal, Validity::Expired, lasting)
            }
            CredentialsVerb::Renew { principal } => (principal, Validity::Valid, PERMANENT),
        };
        self.operation(
            vec![Command::Credential(
                Credential::Sasl(principal(&name)),
                validity,
            )],
            lasting,
        )
    }

    pub(super) fn certificate_verb(&self, verb: CertificateVerb) -> Resolved {
        let (CertificateArgs { owner }, validity, lasting) = match verb {
            CertificateVerb::Expire(it) => (it.target, Validity::Expired, it.lasting),
            CertificateVerb::Renew(args) => (args, Validity::Valid, PERMANENT),
        };
        let are_ids = owner.split(',').all(|id| id.parse::<u32>().is_ok());
        if owner == "*" || owner.starts_with(RACK) || is_role(&owner) || are_ids {
            let step = |it| Command::Credential(Credential::BrokerCertificate(it), validity);
            return self.on_brokers(&owner, lasting, step);
        }
        let credential = Credential::ClientCertificate(principal(&owner));
        self.operation(vec![Command::Credential(credential, validity)], lasting)
    }

    /// Broker ids, a role, `rack:NAME` or `*`.
    fn brokers(&self, target: &str) -> Result<Vec<BrokerIndex>, Problem> {
        if let Some(brokers) = self.several_brokers(target) {
            return brokers;
        }
        let hosts = match target.strip_prefix(RACK) {
            Some(_) => self.endpoints(target)?,
            None if target == "*" => self.names.hosts().collect(),
            None => return Ok(vec![self.broker(target)?]),
        };
        let broker = |peer| match peer {
            Peer::Broker(broker) => Some(broker),
            _ => None,
        };
        let brokers: Vec<_> = hosts.into_iter().filter_map(broker).collect();
        if brokers.is_empty() {
            return Err(Problem::new(
                format!("`{target}` has no brokers"),
                self.place.of(target),
            ));
        }
        Ok(brokers)
    }

    fn endpoints(&self, name: &str) -> Result<Vec<Peer>, Problem> {
        if let Some(brokers) = self.several_brokers(name) {
            return Ok(brokers?.into_iter().map(Peer::Broker).collect());
        }
        if !name.starts_with(RACK) {
            return match self.peer(name) {
                Ok(host) => Ok(vec![host]),
                Err(problem) => super::deploy::hosts(name, self.names).ok_or(problem),
            };
        }
        let hosts = self.names.rack(&name[RACK.len()..]);
        let unknown = || {
            let known: Vec<String> = self.names.racks().map(|it| format!("{RACK}{it}")).collect();
            self.unknown("rack", name, &known)
        };
        hosts.map(<[Peer]>::to_vec).ok_or_else(unknown)
    }

    /// The pairs of endpoints that a link command names. Opposite several hosts, such as a rack,
    /// `*` means every other host, so that they stay connected with each other.
    fn links(&self, ends: &Ends) -> Result<Vec<(Peer, Peer)>, Problem> {
        let a = self.endpoints(&ends.a)?;
        let b = self.endpoints(&ends.b)?;
        let outside = |own: &[Peer], other: &[Peer]| match own {
            [Peer::Any] if other.len() > 1 => self
                .names
                .hosts()
                .filter(|it| !other.contains(it))
                .collect(),
            _ => own.to_vec(),
        };
        let first = outside(&a, &b);
        let second = outside(&b, &a);
        let is_single = first.len() * second.len() == 1;
        let is_link = |&(a, b): &(Peer, Peer)| {
            let reaches = |it| matches!(it, Peer::Broker(_) | Peer::Any);
            // The engine refuses a single link between a client and the controller.
            let is_plausible = is_single && !(is_client(a) && is_client(b));
            (reaches(a) || reaches(b) || is_plausible) && (a != b || a == Peer::Any)
        };
        let pairs = first
            .iter()
            .flat_map(|&a| second.iter().map(move |&b| (a, b)));
        let links: Vec<_> = pairs.filter(is_link).collect();
        if links.is_empty() {
            let message = format!("there is no link between {} and {}", ends.a, ends.b);
            return Err(Problem::new(message, self.place.of(&ends.b))
                .hint("one endpoint must be a broker or the controller"));
        }
        Ok(links)
    }
}

const fn is_client(peer: Peer) -> bool {
    matches!(peer, Peer::Producer(_) | Peer::Group(_) | Peer::Member(..))
}

/// `*` means every principal.
fn principal(name: &str) -> Option<String> {
    Some(acl::principal(name)).filter(|it| it != "User:*")
}

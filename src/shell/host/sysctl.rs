//! The simulated shell's `sysctl`, which shows only the firewall's idle connection timeout.

use crate::shell::machine::{Machine, Status, unsupported};
use crate::shell::options::Options;
use crate::sim::command::operation::Verb;
use crate::sim::config::Peer;

const KEY: &str = "net.netfilter.nf_conntrack_tcp_timeout_established";
/// Linux's default, five days.
const DEFAULT_SECONDS: f64 = 432_000.0;

impl Machine<'_> {
    /// A middlebox on a host's links appears as the connection tracking of its firewall.
    pub(super) fn sysctl(&mut self, words: &[String]) -> Status {
        let options = Options::parse(words, "a,all n,values w,write")?;
        let is_wanted = |it: &String| format!("{KEY}.").starts_with(&format!("{it}."));
        if !options.has("a") && !options.operands.iter().any(is_wanted) {
            return Err(unsupported(format!(
                "only reading `{KEY}` is simulated; `escalate network` for a change"
            )));
        }
        let here = self.state.host.as_ref().map(|it| self.find_service(it));
        let here = here.transpose()?.unwrap_or_default();
        let host = self.hosts_of(&here).first().map(|it| it.1);
        self.backend.inspected("sysctl", Verb::Status, host);
        let timeout = self
            .backend
            .simulation()
            .idle_timeout(host.unwrap_or(Peer::Any));
        let seconds = timeout.map_or(DEFAULT_SECONDS, |it| it.as_seconds().ceil());
        if options.has("n") {
            return self.print(&format!("{seconds}\n"));
        }
        self.print(&format!("{KEY} = {seconds}\n"))
    }
}

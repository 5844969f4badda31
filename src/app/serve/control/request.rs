//! Checks that an HTTP request to the control endpoint comes from the test, and parses it.

use crate::command::units;
use crate::report::serve::http::{Request, Response, Status};
use crate::sim::time::SimSpan;

const SETTLE_DEFAULT: SimSpan = SimSpan::from_seconds(60);
const SETTLE_MAX: SimSpan = SimSpan::from_seconds(600);
const USAGE: &str = "use POST /command, POST /start, POST /settle or GET /report";

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Action {
    Command(String),
    StartTimeline { after_records: Option<u64> },
    Settle { timeout: SimSpan },
    Report,
}

/// The action that a request asks for, or the response that refuses it.
pub(super) fn accept(request: &Request<'_>, token: &str) -> Result<Action, Response> {
    check_origin(request)?;
    check_token(request, token)?;
    let (method, action) = match request.path {
        "/command" => ("POST", command(request)),
        "/start" => ("POST", start(request)),
        "/settle" => ("POST", settle(request)),
        "/report" => ("GET", no_query(request).map(|()| Action::Report)),
        _ => return Err(Response::text(Status::NotFound, USAGE)),
    };
    if request.method != method {
        return Err(Response::text(Status::WrongMethod(method), USAGE));
    }
    action.map_err(|error| Response::text(Status::BadRequest, format!("error: {error}")))
}

/// A web page can send requests to loopback, directly or through a name that resolves to it.
fn check_origin(request: &Request<'_>) -> Result<(), Response> {
    let is_from_browser = request.headers.iter().any(|header| {
        let name = header.name.to_ascii_lowercase();
        name == "origin" || name.starts_with("sec-fetch-")
    });
    let own = [
        request.local.to_string(),
        format!("localhost:{}", request.local.port()),
    ];
    let is_own = |host: &str| own.iter().any(|own| own.eq_ignore_ascii_case(host));
    let refusal = if is_from_browser {
        "requests with an Origin or Sec-Fetch-* header, as browsers send them, are refused"
    } else if !request.header("host").is_some_and(is_own) {
        "the Host header must be the address in KDRILL_CONTROL_URL"
    } else {
        return Ok(());
    };
    Err(Response::text(Status::Forbidden, refusal))
}

fn check_token(request: &Request<'_>, token: &str) -> Result<(), Response> {
    let credentials = request.header("authorization");
    let given = match credentials.and_then(|value| value.split_once(' ')) {
        Some((scheme, given)) if scheme.eq_ignore_ascii_case("bearer") => given,
        _ => "",
    };
    // The time that this takes does not depend on where the first difference is.
    let pairs = given.bytes().zip(token.bytes());
    let difference = pairs.fold(0, |bits, (given, own)| bits | (given ^ own));
    if given.len() == token.len() && difference == 0 {
        return Ok(());
    }
    let message = "send the header `Authorization: Bearer $KDRILL_CONTROL_TOKEN`";
    Err(Response::text(Status::Unauthorized, message))
}

fn no_query(request: &Request<'_>) -> Result<(), String> {
    match request.query {
        "" => Ok(()),
        _ => Err(format!("{} takes no parameters", request.path)),
    }
}

/// The value of the only parameter that a request can have.
fn parameter<'a>(request: &Request<'a>, name: &str) -> Result<Option<&'a str>, String> {
    match request.query.split_once('=') {
        _ if !request.body.is_empty() => Err(format!("put `{name}` in the URL, and send no body")),
        Some((key, value)) if key == name => Ok(Some(value)),
        None if request.query.is_empty() => Ok(None),
        _ => Err(format!(
            "the only parameter of {} is `{name}`",
            request.path
        )),
    }
}

fn command(request: &Request<'_>) -> Result<Action, String> {
    no_query(request)?;
    match str::from_utf8(request.body).map(str::trim) {
        Ok("") => Err("send the command as the request's body".to_owned()),
        Ok(text) => Ok(Action::Command(text.to_owned())),
        Err(_) => Err("the command is not UTF-8".to_owned()),
    }
}

fn start(request: &Request<'_>) -> Result<Action, String> {
    let count = parameter(request, "after")?.map(str::parse).transpose();
    let after_records = count.map_err(|_| "`after` must be a number of records")?;
    Ok(Action::StartTimeline { after_records })
}

fn settle(request: &Request<'_>) -> Result<Action, String> {
    let timeout = parameter(request, "timeout")?.map(units::duration);
    match timeout.unwrap_or(Ok(SETTLE_DEFAULT)) {
        Ok(timeout) if timeout <= SETTLE_MAX => Ok(Action::Settle { timeout }),
        Ok(_) => Err("`timeout` must be at most 10m".to_owned()),
        Err(error) => Err(format!("`timeout`: {error}")),
    }
}

//! Who may use the desk: only the browser of the user who started it.
//!
//! The desk listens on the loopback interface, which every user of the machine can reach. A request is
//! answered only if it has the secret that the browser got from `open.html`, a file that only this user can
//! read. Three more checks keep other pages and servers out:
//!
//! - The desk has a random host name below `.localhost`. Browsers send cookies to all ports of a host, so
//!   on `127.0.0.1` the servers of other users could collect the secret.
//! - A request must name this host, so that no other name can lead here.
//! - What changes something must come from the desk's own pages.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};

use axum::http::{HeaderMap, Method, header};
use cairn_client::failure::Failure;
use cairn_client::system;
use tokio::net::TcpListener;

use crate::store::folder;

/// The cookie with the secret.
const COOKIE: &str = "cairn_desk";
/// How many ports are tried.
const BIND_ATTEMPTS: usize = 50;

/// What a request needs.
#[derive(Debug)]
pub struct Access {
    /// The host name with the port.
    pub host: String,
    secret: String,
}

/// Why a request is not answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refused {
    /// It names another host.
    Host,
    /// It comes from another page.
    Origin,
    /// It lacks the secret.
    Secret,
}

impl Access {
    /// Access to a desk on this port.
    pub fn new(port: u16) -> Access {
        let name = hex::encode(system::random::<12>());
        Access {
            host: format!("desk-{name}.localhost:{port}"),
            secret: hex::encode(system::random::<32>()),
        }
    }

    /// Writes the file with which the browser opens the desk.
    pub fn write(&self, folder: &Path) -> Result<PathBuf, Failure> {
        let path = folder.join("open.html");
        let Access { host, secret } = self;
        // A form, because an address with the secret would stay in the browser's history.
        let page = format!(
            "<!doctype html>\n<html lang=\"zh-Hans\">\n<meta charset=\"utf-8\">\n<title>Cairn</title>\n\
             <form method=\"post\" action=\"http://{host}/enter\">\n\
             <input type=\"hidden\" name=\"secret\" value=\"{secret}\">\n\
             <button>打开办事台 · Open the desk</button>\n</form>\n\
             <script>document.forms[0].submit()</script>\n</html>\n"
        );
        folder::write(&path, page.as_bytes())?;
        Ok(path)
    }

    /// The header that gives the browser the secret, if the form of `open.html` has it.
    pub fn enter(&self, headers: &HeaderMap, form: &[u8]) -> Result<String, Refused> {
        self.check_host(headers)?;
        let given = form.strip_prefix(b"secret=").unwrap_or_default();
        match constant_time_eq(given, self.secret.as_bytes()) {
            true => Ok(format!(
                "{COOKIE}={}; HttpOnly; SameSite=Strict; Path=/",
                self.secret
            )),
            false => Err(Refused::Secret),
        }
    }

    /// Checks a request.
    pub fn check(&self, method: &Method, headers: &HeaderMap) -> Result<(), Refused> {
        self.check_host(headers)?;
        let cookies = headers.get_all(header::COOKIE).iter();
        let cookies = cookies.filter_map(|all| all.to_str().ok());
        let mut cookies = cookies.flat_map(|all| all.split(';'));
        let has_secret = cookies.any(|cookie| {
            let value = cookie.trim().strip_prefix(COOKIE);
            let value = value.and_then(|value| value.strip_prefix('='));
            value.is_some_and(|value| constant_time_eq(value.as_bytes(), self.secret.as_bytes()))
        });
        if !has_secret {
            return Err(Refused::Secret);
        }
        let origin = headers.get(header::ORIGIN).map(|origin| origin.as_bytes());
        let ours = format!("http://{}", self.host);
        match origin {
            Some(origin) if origin != ours.as_bytes() => Err(Refused::Origin),
            None if method != Method::GET => Err(Refused::Origin),
            _ => Ok(()),
        }
    }

    fn check_host(&self, headers: &HeaderMap) -> Result<(), Refused> {
        let host = headers.get(header::HOST).map(|host| host.as_bytes());
        match host == Some(self.host.as_bytes()) {
            true => Ok(()),
            false => Err(Refused::Host),
        }
    }
}

/// Compares without telling by the time how much is right.
fn constant_time_eq(given: &[u8], wanted: &[u8]) -> bool {
    let differing = given
        .iter()
        .zip(wanted)
        .fold(0, |all, (a, b)| all | (a ^ b));
    given.len() == wanted.len() && differing == 0
}

/// Listens on a free port of the loopback interface: on both of its addresses, because a browser may use
/// either, and another user could listen on the other one.
pub async fn listen() -> std::io::Result<Vec<TcpListener>> {
    let mut last = None;
    for _ in 0..BIND_ATTEMPTS {
        let first = TcpListener::bind(SocketAddr::from((Ipv4Addr::LOCALHOST, 0))).await?;
        let port = first.local_addr()?.port();
        match TcpListener::bind(SocketAddr::from((Ipv6Addr::LOCALHOST, port))).await {
            Ok(second) => return Ok(vec![first, second]),
            Err(error) if error.kind() == std::io::ErrorKind::AddrInUse => last = Some(error),
            // There is no IPv6 here, so the browser does not use it either.
            Err(_) => return Ok(vec![first]),
        }
    }
    Err(last.unwrap_or_else(|| std::io::Error::other("no port is free")))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn headers(given: &[(header::HeaderName, &str)]) -> HeaderMap {
        let given = given.iter();
        given
            .map(|(name, value)| (name.clone(), value.parse().unwrap()))
            .collect()
    }

    #[test]
    fn only_the_users_own_browser_and_page_may_use_the_desk() {
        let access = Access::new(4_000);
        let (host, origin) = (access.host.as_str(), format!("http://{}", access.host));
        let entered = headers(&[(header::HOST, host)]);
        let form = format!("secret={}", access.secret);
        let cookie = access.enter(&entered, form.as_bytes()).unwrap();
        assert!(cookie.contains("HttpOnly; SameSite=Strict"), "{cookie}");
        let cookie = cookie.split(';').next().unwrap();
        let (get, post) = (Method::GET, Method::POST);
        let of = |host: &str, cookie: &str, origin: Option<&str>| {
            let mut all = headers(&[(header::HOST, host), (header::COOKIE, cookie)]);
            if let Some(origin) = origin {
                all.insert(header::ORIGIN, origin.parse().unwrap());
            }
            all
        };
        assert_eq!(access.check(&get, &of(host, cookie, None)), Ok(()));
        assert_eq!(
            access.check(&post, &of(host, cookie, Some(&origin))),
            Ok(())
        );
        let beside = format!("a=b; {cookie}");
        assert_eq!(access.check(&get, &of(host, &beside, None)), Ok(()));
        for (method, headers, refused) in [
            (&get, of("127.0.0.1:4000", cookie, None), Refused::Host),
            (&get, of("evil.example", cookie, None), Refused::Host),
            (&get, of(host, "cairn_desk=", None), Refused::Secret),
            (&get, of(host, &cookie[..40], None), Refused::Secret),
            (&post, of(host, cookie, None), Refused::Origin),
            (&post, of(host, cookie, Some("null")), Refused::Origin),
            (
                &get,
                of(host, cookie, Some("http://evil.example")),
                Refused::Origin,
            ),
        ] {
            assert_eq!(access.check(method, &headers), Err(refused), "{headers:?}");
        }
        let elsewhere = headers(&[(header::HOST, "localhost:4000")]);
        assert_eq!(
            access.enter(&elsewhere, form.as_bytes()),
            Err(Refused::Host)
        );
        assert_eq!(access.enter(&entered, b"secret="), Err(Refused::Secret));
    }
}

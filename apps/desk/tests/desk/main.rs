//! A desk without a ledger: who may open it, and when it ends.
#![allow(clippy::unwrap_used)]

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use cairn_desk::{Options, run};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// Sends a request, and returns the whole answer.
async fn send(port: &str, request: &str) -> String {
    let mut stream = TcpStream::connect(format!("127.0.0.1:{port}"))
        .await
        .unwrap();
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    response
}

mod slow {
    use super::*;

    #[tokio::test]
    async fn only_this_users_browser_gets_in_and_an_unused_desk_ends() {
        let home = tempfile::tempdir().unwrap();
        let idle_timeout = Duration::from_secs(5);
        let options = || Options {
            idle_timeout,
            ..Options::new(home.path().join("Cairn"))
        };
        let opened = Arc::new(Mutex::new(Vec::<PathBuf>::new()));
        let open = || {
            let opened = opened.clone();
            move |page: &Path| opened.lock().unwrap().push(page.to_owned())
        };
        let desk = tokio::spawn(run(options(), open()));
        while opened.lock().unwrap().is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        let page = opened.lock().unwrap()[0].clone();
        let text = std::fs::read_to_string(&page).unwrap();
        for (path, mode) in [(page.as_path(), 0o600), (page.parent().unwrap(), 0o700)] {
            let found = std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
            assert_eq!(found, mode, "{}", path.display());
        }
        let part = |start: &str, end: char| {
            let rest = text.split_once(start).unwrap().1;
            rest.split(end).next().unwrap().to_owned()
        };
        let (host, secret) = (part("http://", '/'), part("value=\"", '"'));
        let port = host.split(':').next_back().unwrap();

        let get = |host: &str, more: &str| {
            format!("GET / HTTP/1.1\r\nHost: {host}\r\n{more}Connection: close\r\n\r\n")
        };
        let body = format!("secret={secret}");
        let length = body.len();
        let enter = format!(
            "POST /enter HTTP/1.1\r\nHost: {host}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}"
        );
        let entered = send(port, &enter).await;
        assert!(entered.starts_with("HTTP/1.1 200"), "{entered}");
        let cookie = format!("Cookie: cairn_desk={secret}\r\n");
        let last_used = Instant::now();
        let inside = send(port, &get(&host, &cookie)).await;
        assert!(
            inside.starts_with("HTTP/1.1 303") && inside.contains("/settings"),
            "{inside}"
        );
        for rule in ["frame-ancestors 'none'", "script-src 'self';"] {
            assert!(inside.contains(rule), "{inside}");
        }
        for (host, more) in [
            (host.as_str(), ""),
            (&format!("127.0.0.1:{port}"), cookie.as_str()),
            (&host, &format!("{cookie}Origin: http://evil.example\r\n")),
        ] {
            let refused = send(port, &get(host, more)).await;
            assert!(
                refused.starts_with("HTTP/1.1 403"),
                "{host} {more}: {refused}"
            );
        }

        // Whoever starts it again gets the desk that runs.
        run(options(), open()).await.unwrap();
        assert_eq!(*opened.lock().unwrap(), [page.clone(), page.clone()]);
        tokio::time::timeout(Duration::from_secs(30), desk)
            .await
            .unwrap()
            .unwrap()
            .unwrap();
        assert!(last_used.elapsed() >= idle_timeout);
        assert!(!page.exists());
    }
}

//! S3-compatible buckets: opening one, and advice if it rejects requests.
//!
//! Stores differ in two ways that only their responses reveal. Some require virtual-hosted-style
//! addresses, and buckets with Object Lock require checksums. Neither can be the default, because
//! other stores reject it.

use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::Context as _;
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::path::Path;
use object_store::{ClientConfigKey, ObjectStore as _, RetryConfig};

/// The number of retries of a request, which take a few seconds in total.
const RETRIES: usize = 6;
/// The timeout of one request. Eight parts are in flight at once, so 1 Mbit/s is fast enough. The
/// variable `AWS_TIMEOUT` overrides it.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(600);
/// The URL scheme of a bucket.
pub const S3: &str = "s3://";

/// Opens the bucket of `location`, as the usual variables `AWS_…` describe it, and lists `folder` in it.
pub async fn open(location: &str, folder: &Path, checksums: bool) -> anyhow::Result<AmazonS3> {
    let mut builder = AmazonS3Builder::from_env();
    if checksums {
        builder = builder.with_checksum_algorithm(Checksum::SHA256);
    }
    if std::env::var_os("AWS_TIMEOUT").is_none() {
        let timeout = AmazonS3ConfigKey::Client(ClientConfigKey::Timeout);
        builder = builder.with_config(timeout, format!("{}s", REQUEST_TIMEOUT.as_secs()));
    }
    let retry = RetryConfig {
        max_retries: RETRIES,
        retry_timeout: REQUEST_TIMEOUT * 2,
        ..RetryConfig::default()
    };
    find(builder.with_retry(retry), location, folder).await
}

/// Tries path-style addressing first, and virtual-hosted style if the store rejects that.
async fn find(
    mut builder: AmazonS3Builder,
    location: &str,
    folder: &Path,
) -> anyhow::Result<AmazonS3> {
    // This fails harmlessly if an earlier call has installed the provider.
    #[allow(deprecated, reason = "see docs/internals/decisions.md, TLS uses ring")]
    let _ = tokio_rustls::rustls::crypto::ring::default_provider().install_default();
    builder = builder.with_url(location);
    let endpoints = [AmazonS3ConfigKey::S3Endpoint, AmazonS3ConfigKey::Endpoint];
    let endpoint = endpoints
        .iter()
        .find_map(|key| builder.get_config_value(key));
    if (endpoint.as_deref()).is_some_and(|endpoint| endpoint.starts_with("http://")) {
        builder = builder.with_allow_http(true);
    }
    let in_host = builder.get_config_value(&AmazonS3ConfigKey::VirtualHostedStyleRequest);
    let in_host =
        in_host.is_some_and(|set| ["1", "true", "on", "yes", "y"].contains(&&*set.to_lowercase()));
    let bucket = location
        .strip_prefix(S3)
        .and_then(|rest| rest.split('/').next());
    let by_host = builder.clone().with_virtual_hosted_style_request(true);
    let by_host = match (endpoint, bucket) {
        // With virtual-hosted style, the library expects the endpoint to include the bucket.
        (Some(endpoint), Some(bucket)) => address_of(&endpoint, bucket)
            .map(|address| by_host.with_config(AmazonS3ConfigKey::S3Endpoint, address)),
        _ => Some(by_host),
    };
    if in_host {
        let by_host = by_host.context(
            "AWS_VIRTUAL_HOSTED_STYLE_REQUEST puts the bucket's name before the store's host name, and \
             AWS_ENDPOINT_URL has an IP address: specify a host name there instead",
        )?;
        return Ok(list(by_host, folder).await?);
    }
    let rejected = match list(builder, folder).await {
        Err(error) if rejects(&error.to_string()) => error,
        other => return Ok(other?),
    };
    if let Some(by_host) = by_host
        && let Ok(bucket) = list(by_host, folder).await
    {
        return Ok(bucket);
    }
    Err(rejected.into())
}

/// The bucket, if it can be listed.
async fn list(builder: AmazonS3Builder, folder: &Path) -> object_store::Result<AmazonS3> {
    let bucket = builder.build()?;
    bucket.list_with_delimiter(Some(folder)).await?;
    Ok(bucket)
}

/// The virtual-hosted address of a bucket, such as `https://bucket.s3.example.com`. `None` if the endpoint
/// is an IP address, because the library panics if a name is prepended to one.
fn address_of(endpoint: &str, bucket: &str) -> Option<String> {
    let is_ip = |host: &str| {
        let name = host.split([':', '/']).next().unwrap_or_default();
        host.starts_with('[') || name.parse::<Ipv4Addr>().is_ok()
    };
    // A bucket may also have the name of its own host.
    let names_bucket = |host: &str| {
        let rest = host.strip_prefix(bucket);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', ':', '/']))
    };
    match endpoint.split_once("://") {
        Some((_, host)) if is_ip(host) => None,
        Some((scheme, host)) if !names_bucket(host) => Some(format!("{scheme}://{bucket}.{host}")),
        _ => Some(endpoint.to_owned()),
    }
}

/// Whether a store rejected a request because of the credentials or the addressing style. Each store words
/// this differently.
fn rejects(error: &str) -> bool {
    let markers = ["Forbidden", "irtual host", "irtual-host", "irtualHost"];
    markers.iter().any(|marker| error.contains(marker))
}

/// Whether a store requires checksums on uploads, as buckets with Object Lock do.
pub fn wants_checksums(error: &str) -> bool {
    let error = error.to_lowercase();
    error.contains("content-md5") || error.contains("x-amz-checksum")
}

/// Advice on the settings that a store's error suggests.
pub fn advice(error: &str) -> &'static str {
    if error.contains("timed out") {
        "; if the store or the connection to it is slow, allow more time for one request, such as AWS_TIMEOUT=1h"
    } else if error.contains("InvalidObjectState") {
        "; the bucket has moved the file to an archive storage class. To use the file, restore it with the store's own \
         tools"
    } else if rejects(error) {
        "; check the credentials and the bucket. Some stores address a bucket only by host name, as BUCKET.HOST. In \
         that case DNS must resolve that name, and AWS_ENDPOINT_URL must not contain an IP address"
    } else {
        ""
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::io::{Read as _, Write as _};
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_bucket_may_stand_in_the_host() {
        for endpoint in ["https://s3.example.com", "https://ledger.s3.example.com"] {
            let address = address_of(endpoint, "ledger").unwrap();
            assert_eq!(address, "https://ledger.s3.example.com");
        }
        let own = "https://ledger.example.com";
        assert_eq!(address_of(own, "ledger.example.com").unwrap(), own);
        for ip in ["http://127.0.0.1:9000", "http://[::1]:9000"] {
            assert_eq!(address_of(ip, "ledger"), None);
        }
    }

    /// A mock store on loopback that lists the bucket `localhost` if `knows` accepts its address. It answers
    /// `calls` requests.
    fn store(calls: usize, knows: fn(&str) -> bool) -> AmazonS3Builder {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        std::thread::spawn(move || {
            for _ in 0..calls {
                let (mut stream, _) = listener.accept().unwrap();
                let mut request = [0; 4_096];
                let read = stream.read(&mut request).unwrap();
                let (status, body) = match knows(&String::from_utf8_lossy(&request[..read])) {
                    true => ("200 OK", "<ListBucketResult></ListBucketResult>"),
                    false => ("403 Forbidden", "<Error><Code>BucketInPath</Code></Error>"),
                };
                let length = body.len();
                let head = format!("HTTP/1.1 {status}\r\ncontent-length: {length}");
                let answer = format!("{head}\r\nconnection: close\r\n\r\n{body}");
                stream.write_all(answer.as_bytes()).unwrap();
            }
        });
        AmazonS3Builder::new()
            .with_endpoint(format!("http://localhost:{port}"))
            .with_region("r")
            .with_access_key_id("a")
            .with_secret_access_key("b")
    }

    #[tokio::test]
    async fn a_bucket_is_found_by_its_host_name_if_it_is_rejected_in_the_path() {
        let (location, folder) = ("s3://localhost/x", Path::from("x"));
        let in_path = store(1, |request| request.starts_with("GET /localhost?"));
        find(in_path, location, &folder).await.unwrap();
        let by_host = store(2, |request| request.starts_with("GET /?"));
        find(by_host, location, &folder).await.unwrap();
        let error = find(store(2, |_| false), location, &folder).await;
        let error = error.unwrap_err().to_string();
        assert!(error.contains("BucketInPath"), "{error}");
        let ip = store(0, |_| false).with_endpoint("http://127.0.0.1:9");
        let ip = ip.with_virtual_hosted_style_request(true);
        let error = find(ip, location, &folder).await.unwrap_err().to_string();
        assert!(error.contains("has an IP address"), "{error}");
    }

    /// The messages are those of Alibaba's and Amazon's stores.
    #[test]
    fn a_store_that_wants_another_setting_is_understood() {
        let path =
            "403 Forbidden: SecondLevelDomainForbidden: Please use virtual hosted style to access.";
        assert!(rejects(path) && !wants_checksums(path));
        let lock = "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests with Object \
                    Lock parameters";
        assert!(wants_checksums(lock) && !rejects(lock));
        assert_eq!(advice("connection refused"), "");
    }
}

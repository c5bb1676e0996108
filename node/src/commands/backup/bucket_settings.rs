//! Reads a bucket's versioning state and lifecycle rules, for which `object_store` has no call.

use std::time::Duration;

use http_body_util::{BodyExt as _, Limited};
use hyper::StatusCode;
use object_store::ClientOptions;
use object_store::aws::{AmazonS3, AmazonS3ConfigKey};
use object_store::client::{HttpConnector as _, HttpRequest, HttpRequestBody, ReqwestConnector};
use object_store::path::Path;
use object_store::signer::{Method, SignedUrlOptions, Signer as _};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::lifecycle::Lifecycle;

/// As long as S3 tolerates a wrong clock in other requests.
const SIGNATURE_LIFETIME: Duration = Duration::from_secs(900);
/// A bucket has at most 1,000 rules.
const MAX_RESPONSE_BYTES: usize = 8 << 20;
/// The error codes of Amazon S3 and of Alibaba OSS for a bucket without lifecycle rules.
const NO_LIFECYCLE_CODES: [&str; 2] = ["NoSuchLifecycleConfiguration", "NoSuchLifecycle"];

/// Why a setting of a bucket is unknown.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The store will respond in the same way next time.
    #[error("the store responds with {status} {code}")]
    Refused { status: StatusCode, code: String },
    /// The store has a format of its own.
    #[error("the response is not in the format of S3: {0}")]
    Format(#[from] quick_xml::DeError),
    /// A retry may succeed.
    #[error("{0:#}")]
    Failed(#[from] anyhow::Error),
}

/// Whether versioning was ever enabled. After it is suspended, the bucket still keeps the earlier versions.
pub async fn is_versioned(bucket: &AmazonS3) -> Result<bool, ReadError> {
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct Versioning {
        status: Option<String>,
    }
    let versioning: Versioning = read(bucket, "versioning").await?;
    Ok(matches!(
        versioning.status.as_deref(),
        Some("Enabled" | "Suspended")
    ))
}

/// The lifecycle rules of a bucket, which may have none.
pub async fn lifecycle(bucket: &AmazonS3) -> Result<Lifecycle, ReadError> {
    match read(bucket, "lifecycle").await {
        Err(ReadError::Refused { code, .. }) if NO_LIFECYCLE_CODES.contains(&code.as_str()) => {
            Ok(Lifecycle::default())
        }
        read => read,
    }
}

async fn read<T: DeserializeOwned>(bucket: &AmazonS3, setting: &str) -> Result<T, ReadError> {
    #[derive(Default, Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct Refusal {
        code: String,
    }
    let (status, text) = get(bucket, setting).await?;
    if status.is_success() {
        return Ok(quick_xml::de::from_str(&text)?);
    }
    let Refusal { code } = quick_xml::de::from_str(&text).unwrap_or_default();
    let is_temporary = status == StatusCode::TOO_MANY_REQUESTS
        || status == StatusCode::REQUEST_TIMEOUT
        || (status.is_server_error() && status != StatusCode::NOT_IMPLEMENTED);
    let refused = ReadError::Refused { status, code };
    Err(if is_temporary {
        ReadError::Failed(refused.into())
    } else {
        refused
    })
}

async fn get(bucket: &AmazonS3, setting: &str) -> anyhow::Result<(StatusCode, String)> {
    let query = SignedUrlOptions::new().with_query([(setting, "")]);
    let url = bucket
        .signed_url_opts(Method::GET, &Path::default(), SIGNATURE_LIFETIME, &query)
        .await?;
    let options = client_options().with_allow_http(url.scheme() == "http");
    let mut request = HttpRequest::new(HttpRequestBody::empty());
    *request.uri_mut() = url.as_str().parse()?;
    let client = ReqwestConnector::default().connect(&options)?;
    let (head, body) = client.execute(request).await?.into_parts();
    let body = Limited::new(body, MAX_RESPONSE_BYTES).collect().await;
    let body = body.map_err(anyhow::Error::from_boxed)?.to_bytes();
    Ok((head.status, String::from_utf8_lossy(&body).into_owned()))
}

/// The proxy and the timeouts of the bucket's other requests.
fn client_options() -> ClientOptions {
    let mut options = ClientOptions::new();
    for (name, value) in std::env::vars_os() {
        let name = name.to_string_lossy();
        if name.starts_with("AWS_")
            && let Ok(AmazonS3ConfigKey::Client(key)) = name.to_ascii_lowercase().parse()
        {
            options = options.with_config(key, value.to_string_lossy());
        }
    }
    options
}

//! The backup job in buckets that keep the versions of deleted files, or have lifecycle rules.

use std::process::Command;
use std::sync::{Arc, Mutex};

use super::mock_bucket::{self, Bucket, Reply};
use crate::fixture::Cluster;

const NEVER: Reply = (200, "<VersioningConfiguration/>");
const ENABLED: Reply = (
    200,
    "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
);
const SUSPENDED: Reply = (
    200,
    "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>",
);
const NO_RULE: Reply = (
    404,
    "<Error><Code>NoSuchLifecycleConfiguration</Code></Error>",
);
const RULE: Reply = (
    200,
    "<LifecycleConfiguration><Rule><Filter><Prefix>ledger/</Prefix></Filter><Status>Enabled</Status>\
     <NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration></Rule>\
     </LifecycleConfiguration>",
);
const EXPIRY: Reply = (
    200,
    "<LifecycleConfiguration><Rule><ID>monthly</ID><Status>Enabled</Status><Expiration><Days>30</Days></Expiration></Rule>\
     </LifecycleConfiguration>",
);
const DENIED: Reply = (403, "<Error><Code>AccessDenied</Code></Error>");
const BUSY: Reply = (503, "<Error><Code>SlowDown</Code></Error>");
/// After this exit code, systemd does not retry the job.
const NO_RETRY: i32 = 78;

/// Runs a command of node 1 with the bucket at `endpoint`. Returns its exit code, and all that it printed.
async fn run(
    cluster: &Cluster,
    endpoint: &str,
    arguments: &str,
    confirmed_days: &str,
) -> (i32, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cairn-node"));
    command
        .args(arguments.split(' '))
        .arg(format!("s3://{}/ledger", mock_bucket::NAME))
        .arg("--config")
        .arg(cluster.folder(1).join("node.toml"))
        .env_clear()
        .env("AWS_ENDPOINT_URL", endpoint)
        .env("AWS_ACCESS_KEY_ID", "test")
        .env("AWS_SECRET_ACCESS_KEY", "test")
        .env("CAIRN_VERSIONS_EXPIRE_DAYS", confirmed_days);
    let output = tokio::task::spawn_blocking(move || command.output().unwrap());
    let output = output.await.unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), text)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn the_job_reports_backups_as_removed_only_if_their_versions_expire() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    let bucket = Arc::<Mutex<Bucket>>::default();
    let endpoint = mock_bucket::serve(bucket.clone()).await;
    let cases = [
        (NEVER, NO_RULE, None, "", 0, "removed    0 older"),
        (NEVER, DENIED, Some("v1"), "", 0, "removed    1 older"),
        (DENIED, DENIED, Some("null"), "", 0, "removed    1 older"),
        (ENABLED, RULE, Some("v1"), "", 0, "at least 7 more days"),
        (
            DENIED,
            DENIED,
            Some("v1"),
            "",
            NO_RETRY,
            "set CAIRN_VERSIONS_EXPIRE_DAYS",
        ),
        (DENIED, DENIED, Some("v1"), "3", 0, "at least 3 more days"),
        (ENABLED, BUSY, Some("v1"), "", 1, "SlowDown"),
        (
            SUSPENDED,
            NO_RULE,
            None,
            "",
            NO_RETRY,
            "Add a lifecycle rule",
        ),
        (
            ENABLED,
            NO_RULE,
            Some("v1"),
            "3",
            NO_RETRY,
            "Add a lifecycle rule",
        ),
    ];
    for (number, case) in (1..).zip(cases) {
        let (versioning, lifecycle, version_id, confirmed_days, expected_code, expected) = case;
        {
            let mut bucket = bucket.lock().unwrap();
            bucket.versioning = versioning;
            bucket.lifecycle = lifecycle;
            bucket.version_id = version_id;
        }
        let height = cluster.certified(1, cluster.evidence(number)).await.height;
        let (code, text) = run(&cluster, &endpoint, "backup --keep 1 --to", confirmed_days).await;
        assert!(
            code == expected_code && text.contains(expected),
            "{case:?}: {code}, {text}"
        );
        assert_eq!(text.contains("removed"), code == 0, "{case:?}: {text}");
        let bucket = bucket.lock().unwrap();
        let height_of = |key: &String| key.strip_suffix(".json")?.rsplit('/').next()?.parse().ok();
        let heights: Vec<u64> = bucket.objects.keys().filter_map(height_of).collect();
        assert!(
            matches!(heights[..], [only] if only >= height),
            "{heights:?}"
        );
    }
    let (_, text) = run(&cluster, &endpoint, "backups --verify --from", "").await;
    assert!(text.contains("is intact"), "{text}");
    let (_, text) = cluster.run("doctor", 1, &[]).await;
    assert!(text.contains("Add a lifecycle rule"), "{text}");

    // Without a flag that deletes backups, the command claims nothing about them.
    let (code, text) = run(&cluster, &endpoint, "backup --to", "").await;
    assert_eq!(code, 0, "{text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_backup_reuses_no_file_that_the_bucket_expires_or_has_archived() {
    let mut cluster = Cluster::new();
    cluster.form().await;
    cluster.certified(1, cluster.evidence(1)).await;
    let bucket = Arc::new(Mutex::new(Bucket {
        versioning: NEVER,
        lifecycle: RULE,
        ..Bucket::default()
    }));
    let endpoint = mock_bucket::serve(bucket.clone()).await;
    let back_up = async || run(&cluster, &endpoint, "backup --keep 1 --to", "").await;
    let verify = async || run(&cluster, &endpoint, "backups --verify --from", "").await;
    let reuses_nothing = |text: &str| text.contains("reused     0 B");

    assert_eq!(back_up().await.0, 0);
    let (code, text) = back_up().await;
    assert!(code == 0 && !reuses_nothing(&text), "{text}");

    bucket.lock().unwrap().lifecycle = EXPIRY;
    let (code, text) = back_up().await;
    assert!(code == NO_RETRY && reuses_nothing(&text), "{text}");
    assert!(text.contains("\"monthly\" may delete or archive"), "{text}");

    {
        let mut bucket = bucket.lock().unwrap();
        bucket.lifecycle = DENIED;
        let files = bucket.objects.keys().filter(|key| key.contains("/files/"));
        bucket.archived = files.cloned().collect();
    }
    let (code, text) = verify().await;
    assert!(
        code != 0 && text.contains("archive storage class"),
        "{text}"
    );
    let (code, text) = back_up().await;
    assert!(code == 0 && reuses_nothing(&text), "{text}");
    assert!(!text.contains("credentials"), "{text}");
    let (_, text) = verify().await;
    assert!(text.contains("is intact"), "{text}");
}

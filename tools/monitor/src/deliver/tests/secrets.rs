//! Signatures, secrets in files, and the names by which deliveries are counted.

use cairn_ledger::hash;

use super::Auditor;
use super::robot::Robot;
use crate::EventType::OutputFailing;

#[tokio::test(start_paused = true)]
async fn requests_are_signed_as_each_receiver_expects() {
    for (format, secret) in [
        ("dingtalk", "SECret\n"),
        ("feishu", "SECret\r\n"),
        ("json", "whsec_U0VDcmV0\n"),
    ] {
        let (auditor, robot) = (Auditor::new(), Robot::start(format));
        robot.state().key = Some(b"SECret");
        auditor.write("secret", "d3Jvbmc=");
        let monitor = auditor
            .start(&(robot.settings() + "secret_file = 'secret'"))
            .await;
        monitor.orders(1..=5, "红").await;
        monitor.deliver_once().await.unwrap_err();
        auditor.write("secret", secret);
        monitor.deliver_once().await.unwrap();
        assert_eq!(robot.state().shown.len(), 5, "{format}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_new_token_repeats_nothing() {
    let (auditor, robot) = (Auditor::new(), Robot::start("dingtalk"));
    let url = |token: &str| format!("{}{token}", robot.url);
    let monitor = auditor.start(&robot.settings()).await;
    let mut ids = monitor.orders(1..=3, "").await;
    // As release 0.1.1 leaves a copy whose output has got the first event.
    let digest = hex::encode(&hash::plain(url("sesame").as_bytes()).0[..4]);
    let former = format!("webhook 127.0.0.1 {digest}");
    let released = format!(
        "DROP TABLE IF EXISTS critical_deliveries; DROP TABLE IF EXISTS delivery_pauses;
        DROP INDEX IF EXISTS critical_events; INSERT INTO deliveries VALUES ('{former}', 1);"
    );
    ids.remove(0);
    let context = monitor.context();
    let written = context
        .copy
        .with(move |db| Ok(db.execute_batch(&released)?));
    written.await.unwrap();
    let raised = context.raise((OutputFailing, &former), None, String::new(), 1.into());
    raised.await.unwrap();
    drop(monitor);

    let inline = format!("name = 'duty'\nurl = '{}'", url("fourth"));
    for (number, (settings, token)) in (4..).zip([
        ("url_file = 'url'", "sesame"),
        ("url_file = 'url'", "second"),
        ("url_file = 'url'\nname = 'duty'", "third"),
        (&inline[..], "fourth"),
    ]) {
        auditor.write("url", &(url(token) + "\n"));
        let settings = format!("[[webhook]]\nformat = 'dingtalk'\nevents = ['order']\n{settings}");
        let monitor = auditor.start(&settings).await;
        ids.extend(monitor.orders(number..=number, "").await);
        monitor.deliver_once().await.unwrap();
        assert_eq!(robot.ids(), ids, "{settings}");
        assert!(robot.state().target.ends_with(token));
        // Otherwise it would never be resolved.
        let context = monitor.context();
        assert!(context.is_raised(OutputFailing, &context.config.outputs[1].name));
    }
}

#[tokio::test(start_paused = true)]
async fn no_note_or_error_repeats_a_secret() {
    for format in ["json", "dingtalk", "slack"] {
        let (auditor, robot) = (Auditor::new(), Robot::start(format));
        let echo = r#"{"errcode":7,"errmsg":"/send?token=sesame is unknown"}"#;
        robot.state().script = vec![("200 OK", echo.to_owned()); 3];
        let monitor = auditor.start(&robot.settings()).await;
        monitor.fork("a").await;
        let error = monitor.deliver_once().await.unwrap_err();
        assert!(error.contains("with the code 7"), "{error}");
        let (context, notes) = (monitor.context(), &auditor.notes);
        let said = format!(
            "{error} {notes:?} {:?} {:?}",
            context.waiting_outputs, context.config
        );
        assert!(!said.contains("sesame"), "{said}");
    }
}

#[test]
fn no_mistake_in_the_settings_repeats_a_secret() {
    let auditor = Auditor::new();
    auditor.write("bad", "sesame!");
    auditor.write("empty", "\n");
    for (settings, said) in [
        ("url = 'https://a.example/sesame", "line 2"),
        ("uri = 'https://a.example/sesame'", "unknown field `uri`"),
        ("skip = 'https://a.example/sesame'", "expected a sequence"),
        ("secret = 'sesame'", "`secret_file`"),
        ("url = 'ftp://a.example/sesame'", "begins with https://"),
        ("url_file = 'https://a.example/sesame'", "not a URL"),
        ("url_file = 'bad'", "begins with https://"),
        (
            "url = 'https://a.example'\nsecret_file = 'bad'",
            "not base64",
        ),
        (
            "url = 'https://a.example'\nsecret_file = 'empty'",
            "is empty",
        ),
        (
            "url = 'https://a.example'\nsecret_file = 'bad'\nformat = 'wecom'",
            "no signature",
        ),
    ] {
        let error = auditor
            .read_settings(&format!("[[webhook]]\n{settings}"))
            .unwrap_err();
        assert!(error.contains(said) && !error.contains("sesame"), "{error}");
    }
}

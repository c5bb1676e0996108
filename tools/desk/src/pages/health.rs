//! The health of the office's own node, for whoever runs it. The node says itself what is wrong, and what to do.

use std::path::Path;
use std::sync::Arc;

use axum::extract::{Multipart, State};
use axum::response::Response;
use cairn_client::session::connect;
use cairn_client::text::count;
use cairn_proto::v1::admin_service_client::AdminServiceClient;
use cairn_proto::v1::{GetNodeStatusRequest, GetNodeStatusResponse};
use maud::{Markup, html};

use crate::desk::{Answer, Desk};
use crate::error::Wrong;
use crate::ui::form::Form;
use crate::ui::messages::Words;
use crate::ui::widgets::{self, Tab, facts, field, notice, told};

/// Where the operator's socket is, if others than the node's own user may use it.
const USUAL: &str = "/run/cairn/admin.sock";

/// What the node says about itself.
pub async fn show(State(desk): State<Arc<Desk>>) -> Response {
    let shown = async {
        let w = desk.words();
        let chosen = desk.settings().node_socket;
        let socket = if chosen.is_empty() {
            USUAL.to_owned()
        } else {
            chosen
        };
        let status = match Path::new(&socket).exists() {
            true => Some(ask(&desk, &socket).await),
            false => None,
        };
        let body = html! {
            div.page {
                h1 { (w.node_health()) }
                @match &status {
                    Some(Ok(status)) => { (table(w, status)) }
                    Some(Err(wrong)) => { (widgets::wrong(w, wrong)) }
                    None => { (notice("unknown", &html! { p { strong { (w.no_socket()) } } })) }
                }
                (widgets::form("/health", &html! {
                    (field(&w.node_socket(), &w.node_socket_hint(), &html! {
                        input name="socket" value=(socket) required;
                    }))
                    button.second { (w.save()) }
                }))
            }
        };
        Ok(Answer::Page(w.node_health(), body))
    };
    desk.answer(Tab::Settings, shown).await
}

async fn ask(desk: &Desk, socket: &str) -> Result<GetNodeStatusResponse, Wrong> {
    let mut settings = desk.connection()?;
    settings.nodes = vec![format!("unix:{socket}")];
    let session = connect(&settings).await?;
    let status = session.retry("asking the node for its status", async |channel| {
        let mut client = AdminServiceClient::new(channel);
        client.get_node_status(GetNodeStatusRequest {}).await
    });
    Ok(status.await?.into_inner())
}

fn table(w: Words, status: &GetNodeStatusResponse) -> Markup {
    html! {
        @if status.faults.is_empty() { (notice("yes", &html! { p { strong { (w.node_is_well()) } } })) }
        @for fault in &status.faults {
            (notice("no", &html! { p { strong { (told(w.pick(&fault.text_zh, &fault.text))) } } }))
        }
        (facts(&[
            (w.institution(), told(&status.institution)),
            (w.version(), told(&status.version)),
            (w.blocks(), html! { (w.certified_of(count(status.certified_height), count(status.applied_height))) }),
            (w.entries(), html! { (count(status.tree_size)) }),
        ]))
        div.wide tabindex="0" {
            table {
                thead { tr { th { (w.institution()) } th { (w.node_address()) } th { (w.connection()) } th { (w.clock()) } th { (w.certified_up_to()) } } }
                tbody { @for peer in &status.peers { tr {
                    td { (told(&peer.institution)) }
                    td { (told(&peer.address)) }
                    td { @if peer.connected && peer.takes_no_part.is_empty() { "✓" } @else { (w.interrupted_link()) } }
                    td { @match peer.clock_ahead_ms { Some(ms) => { (w.seconds_ahead(format!("{:+.1}", ms as f64 / 1e3))) }, None => "?" } }
                    td { (count(peer.cosigned_height)) }
                } } }
            }
        }
    }
}

/// Keeps where the socket is.
pub async fn keep(State(desk): State<Arc<Desk>>, parts: Multipart) -> Response {
    let kept = async {
        let form = Form::read(&desk.folder, parts).await?;
        let socket = form.text("socket").trim_start_matches("unix:").to_owned();
        desk.change(|settings| settings.node_socket = socket)
            .await?;
        Ok(Answer::Go("/health".to_owned()))
    };
    desk.answer(Tab::Settings, kept).await
}

//! The health of the office's own node, for whoever runs it. The node says itself what is wrong, and what to do.

use std::path::Path;
use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use cairn_client::text::count;
use cairn_proto::v1::admin_service_client::AdminServiceClient;
use cairn_proto::v1::{GetNodeStatusRequest, GetNodeStatusResponse};
use maud::{Markup, html};

use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::ui::form::Sent;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Tab, facts, field, notice, untrusted};

/// Where the operator's socket is, if others than the node's own user may use it.
const DEFAULT_SOCKET: &str = "/run/cairn/admin.sock";

/// What the node says about itself.
pub async fn show(State(desk): State<Arc<Desk>>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let chosen = desk.settings().node_socket;
        let socket = if chosen.is_empty() {
            DEFAULT_SOCKET.to_owned()
        } else {
            chosen
        };
        let status = match Path::new(&socket).exists() {
            true => Some(fetch_status(&desk, &socket).await),
            false => None,
        };
        let body = html! {
            div.page {
                h1 { (msg.node_health()) }
                @match &status {
                    Some(Ok(status)) => { (table(msg, status)) }
                    Some(Err(error)) => { (widgets::error_notice(msg, error)) }
                    None => { (notice("unknown", &html! { p { strong { (msg.no_socket()) } } })) }
                }
                (widgets::form("/health", &html! {
                    (field(&msg.node_socket(), &msg.node_socket_hint(), &html! {
                        input name="socket" value=(socket) required;
                    }))
                    button.second { (msg.save()) }
                }))
            }
        };
        Ok(Reply::Page(msg.node_health(), body))
    };
    desk.show(Tab::Settings, reply).await
}

async fn fetch_status(desk: &Desk, socket: &str) -> Result<GetNodeStatusResponse, DeskError> {
    let session = desk.connect_to(format!("unix:{socket}")).await?;
    let status = session.retry("asking the node for its status", async |channel| {
        let mut client = AdminServiceClient::new(channel);
        client.get_node_status(GetNodeStatusRequest {}).await
    });
    Ok(status.await?.into_inner())
}

fn table(msg: Messages, status: &GetNodeStatusResponse) -> Markup {
    html! {
        @if status.faults.is_empty() { (notice("yes", &html! { p { strong { (msg.node_is_healthy()) } } })) }
        @for fault in &status.faults {
            (notice("no", &html! { p { strong { (untrusted(msg.pick(&fault.text_zh, &fault.text))) } } }))
        }
        (facts(&[
            (msg.institution(), untrusted(&status.institution)),
            (msg.version(), untrusted(&status.version)),
            (msg.blocks(), html! { (msg.certified_of(count(status.certified_height), count(status.applied_height))) }),
            (msg.entries(), html! { (count(status.tree_size)) }),
        ]))
        div.wide tabindex="0" {
            table {
                thead { tr { th { (msg.institution()) } th { (msg.node_address()) } th { (msg.connection()) } th { (msg.clock()) } th { (msg.certified_up_to()) } } }
                tbody { @for peer in &status.peers { tr {
                    td { (untrusted(&peer.institution)) }
                    td { (untrusted(&peer.address)) }
                    td { @if peer.connected && peer.takes_no_part.is_empty() { "✓" } @else { (msg.interrupted_link()) } }
                    td { @match peer.clock_ahead_ms { Some(ms) => { (msg.seconds_ahead(format!("{:+.1}", ms as f64 / 1e3))) }, None => "?" } }
                    td { (count(peer.cosigned_height)) }
                } } }
            }
        }
    }
}

/// Keeps where the socket is.
pub async fn save(State(desk): State<Arc<Desk>>, sent: Sent) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        let socket = form.text("socket").trim_start_matches("unix:").to_owned();
        desk.update_settings(|settings| settings.node_socket = socket)
            .await?;
        Ok(Reply::Redirect("/health".to_owned()))
    };
    desk.respond(Tab::Settings, reply).await
}

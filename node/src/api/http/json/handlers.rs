//! The table of the handlers that HTTP calls. They are those of the gRPC services.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_proto::schema::Described;
use cairn_proto::v1;
use cairn_proto::v1::code_status_service_server::CodeStatusService;
use cairn_proto::v1::inbox_service_server::InboxService;
use cairn_proto::v1::index_service_server::IndexService;
use cairn_proto::v1::kv_service_server::KvService;
use cairn_proto::v1::ledger_service_server::LedgerService;
use cairn_proto::v1::lottery_service_server::LotteryService;
use futures::future::BoxFuture;
use prost::Message;
use tonic::{Request, Response, Status};

use super::content::{Content, MAX_VALUES, fields};
use super::entries;
use super::proofs::Presenter;
use super::request::RoutedRequest;
use crate::api::errors::{invalid, unknown_method};
use crate::backend::Backend;

/// A response of up to this size takes no longer to convert than a short read takes.
const MAX_SHORT_BYTES: usize = 16 << 10;

/// Takes the bytes of a request's message.
type Handler = Box<
    dyn Fn(Request<Bytes>, Presenter) -> BoxFuture<'static, Result<Reply, Status>> + Send + Sync,
>;
type Call<Api, In, Out> =
    for<'a> fn(&'a Api, Request<In>) -> BoxFuture<'a, Result<Response<Out>, Status>>;
type Present<In, Out> = fn(&Presenter, &In, Out) -> Result<Content, Status>;

/// The response of a handler, before it is converted.
pub struct Reply {
    /// Whether the conversion may take long.
    pub is_long: bool,
    /// Converts the response. It may read the state.
    pub present: Box<dyn Fn() -> Result<Content, Status> + Send>,
}

/// The methods that a listener serves over HTTP.
pub struct HttpApi {
    backend: Backend,
    chain: Arc<Chain>,
    /// By the name of the request's message. No two methods share one.
    handlers: HashMap<&'static str, Handler>,
}

impl HttpApi {
    /// Has no methods yet. It completes proofs from `backend`.
    pub fn new(backend: Backend, chain: Arc<Chain>) -> Self {
        Self {
            backend,
            chain,
            handlers: HashMap::new(),
        }
    }

    /// The most bytes of an entry on this ledger.
    pub fn largest_entry(&self) -> usize {
        self.chain.limits().max_entry_bytes as usize
    }

    /// Calls the handler of a route.
    pub async fn call(
        &self,
        routed: &RoutedRequest,
        request: Request<Bytes>,
    ) -> Result<Reply, Status> {
        let handler = self
            .handlers
            .get(routed.route.request.name)
            .ok_or_else(unknown_method)?;
        let presenter = Presenter {
            backend: self.backend.clone(),
            chain: self.chain.clone(),
            wants_file: routed.wants_file,
        };
        handler(request, presenter).await
    }

    pub fn add_ledger(&mut self, api: &Arc<impl LedgerService>) {
        self.add(api, |api, request| api.submit_entry(request), plain);
        self.add(api, |api, request| api.check_entry(request), plain);
        self.add(api, |api, request| api.get_entry_status(request), plain);
        self.add(api, |api, request| api.get_genesis(request), plain);
        self.add(api, |api, request| api.get_checkpoint(request), plain);
        self.add(api, |api, request| api.get_epoch_changes(request), plain);
        self.add(api, |api, request| api.get_leader_status(request), plain);
        self.add(api, |api, request| api.list_equivocations(request), plain);
        self.add(api, |api, request| api.get_inclusion_proof(request), plain);
        self.add(
            api,
            |api, request| api.batch_get_inclusion_proofs(request),
            plain,
        );
        self.add(
            api,
            |api, request| api.get_consistency_proof(request),
            plain,
        );
        self.add(
            api,
            |api, request| api.get_entry(request),
            |_, _, response| entries::entry(response),
        );
        self.add(
            api,
            |api, request| api.list_entries(request),
            |_, _, response| entries::page(response),
        );
        self.add(
            api,
            |api, request| api.list_author_entries(request),
            |presenter, _, response| presenter.author_entries(response),
        );
        self.add(
            api,
            |api, request| api.get_block(request),
            |_, _, response| entries::block(response),
        );
        self.add(
            api,
            |api, request| api.get_receipt(request),
            |presenter, _, response| presenter.receipt(response),
        );
        self.add(
            api,
            |api, request| api.get_consistency_receipt(request),
            |presenter, _, response| presenter.consistency(response),
        );
        self.add(
            api,
            |api, request| api.get_map_proof(request),
            |presenter, _, response| presenter.map_value(response),
        );
    }

    pub fn add_lotteries(&mut self, api: &Arc<impl LotteryService>) {
        self.add(api, |api, request| api.list_lotteries(request), plain);
        self.add(api, |api, request| api.list_results(request), plain);
        self.add(
            api,
            |api, request| api.get_lottery(request),
            |presenter, _, response| presenter.lottery(response),
        );
        self.add(
            api,
            |api, request| api.get_applicant_proof(request),
            |presenter, _, response| presenter.applicant(response),
        );
        self.add(
            api,
            |api, request| api.get_lottery_record(request),
            |presenter, _, response| presenter.lottery_record(response),
        );
    }

    pub fn add_codes(&mut self, api: &Arc<impl CodeStatusService>) {
        self.add(
            api,
            |api, request| api.get_status(request),
            |presenter, _, response| presenter.status(response),
        );
        self.add(
            api,
            |api, request| api.batch_get_status(request),
            |presenter, request, response| presenter.statuses(&request.codes, response),
        );
        self.add(
            api,
            |api, request| api.list_orders(request),
            |presenter, _, response| presenter.orders(response),
        );
    }

    pub fn add_registers(&mut self, api: &Arc<impl KvService>) {
        self.add(api, |api, request| api.batch_get_versions(request), plain);
        self.add(api, |api, request| api.batch_get_values(request), plain);
        self.add(api, |api, request| api.batch_get_own_bodies(request), plain);
        self.add(
            api,
            |api, request| api.get_value(request),
            |presenter, _, response| presenter.value(response),
        );
        self.add(
            api,
            |api, request| api.list_versions(request),
            |presenter, _, response| presenter.versions(response),
        );
        self.add(
            api,
            |api, request| api.get_past_value(request),
            Presenter::past_value,
        );
    }

    pub fn add_index(&mut self, api: &Arc<impl IndexService>) {
        self.add(api, |api, request| api.list_leaves(request), plain);
        self.add(api, |api, request| api.list_names(request), plain);
        self.add(api, |api, request| api.list_public_names(request), plain);
        self.add(
            api,
            |api, request| api.batch_get_entries(request),
            |_, _, response| entries::batch(response),
        );
    }

    pub fn add_inbox(&mut self, api: &Arc<impl InboxService>) {
        self.add(api, |api, request| api.send_message(request), plain);
        self.add(api, |api, request| api.list_messages(request), plain);
        self.add(api, |api, request| api.get_message(request), plain);
    }

    fn add<Api, In, Out>(
        &mut self,
        api: &Arc<Api>,
        call: Call<Api, In, Out>,
        present: Present<In, Out>,
    ) where
        Api: Send + Sync + 'static,
        In: Message + Described + Default + Clone + 'static,
        Out: Message + Described + Clone + 'static,
    {
        let api = api.clone();
        // The file of a receipt also has the entry's body, which may be long.
        let has_body = std::ptr::eq(Out::schema(), v1::GetReceiptResponse::schema());
        let handler: Handler = Box::new(move |request, presenter| {
            let api = api.clone();
            Box::pin(async move {
                let (metadata, extensions, bytes) = request.into_parts();
                let message = In::decode(bytes).map_err(|error| invalid("the request", error))?;
                let request = Request::from_parts(metadata, extensions, message.clone());
                let response = call(&api, request).await?.into_inner();
                Ok(Reply {
                    is_long: has_body || response.encoded_len() > MAX_SHORT_BYTES,
                    present: Box::new(move || present(&presenter, &message, response.clone())),
                })
            })
        });
        self.handlers.insert(In::schema().name, handler);
    }
}

/// Presents a response that has no facts.
fn plain<In, Out: Message + Described>(
    _: &Presenter,
    _: &In,
    response: Out,
) -> Result<Content, Status> {
    fields(&response, MAX_VALUES).map(Content::from)
}

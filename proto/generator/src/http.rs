//! The methods that the comments `HTTP: GET /api/v1/…` offer over HTTP.

use std::error::Error;
use std::fmt::Write as _;

use prost_types::FileDescriptorSet;

use crate::{Docs, METHODS, SERVICES, constant};

/// Stands before the address in a method's comment, after everything else.
pub const MARK: &str = "HTTP: ";

/// A method with its address.
pub struct Route {
    pub verb: String,
    pub path: String,
    pub service: String,
    pub name: String,
    /// The comment without the address.
    pub doc: String,
    pub request: String,
    pub answer: String,
}

/// All of them, in the order of the files.
pub fn routes(set: &FileDescriptorSet) -> Result<Vec<Route>, Box<dyn Error>> {
    let mut routes = Vec::new();
    for file in &set.file {
        let docs = Docs::of(file);
        for (at, service) in (0..).zip(&file.service) {
            for (place, method) in (0..).zip(&service.method) {
                let doc = docs.at(&[SERVICES, at, METHODS, place]);
                let Some((doc, address)) = doc.split_once(MARK) else {
                    continue;
                };
                let (verb, path) = address
                    .split_once(' ')
                    .filter(|(verb, _)| ["GET", "POST"].contains(verb))
                    .ok_or_else(|| {
                        let name = method.name();
                        format!(
                            "{name}: write the address as \"{MARK}GET /api/v1/...\", at the end"
                        )
                    })?;
                let message = |name: &str| name.rsplit('.').next().unwrap_or_default().to_owned();
                routes.push(Route {
                    verb: verb.to_owned(),
                    path: path.to_owned(),
                    service: service.name().to_owned(),
                    name: method.name().to_owned(),
                    doc: doc.trim().to_owned(),
                    request: message(method.input_type()),
                    answer: message(method.output_type()),
                });
            }
        }
    }
    Ok(routes)
}

/// The table that `proto/src/http.rs` includes.
pub fn table(routes: &[Route]) -> Result<String, Box<dyn Error>> {
    let mut text = format!(
        "/// All methods that are served over HTTP.\npub static ROUTES: [Route; {}] = [\n",
        routes.len()
    );
    for route in routes {
        writeln!(
            text,
            "    Route {{ verb: {:?}, path: {:?}, method: \"/cairn.v1.{}/{}\", request: &schema::{}, answer: &schema::{} }},",
            route.verb,
            route.path,
            route.service,
            route.name,
            constant(&route.request),
            constant(&route.answer),
        )?;
    }
    text.push_str("];\n");
    Ok(text)
}

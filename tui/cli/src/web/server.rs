//! Serves the site on the loopback interface.

use std::fs;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};

use oxhttp::model::header::{ALLOW, CACHE_CONTROL, CONTENT_TYPE, LOCATION};
use oxhttp::model::{Body, Method, Request, Response, StatusCode};
use oxhttp::{ListeningServer, Server};

use super::site::Site;

/// The port in the addresses of `orrery link`. A browser keeps a student's work for each port, so this should not vary.
const USUAL_PORT: u16 = 8000;

/// Starts the server. It accepts connections when this returns.
pub(super) fn start(
    site: Site,
    port: Option<u16>,
) -> Result<(SocketAddr, ListeningServer), String> {
    let wanted = port.unwrap_or(USUAL_PORT);
    let failed =
        |error| format!("cannot listen on port {wanted}: {error}; `--port 0` takes a free one");
    // The server does not report its port, so a listener finds a free one first.
    let free = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port))?.local_addr();
    let address = match free(wanted) {
        Err(_) if port.is_none() => free(0),
        other => other,
    };
    let address = address.map_err(failed)?;
    let server = Server::new(move |request| respond(&site, request)).bind(address);
    Ok((address, server.spawn().map_err(failed)?))
}

fn respond(site: &Site, request: &Request<Body>) -> Response<Body> {
    let path = request.uri().path();
    let mut name = path.strip_prefix('/').unwrap_or(path).to_owned();
    if path.ends_with('/') {
        name.push_str("index.html");
    }
    // After an upgrade, the page and its module must be of the same version.
    let head = Response::builder().header(CACHE_CONTROL, "no-cache");
    let (head, body) = if ![Method::GET, Method::HEAD].contains(request.method()) {
        (head.status(StatusCode::METHOD_NOT_ALLOWED).header(ALLOW, "GET, HEAD"), Body::empty())
    } else if let Some(Ok(bytes)) = site.file(&name).map(fs::read) {
        (head.header(CONTENT_TYPE, media_type(&name)), bytes.into())
    } else if site.file(&format!("{name}/index.html")).is_some() {
        (head.status(StatusCode::FOUND).header(LOCATION, format!("/{name}/")), Body::empty())
    } else {
        (head.status(StatusCode::NOT_FOUND), "The lab has no such file.\n".into())
    };
    let body = if request.method() == Method::HEAD { Body::empty() } else { body };
    head.body(body).expect("the headers are constants, or parts of a valid address")
}

fn media_type(name: &str) -> &'static str {
    match name.rsplit('.').next().unwrap_or_default() {
        "html" => "text/html; charset=utf-8",
        "css" => "text/css",
        "js" | "mjs" => "text/javascript",
        "json" => "application/json",
        "wasm" => "application/wasm",
        "gz" => "application/gzip",
        "zip" => "application/zip",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "woff2" => "font/woff2",
        // The licences, and the source files to which the manual links.
        _ => "text/plain; charset=utf-8",
    }
}

//! Counts the bytes that nodes send to their clients.

use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use super::Node;

#[derive(Clone, Default)]
pub struct Traffic(Arc<AtomicUsize>);

impl Traffic {
    /// Addresses, separated by commas, that lead to these nodes.
    pub fn to(&self, nodes: &[Node]) -> String {
        Vec::from_iter(nodes.iter().map(|node| self.relay(node))).join(",")
    }

    /// The bytes since the last call.
    pub fn take(&self) -> usize {
        self.0.swap(0, Ordering::Relaxed)
    }

    fn relay(&self, node: &Node) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let (url, node, traffic) = (
            listener.local_addr().unwrap().to_string(),
            node.url.replace("http://", ""),
            self.clone(),
        );
        thread::spawn(move || -> io::Result<()> {
            loop {
                let ends = Arc::new([listener.accept()?.0, TcpStream::connect(&node)?]);
                for (from, counter) in [Traffic::default(), traffic.clone()]
                    .into_iter()
                    .enumerate()
                {
                    let ends = ends.clone();
                    thread::spawn(move || counter.copy(&ends[from], &ends[1 - from]));
                }
            }
        });
        url
    }

    fn copy(&self, mut from: &TcpStream, mut to: &TcpStream) -> io::Result<()> {
        to.set_nodelay(true)?;
        let mut buffer = [0; 16 << 10];
        while let Ok(len @ 1..) = from.read(&mut buffer) {
            self.0.fetch_add(len, Ordering::Relaxed);
            to.write_all(&buffer[..len])?;
        }
        to.shutdown(Shutdown::Both)
    }
}

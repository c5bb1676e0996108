//! Upper pages in memory, in a tree that is copied on write, so that each snapshot keeps its own.

use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::data::map::UpperPage;

/// The memory of a page and its node.
pub(super) const PAGE_BYTES: usize = 1_250;

/// A set of pages. A clone shares all of them.
#[derive(Clone, Default)]
pub(super) struct Tree {
    root: Option<Arc<Node>>,
    /// Each node of this tree and of its clones has a reference, which counts them.
    counter: Arc<()>,
}

#[derive(Clone)]
struct Node {
    page: Option<(UpperPage, Bytes)>,
    children: [Option<Arc<Node>>; 16],
    _counted: Arc<()>,
}

impl Tree {
    /// The memory of this tree and all its clones.
    pub(super) fn bytes_with_clones(&self) -> usize {
        Arc::strong_count(&self.counter) * PAGE_BYTES
    }

    pub(super) fn get(&self, place: UpperPage) -> Option<Bytes> {
        let mut node = self.root.as_ref()?;
        for slot in place.path() {
            node = node.children[slot].as_ref()?;
        }
        node.page.as_ref().map(|(_, page)| page.clone())
    }

    /// Sets a page, and returns the one that it replaces.
    pub(super) fn insert(&mut self, place: UpperPage, page: Bytes) -> Option<Bytes> {
        let empty = || {
            Arc::new(Node {
                page: None,
                children: Default::default(),
                _counted: self.counter.clone(),
            })
        };
        let mut node = Arc::make_mut(self.root.get_or_insert_with(empty));
        for slot in place.path() {
            node = Arc::make_mut(node.children[slot].get_or_insert_with(empty));
        }
        node.page.replace((place, page)).map(|(_, page)| page)
    }

    /// All pages in the order of their keys, which begin with the depth.
    pub(super) fn pages(&self) -> Vec<&(UpperPage, Bytes)> {
        let (mut pages, mut level) = (Vec::new(), Vec::from_iter(&self.root));
        while !level.is_empty() {
            pages.extend(level.iter().flat_map(|node| &node.page));
            level = level
                .iter()
                .flat_map(|node| node.children.iter().flatten())
                .collect();
        }
        pages
    }

    pub(super) fn clear(&mut self) {
        self.root = None;
    }
}

//! Names for ids in the commands of this test: `{order}` stands for the id of that order.

use std::collections::BTreeMap;

#[derive(Default)]
pub struct Names(BTreeMap<&'static str, String>);

impl Names {
    pub fn put(&mut self, name: &'static str, value: impl ToString) {
        let before = self.0.insert(name, value.to_string());
        assert!(before.is_none(), "two things are called {name}");
    }

    pub fn get(&self, name: &str) -> &str {
        &self.0[name]
    }

    /// The arguments of a command, with what its names stand for.
    pub fn arguments(&self, command: &str) -> Vec<String> {
        let value = |word: &str| {
            let names = self.0.iter();
            names.fold(word.to_owned(), |word, (name, value)| {
                word.replace(&format!("{{{name}}}"), value)
            })
        };
        command.split(' ').map(value).collect()
    }
}

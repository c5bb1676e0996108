//! Reads the forms and the text of the desk's pages, as far as tests need them. The desk's HTML is regular: every
//! value is in double quotes, and forms are not nested.

/// A form on a page.
#[derive(Debug, Clone)]
pub struct Form {
    pub action: String,
    /// Whether it is in a panel that is marked as the office's task, and not folded away.
    pub is_task: bool,
    /// What a browser would send untouched: hidden fields, the grounds of an order, and what each list has selected.
    pub fields: Vec<(String, String)>,
    /// The names and values of its buttons that have them.
    pub buttons: Vec<(String, String)>,
    /// The names of its fields for files that it cannot be sent without.
    pub files: Vec<String>,
}

impl Form {
    /// Its fields, as `Desk::post` takes them.
    pub fn values(&self) -> Vec<(&str, &str)> {
        let fields = self.fields.iter();
        fields
            .map(|(name, value)| (&name[..], &value[..]))
            .collect()
    }

    /// The last part of its address.
    pub fn step(&self) -> &str {
        self.action.rsplit('/').next().unwrap()
    }
}

/// All forms of steps on a page.
pub fn forms(page: &str) -> Vec<Form> {
    let starts = page.match_indices("<form class=\"step\"");
    let form = |(at, _): (usize, &str)| {
        let (before, html) = (&page[..at], page[at..].split("</form>").next().unwrap());
        let panel = &before[before.rfind("<section").unwrap_or(0)..];
        let is_folded = panel.matches("<details").count() > panel.matches("</details>").count();
        let pair = |tag: &str| Some((attribute(tag, "name")?, attribute(tag, "value")?));
        let inputs = |mark: &'static str| tags(html, "input").filter(move |tag| tag.contains(mark));
        let selected = html.split("<select").skip(1).filter_map(|select| {
            let select = select.split("</select>").next()?;
            let chosen = tags(select, "option").find(|option| option.contains(" selected"));
            let chosen = chosen.or_else(|| tags(select, "option").next())?;
            Some((attribute(select, "name")?, attribute(chosen, "value")?))
        });
        let grounds =
            ["basis", "contact", "operator", "version"].map(|it| format!("name=\"{it}\""));
        let grounds = tags(html, "input")
            .filter(|tag| html.contains("/codes/") && grounds.iter().any(|it| tag.contains(it)));
        let files = inputs("type=\"file\"").filter(|tag| tag.contains(" required"));
        Form {
            action: attribute(html, "action").unwrap(),
            is_task: panel.starts_with("<section class=\"next\" data-task")
                && !panel.contains("</section>")
                && !is_folded,
            fields: inputs("type=\"hidden\"")
                .chain(grounds)
                .filter_map(pair)
                .chain(selected)
                .collect(),
            buttons: tags(html, "button").filter_map(pair).collect(),
            files: files.filter_map(|tag| attribute(tag, "name")).collect(),
        }
    };
    starts.map(form).collect()
}

/// The addresses of the inbox's lines in the group with this id.
pub fn lines(page: &str, group: &str) -> Vec<String> {
    let section = page.split(&format!("<section id=\"{group}\"")).nth(1);
    let section = section
        .unwrap_or_default()
        .split("</section>")
        .next()
        .unwrap();
    tags(section, "a")
        .filter_map(|link| attribute(link, "href"))
        .collect()
}

/// What people read on a page.
pub fn text(page: &str) -> String {
    let main = page.split_once("<main").map_or(page, |(_, main)| main);
    let parts = main.split('<').filter_map(|part| part.split_once('>'));
    let parts: Vec<&str> = parts
        .map(|(_, text)| text)
        .filter(|text| !text.is_empty())
        .collect();
    parts.join(" ")
}

/// The attributes of each element with this name.
fn tags<'a>(html: &'a str, name: &'a str) -> impl Iterator<Item = &'a str> {
    let tags = html
        .split('<')
        .filter_map(move |tag| tag.strip_prefix(name));
    tags.filter_map(|tag| tag.split('>').next())
}

fn attribute(tag: &str, name: &str) -> Option<String> {
    let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
    rest.split('"').next().map(str::to_owned)
}

//! Reads the styles of an .xlsx file (ECMA-376, 18.8).

use super::book::{Book, ITEM, Marks};
use super::error::Result;
use super::look::Looks;
use super::package::{Node, Package, Tag};

/// A colour, as far as it can be compared without the workbook's theme.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
enum Colour {
    /// That of an empty sheet.
    White,
    Rgb(u32),
    /// A colour of the theme, and its tint.
    Theme(u32, f64),
    #[default]
    Other,
}

impl Colour {
    fn of(tag: Tag<'_>) -> Colour {
        let rgb = tag
            .get("rgb")
            .and_then(|rgb| u32::from_str_radix(&rgb, 16).ok());
        let tint = tag.number("tint").unwrap_or(0.0);
        match (rgb.map(|rgb| rgb & 0xff_ffff), tag.number("theme")) {
            (Some(0xff_ffff), _) | (_, Some(0)) if tint == 0.0 => Colour::White,
            (_, Some(theme)) => Colour::Theme(theme, tint),
            (Some(rgb), _) if tint == 0.0 => Colour::Rgb(rgb),
            _ if matches!(tag.number("indexed"), Some(1 | 9)) => Colour::White,
            _ => Colour::Other,
        }
    }
}

#[derive(Debug, Clone, Copy, Default)]
struct Font {
    is_struck: bool,
    colour: Colour,
}

/// A style that a conditional format lays over cells.
#[derive(Debug, Default)]
pub(super) struct Overlay {
    changes_text: bool,
    is_white: bool,
    is_filled: bool,
}

impl Overlay {
    pub(crate) fn take(&mut self, node: Node<'_>) {
        match node {
            Node::Open("strike", tag) => self.changes_text |= strikes(tag),
            Node::Open("numFmt", tag) => self.changes_text |= tag.number("numFmtId") != Some(0),
            Node::Open("color", tag) => self.is_white |= Colour::of(tag) == Colour::White,
            Node::Open("bgColor" | "border", _) => self.is_filled = true,
            _ => {}
        }
    }

    /// Whether it strikes out, hides or changes a text.
    pub(crate) fn matters(&self) -> bool {
        self.changes_text || self.is_white && !self.is_filled
    }
}

/// The list that is being read.
#[derive(Debug, Clone, Copy, PartialEq)]
enum List {
    Formats,
    Fonts,
    Fills,
    Styles,
    Overlays,
    Other,
}

/// Whether an element `strike` switches that on.
pub(super) fn strikes(tag: Tag<'_>) -> bool {
    tag.flag("val").unwrap_or(true)
}

/// Adds the styles to `looks`. Returns for each style of conditional formats whether it strikes out, hides
/// or changes a text.
pub(super) fn read(
    package: &mut Package<'_>,
    path: &str,
    book: &mut Book,
    looks: &mut Looks,
) -> Result<Vec<bool>> {
    let (mut fonts, mut fills) = (Vec::<Font>::new(), Vec::new());
    let (mut styles, mut overlays) = (Vec::new(), Vec::<Overlay>::new());
    let (mut font, mut fill, mut overlay) = (Font::default(), Colour::White, Overlay::default());
    let (mut list, mut is_solid) = (List::Other, false);
    package.walk(path, |node| {
        if matches!(node, Node::Close("font" | "fill" | "xf" | "dxf")) {
            book.charge(ITEM)?;
        }
        match (list, node) {
            (_, Node::Open("numFmts", _)) => list = List::Formats,
            (_, Node::Open("fonts", _)) => list = List::Fonts,
            (_, Node::Open("fills", _)) => list = List::Fills,
            (_, Node::Open("cellXfs", _)) => list = List::Styles,
            (_, Node::Open("dxfs", _)) => list = List::Overlays,
            (_, Node::Close("numFmts" | "fonts" | "fills" | "cellXfs" | "dxfs")) => {
                list = List::Other
            }
            (List::Formats, Node::Open("numFmt", tag)) => {
                if let (Some(id), Some(code)) = (tag.number("numFmtId"), tag.get("formatCode")) {
                    looks.add_format(book, id, &code)?;
                }
            }
            (List::Fonts, Node::Open("strike", tag)) => font.is_struck = strikes(tag),
            (List::Fonts, Node::Open("color", tag)) => font.colour = Colour::of(tag),
            (List::Fonts, Node::Close("font")) => fonts.push(std::mem::take(&mut font)),
            (List::Fills, Node::Open("patternFill", tag)) => {
                let pattern = tag.get("patternType").filter(|pattern| pattern != "none");
                is_solid = pattern.as_deref() == Some("solid");
                fill = pattern.map_or(Colour::White, |_| Colour::Other);
            }
            (List::Fills, Node::Open("gradientFill", _)) => fill = Colour::Other,
            (List::Fills, Node::Open("fgColor", tag)) if is_solid => fill = Colour::of(tag),
            (List::Fills, Node::Close("fill")) => {
                fills.push(std::mem::replace(&mut fill, Colour::White));
            }
            (List::Styles, Node::Open("xf", tag)) => {
                let ids = ["numFmtId", "fontId", "fillId"];
                styles.push(ids.map(|id| tag.number::<u32>(id).unwrap_or(0)));
            }
            (List::Overlays, Node::Close("dxf")) => overlays.push(std::mem::take(&mut overlay)),
            (List::Overlays, other) => overlay.take(other),
            _ => {}
        }
        Ok(())
    })?;
    for [format, font, fill] in styles {
        let font = fonts.get(font as usize).copied().unwrap_or_default();
        let fill = fills.get(fill as usize).copied().unwrap_or(Colour::White);
        let is_unseen = font.colour == fill && fill != Colour::Other;
        let marks = Marks::STRUCK.when(font.is_struck) | Marks::UNSEEN.when(is_unseen);
        looks.add_style(book, format, marks)?;
    }
    Ok(overlays.iter().map(Overlay::matters).collect())
}
